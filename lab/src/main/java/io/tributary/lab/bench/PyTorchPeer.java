package io.tributary.lab.bench;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The same training step, or decoding, in PyTorch, run in a process of its own by a script of ours,
 * so that a ratio and not a bare time can be quoted.
 */
public final class PyTorchPeer {
  /** Names the Python of all peers. */
  public static final String VARIABLE = "TRIBUTARY_PEER_PYTHON";

  private static final String GPT = "gpt";
  private static final String BERT = "bert";
  private static final long LONGEST_MINUTES = 10;
  private static final List<String> PYTHONS =
      System.getenv(VARIABLE) != null
          ? List.of(System.getenv(VARIABLE))
          : List.of(
              "python3", "/usr/bin/python3", "/usr/local/bin/python3", "/opt/homebrew/bin/python3");

  /** A faster malloc, which PyTorch's own guide to CPUs asks for; used if it is installed. */
  private static final List<String> ALLOCATORS =
      List.of(
          "/usr/lib/x86_64-linux-gnu/libtcmalloc_minimal.so.4",
          "/usr/lib/aarch64-linux-gnu/libtcmalloc_minimal.so.4");

  /** Debian's OpenBLAS on OpenMP, which shares PyTorch's threads; used if it is installed. */
  private static final List<String> OPENMP_BLAS =
      List.of(
          "/usr/lib/x86_64-linux-gnu/openblas-openmp",
          "/usr/lib/aarch64-linux-gnu/openblas-openmp");

  /** Prints PyTorch's version, and which of the libraries that matter it has loaded. */
  private static final String ASK_NAME =
      """
      import os, torch
      loaded = open("/proc/self/maps").read() if os.path.exists("/proc/self/maps") else ""
      libraries = [name for name in ("openblas-openmp", "openblas-pthread", "tcmalloc") if name in loaded]
      print(", ".join(["PyTorch " + torch.__version__] + libraries))
      """;

  /** What our launcher sets for our own process; the peer runs as it is meant to. */
  private static final List<String> OUR_SETTINGS = List.of("GOMP_SPINCOUNT", "MALLOC_ARENA_MAX");

  private final String name;
  private final List<String> command;
  private final int threads;

  private PyTorchPeer(String name, List<String> command, int threads) {
    this.name = name;
    this.command = List.copyOf(command);
    this.threads = threads;
  }

  /**
   * Finds a Python that has torch, for {@code bench train}.
   *
   * @param python null: the system's
   * @throws UserErrorException if there is none, or our script does not know the model
   */
  public static PyTorchPeer find(
      String python, TransformerConfig config, int batch, int threads, int steps)
      throws IOException, InterruptedException {
    String kind = kind(config);
    int classes = kind.equals(BERT) ? config.head().classes() : 0;
    return find(
        python == null ? PYTHONS : List.of(python),
        "pytorch_step.py",
        Stream.concat(Stream.of(kind), words(config, batch, threads, steps, classes)),
        threads);
  }

  /**
   * Finds a Python that has torch, for {@code bench decode}.
   *
   * @throws UserErrorException if there is none, or our script does not know the model
   */
  public static PyTorchPeer findDecoder(TransformerConfig config, int tokens, int threads)
      throws IOException, InterruptedException {
    if (!kind(config).equals(GPT)) {
      throw failed("--peer decodes GPT-2's decoders (gpt-tiny, gpt-small), not this model");
    }
    return find(PYTHONS, "pytorch_decode.py", words(config, tokens, threads), threads);
  }

  /**
   * Finds a Python that has torch, for {@code bench cnn}.
   *
   * @param python null: the system's
   */
  public static PyTorchPeer findCnn(String python, int batch, int steps)
      throws IOException, InterruptedException {
    return find(
        python == null ? PYTHONS : List.of(python), "pytorch_cnn.py", Stream.of(batch, steps), 1);
  }

  /** Such as "PyTorch 1.13.0, openblas-openmp, tcmalloc". */
  public String name() {
    return name;
  }

  /** Runs NumPy's twin of {@code bench table} once, on one thread. */
  public static double numpyRowsPerSecond(String python, Object... words)
      throws IOException, InterruptedException {
    return new PyTorchPeer("NumPy", command(python, "numpy_table.py", Stream.of(words)), 1)
        .number();
  }

  /** The sizes of a model and some numbers more. */
  private static Stream<String> words(TransformerConfig config, Integer... more) {
    Stream<Integer> sizes =
        Stream.of(
            config.vocabularySize(),
            config.width(),
            config.layers(),
            config.heads(),
            config.feedForwardWidth(),
            config.contextLength());
    return Stream.concat(sizes, Stream.of(more)).map(String::valueOf);
  }

  /** The words that run a script of lab/peers. */
  public static List<String> command(String python, String script, Stream<?> words) {
    Path file = Path.of(System.getProperty("tributary.lab"), "peers", script);
    return Stream.concat(Stream.of(python, file), words).map(String::valueOf).toList();
  }

  private static PyTorchPeer find(List<String> pythons, String script, Stream<?> words, int threads)
      throws IOException, InterruptedException {
    for (String python : pythons) {
      Ran asked = run(List.of("env", python, "-c", ASK_NAME), 1);
      if (asked.exitCode == 0) {
        if (threads > 1 && asked.lastLine.contains("openblas-pthread")) {
          throw failed(
              "PyTorch is no fair peer here, because the threads of its OpenBLAS compete with its own: apt-get install libopenblas0-openmp");
        }
        return new PyTorchPeer(asked.lastLine, command(python, script, words), threads);
      }
    }
    throw failed(
        "the peer needs a python3 that can import torch (on Debian: apt-get install python3-torch);"
            + " looked at "
            + String.join(", ", pythons));
  }

  /** Which of the script's two models this is. */
  private static String kind(TransformerConfig config) {
    TransformerConfig gpt =
        new TransformerConfig(
            config.vocabularySize(),
            config.width(),
            config.layers(),
            config.heads(),
            config.feedForwardWidth(),
            config.contextLength());
    if (config.equals(gpt)) {
      return GPT;
    }
    boolean classifies = config.head().kind() == HeadRules.Kind.CLASSIFICATION;
    TransformerConfig bert =
        gpt.edit()
            .stack(Stack.ENCODER)
            .norm(new NormRules(NormRules.Kind.LAYER_NORM, NormRules.Place.AFTER, 1e-12))
            .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.GELU_ERF))
            .head(config.head())
            .tokenizer(config.tokenizer())
            .build();
    if (classifies && config.equals(bert)) {
      return BERT;
    }
    throw failed(
        "--peer knows GPT-2's decoders (gpt-tiny, gpt-small) and BERT's classifiers (bert-minilm"
            + " with --classes), not this model");
  }

  /**
   * A training step's cost.
   *
   * @param millis median time by the clock
   * @param processorMillis mean processor time of the whole process
   */
  public record Step(double millis, double processorMillis) {
    /** The mean of two. */
    public Step meanWith(Step other) {
      return new Step((millis + other.millis) / 2, (processorMillis + other.processorMillis) / 2);
    }
  }

  /** Runs the script once: a step of {@code bench train}. */
  public Step step() throws IOException, InterruptedException {
    double[] numbers = answer(2);
    return new Step(numbers[0], numbers[1]);
  }

  /** Runs the script once: one that prints a single number. */
  public double number() throws IOException, InterruptedException {
    return answer(1)[0];
  }

  private double[] answer(int count) throws IOException, InterruptedException {
    Ran ran = run(command, threads);
    try {
      double[] numbers =
          Stream.of(ran.lastLine.split(" ", -1)).mapToDouble(Double::parseDouble).toArray();
      if (numbers.length == count) {
        return numbers;
      }
    } catch (NumberFormatException e) {
      throw failed(name + " failed: " + ran.lastLine);
    }
    throw failed(name + " failed: " + ran.lastLine);
  }

  /** The program that runs the peer. */
  public String python() {
    return command.get(0);
  }

  /** What lets PyTorch run at its best here. */
  public static Map<String, String> environment() {
    Map<String, String> environment = new TreeMap<>();
    ALLOCATORS.stream()
        .filter(library -> Files.isReadable(Path.of(library)))
        .findFirst()
        .ifPresent(library -> environment.put("LD_PRELOAD", library));
    String own = System.getenv("LD_LIBRARY_PATH");
    OPENMP_BLAS.stream()
        .filter(directory -> Files.isDirectory(Path.of(directory)))
        .findFirst()
        .ifPresent(
            more -> environment.put("LD_LIBRARY_PATH", own == null ? more : own + ":" + more));
    return environment;
  }

  /** A peer's process with that environment, and without what our launcher has set. */
  public static ProcessBuilder builder(List<String> command, int threads) {
    ProcessBuilder builder = new ProcessBuilder(command);
    OUR_SETTINGS.forEach(builder.environment().keySet()::remove);
    builder.environment().put("OMP_NUM_THREADS", String.valueOf(threads));
    builder
        .environment()
        .remove("PYTHONDONTWRITEBYTECODE"); // or each start may compile PyTorch anew
    builder.environment().putAll(environment());
    return builder;
  }

  /**
   * Finds a Python that has these packages.
   *
   * @param python null: the usual ones
   */
  public static String pythonWith(String python, List<String> packages)
      throws IOException, InterruptedException {
    List<String> pythons = python == null ? PYTHONS : List.of(python);
    String ask =
        "import importlib.util as u; exit(not all(map(u.find_spec, '%s'.split())))"
            .formatted(String.join(" ", packages));
    for (String each : pythons) {
      if (run(List.of("env", each, "-c", ask), 1).exitCode == 0) {
        return each;
      }
    }
    throw failed(
        "the peer needs a Python with %s, and %s has not all of them. Make one by `python3 -m venv peers && peers/bin/pip install -r %s`, and name peers/bin/python by --python or %s"
            .formatted(
                String.join(", ", packages),
                pythons.get(0),
                Path.of(System.getProperty("tributary.lab", "lab"), "peers", "requirements.txt"),
                VARIABLE));
  }

  private record Ran(int exitCode, String lastLine) {}

  private static Ran run(List<String> command, int threads)
      throws IOException, InterruptedException {
    Path output = Files.createTempFile("tributary-peer-", ".log");
    Process process =
        builder(command, threads).redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      if (!process.waitFor(LONGEST_MINUTES, TimeUnit.MINUTES)) {
        throw failed(command.get(0) + " did not end within " + LONGEST_MINUTES + " minutes");
      }
      List<String> lines = Files.readAllLines(output, StandardCharsets.UTF_8);
      return new Ran(process.exitValue(), lines.isEmpty() ? "" : lines.get(lines.size() - 1));
    } finally {
      process.destroyForcibly();
      Files.deleteIfExists(output);
    }
  }
}
