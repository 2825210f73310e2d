package io.tributary.client.process;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.common.store.Json;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.system.NativeFailure;
import io.tributary.common.time.Durations;
import io.tributary.training.DeviceReport;
import io.tributary.training.TrainingEngine;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Both ends of the JVM in which DL4J is tried. It answers in a file: natives print as they like.
 */
final class Dl4jTrial {
  /** The first start of a build for CUDA unpacks its large libraries. */
  private static final Duration LIMIT = Duration.ofMinutes(10);

  private static final String ANSWER = "answer.json";
  private static final String VISIBLE = "CUDA_VISIBLE_DEVICES";
  private static final int OUTPUT_BYTES = 1 << 16;
  private static final Pattern PASSED_ON =
      Pattern.compile(
          "org\\.(bytedeco|nd4j)\\..*|java\\.library\\.path|java\\.io\\.tmpdir|user\\.home|tributary\\.cache");
  private static final Pattern COMPILER_OPTIONS =
      Pattern.compile("(--add-exports|-XX:CompileCommand|-XX:TieredStopAtLevel)=.*");

  /** What is tried. */
  enum Part {
    ALL_ENGINES,
    WIDE_FINE_TUNING
  }

  private Dl4jTrial() {}

  /** Computes, and answers in the directory that it is told. */
  public static void main(String[] arguments) throws IOException {
    Path scratch = Path.of(arguments[0]);
    Part part = Part.valueOf(arguments[1]);
    Files.writeString(
        scratch.resolve(ANSWER), Json.of(TrialResult.of(() -> compute(scratch, part))));
    System.exit(0); // whatever threads the backend has left
  }

  private static String compute(Path scratch, Part part) throws IOException {
    String backend = DeviceReport.read().backend();
    if (TrainingEngine.builtForCuda() && !backend.contains("CUDA")) {
      throw failed("ND4J has taken its backend " + backend + " in place of CUDA");
    }
    if (part == Part.WIDE_FINE_TUNING) {
      return LoraTrial.run(scratch, LoraTrial.Size.WIDE);
    }
    return String.format(
        Locale.ROOT,
        "ND4J on %s; %s; %s",
        backend,
        TrialSteps.run(scratch, own -> own).verdict(),
        LoraTrial.run(scratch, LoraTrial.Size.USUAL));
  }

  static TrialResult run(OptionalInt gpu, Part part) {
    return TrialResult.of(() -> {
      try (ScratchDirectory scratch = ScratchDirectory.create("trial")) {
        ProcessBuilder java = new ProcessBuilder(command(scratch.path(), part));
        gpu.ifPresent(index -> showOnly(index, java.environment()));
        return answer(java, scratch, LIMIT);
      }
    });
  }

  private static List<String> command(Path scratch, Part part) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-XX:+UseSerialGC",
            "-XX:-CreateCoredumpOnCrash",
            "-XX:ErrorFile=" + scratch.resolve("crash"),
            "-Dtributary.log.level=ERROR"));
    // The CPU's speed is true only with the launcher's options for the vector kernels.
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(COMPILER_OPTIONS.asMatchPredicate())
        .forEach(command::add);
    System.getProperties().stringPropertyNames().stream()
        .filter(PASSED_ON.asMatchPredicate())
        .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
    command.addAll(
        List.of(
            "-cp",
            System.getProperty("java.class.path"),
            Dl4jTrial.class.getName(),
            scratch.toString(),
            part.name()));
    return command;
  }

  /**
   * Narrows the GPUs to one of those that are visible, never to one that a scheduler has hidden.
   */
  static void showOnly(int index, Map<String, String> environment) {
    String listed = environment.get(VISIBLE);
    environment.put(
        VISIBLE,
        listed == null
            ? Integer.toString(index)
            : Stream.of(listed.split(",", -1)).skip(index).findFirst().orElse("").strip());
    environment.put("CUDA_DEVICE_ORDER", "PCI_BUS_ID"); // as the driver counts
  }

  /** What a process has seen if it passed; else throws with the reason. */
  static String answer(ProcessBuilder builder, ScratchDirectory scratch, Duration limit)
      throws IOException, InterruptedException {
    Path output = scratch.path().resolve("output");
    Process process = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    scratch.endFirst(process::destroyForcibly);
    try {
      if (!process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
        throw failed("its process has not ended within " + Durations.of(limit));
      }
    } finally {
      process.destroyForcibly();
    }
    Path answer = scratch.path().resolve(ANSWER);
    if (!Files.exists(answer)) {
      throw failed(
          "its process ended with exit code " + process.exitValue() + ": " + firstWords(output));
    }
    TrialResult trial = Json.MAPPER.readValue(answer.toFile(), TrialResult.class);
    if (!trial.passed()) {
      // ND4J prints why it skips a backend, and then throws only that it has none.
      throw failed(
          NativeFailure.adviceIn(firstWords(output)).map(why -> why + ". ").orElse("")
              + trial.words());
    }
    return trial.words();
  }

  private static String firstWords(Path output) throws IOException {
    try (InputStream in = Files.newInputStream(output)) {
      return new String(in.readNBytes(OUTPUT_BYTES), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.matches("WARNING: .*|\\s+at .*|#?")) // the JVM's own
          .collect(Collectors.joining(" "));
    }
  }
}
