package io.tributary.lab;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.cli.Verb;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.lab.Claims.Run;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench all}: measures the claims of lab/claims.yaml, and writes docs/benchmarks.md. */
@Command(
    name = "all",
    description = {
      "Measure every claim of lab/claims.yaml, and print them as tables.",
      "Each command runs as a process of its own. Keep the machine idle meanwhile."
    },
    footer = {
      "",
      "The exit code is 1 if a row was not measured.",
      "",
      "Examples:",
      "  tributary bench all --report --hearts heart-disease --mnist mnist",
      "  tributary bench all --report --only start,fold --repeats 5"
    })
final class BenchAllCommand extends Verb {
  /** A command is ended when it has taken so many times its usual seconds. */
  private static final int PATIENCE = 4;

  private static final int INTERRUPTED = 130;
  private static final int LONGEST_REASON = 200;
  private static final String SIZES = "<([^|]*)\\|([^>]*)>";

  @Option(names = "--report", description = "Write docs/benchmarks.md, after every command.")
  private boolean report;

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "NAME",
      description = "Measure only these. The report keeps its other rows.")
  private List<String> only = List.of();

  @Option(names = "--repeats", description = "Runs of each command. Default: ${DEFAULT-VALUE}.")
  private int repeats = 1;

  @Option(
      names = "--quick",
      description = "Small sizes, to see that every row works. The figures prove nothing.")
  private boolean quick;

  @Option(names = "--hearts", paramLabel = "DIR", description = "UCI's four processed.*.data.")
  private Path hearts;

  @Option(names = "--mnist", paramLabel = "DIR", description = "MNIST's four *-ubyte.gz.")
  private Path mnist;

  @Option(
      names = "--images",
      paramLabel = "DIR",
      description = "Real images, in a folder for each class.")
  private Path images;

  @Option(
      names = "--prompts",
      paramLabel = "DIR",
      description = "sites/*.jsonl and test.jsonl, whose rows have a prompt and a completion.")
  private Path prompts;

  @Option(
      names = "--conversations",
      paramLabel = "DIR",
      description = "sites/*.jsonl and test.jsonl, whose rows are conversations that call tools.")
  private Path conversations;

  @Option(
      names = "--samples",
      paramLabel = "DIR",
      description = "readmission/sites/*.csv, sentiment/*.csv and commands/six-sites/test.jsonl.")
  private Path samples;

  @Option(names = "--checkout", hidden = true) // for tests
  private Path checkout = Path.of(System.getProperty("tributary.lab", "lab"), "..");

  private volatile boolean ending;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Claims all = ConfigReader.readYaml(checkout.resolve("lab/claims.yaml"), Claims.class);
    List<String> names = all.runs().stream().map(Run::name).toList();
    only.forEach(name -> Benchmark.requireKnown("--only", name, names));
    Require.range("--repeats", repeats, 1, 100);
    Require.that(!(quick && report), "--quick measures no claim: leave out --quick or --report");

    Path file = checkout.resolve("docs/benchmarks.md");
    BenchmarksPage page =
        new BenchmarksPage(
            all, report && Files.exists(file) ? Files.readAllLines(file) : List.of());
    String machine = machine();
    List<Claims.Section> sections =
        all.sections().stream().filter(section -> !chosen(section.runs()).isEmpty()).toList();
    for (Claims.Section section : sections) {
      Require.that(
          !page.isOfAnotherMachine(section, machine)
              || chosen(section.runs()).equals(section.runs()),
          "the table \"%s\" was measured on another machine or Java: name all its runs, or leave out --only"
              .formatted(section.title()));
    }
    double left = repeats * chosen(all.runs()).stream().mapToDouble(Run::seconds).sum();
    int exitCode = 0;
    out().println("Machine: " + machine);
    for (Claims.Section section : sections) {
      out().println("\n" + section.heads());
      for (Run run : chosen(section.runs())) {
        LiveLine.show((int) Math.ceil(left / 60) + " min left: " + run.name());
        List<String> measured;
        try {
          List<JsonNode> answers = new ArrayList<>();
          while (answers.size() < repeats) {
            answers.add(answer(run));
          }
          measured = run.rows(claim -> claim.measured(answers));
        } catch (UserErrorException e) {
          measured = run.rows(claim -> claim.notMeasured(e.getMessage()));
          exitCode = 1;
        } catch (InterruptedException e) {
          return INTERRUPTED; // the report keeps the rows that it had
        }
        measured.forEach(out()::println);
        out().flush();
        if (report) {
          page.put(section, run, measured, machine);
          DurableFiles.write(file, page.text().getBytes(StandardCharsets.UTF_8));
        }
        left -= repeats * run.seconds();
      }
    }
    return exitCode;
  }

  private List<Run> chosen(List<Run> runs) {
    return runs.stream().filter(run -> only.isEmpty() || only.contains(run.name())).toList();
  }

  private String command(Run run) {
    return run.command().replaceAll(SIZES, quick ? "$2" : "$1");
  }

  /** Runs the command once. If it prints several objects, the answer is the list of them. */
  private JsonNode answer(Run run) throws IOException, InterruptedException {
    try (ScratchDirectory scratch = ScratchDirectory.create("bench")) {
      Path printed = scratch.path().resolve("printed");
      Path errors = scratch.path().resolve("errors");
      ProcessBuilder builder =
          new ProcessBuilder("sh", "-c", command(run))
              .directory(checkout.toFile())
              .redirectOutput(printed.toFile())
              .redirectError(errors.toFile());
      Map<String, String> variables = builder.environment();
      variables.put("OUT", scratch.path().resolve("out").toString());
      if (run.command().contains("$HEARTS")) {
        variables.put("HEARTS", copy("hearts", hearts, "processed.*.data", scratch.path()));
      }
      if (run.command().contains("$MNIST")) {
        variables.put("MNIST", copy("mnist", mnist, "*-ubyte.gz", scratch.path()));
      }
      if (command(run).contains("$IMAGES")) {
        Require.that(
            images != null && Files.isDirectory(images),
            "it needs --images DIR with a folder for each class");
        variables.put("IMAGES", images.toAbsolutePath().toString());
      }
      if (run.command().contains("$PROMPTS")) {
        variables.put("PROMPTS", federation("prompts", prompts));
      }
      if (run.command().contains("$CONVERSATIONS")) {
        variables.put("CONVERSATIONS", federation("conversations", conversations));
      }
      if (run.command().contains("$SAMPLES")) {
        Require.that(samples != null && Files.isDirectory(samples), "it needs --samples DIR");
        variables.put("SAMPLES", samples.toAbsolutePath().toString());
      }
      Process process = builder.start();
      scratch.endFirst(() -> {
        ending = true;
        end(process);
      });
      long limit = (long) Math.ceil(PATIENCE * run.seconds());
      if (!process.waitFor(limit, TimeUnit.SECONDS)) {
        end(process);
        throw UserErrorException.failed("the command did not end within " + limit + " s");
      }
      if (ending || process.exitValue() == INTERRUPTED) {
        throw new InterruptedException();
      }
      if (process.exitValue() != 0) {
        List<String> lines = lines(errors);
        lines.forEach(err()::println);
        String last = lines.isEmpty() ? "" : ": " + lines.get(lines.size() - 1);
        throw UserErrorException.failed(
            "exit code "
                + process.exitValue()
                + last.substring(0, Math.min(last.length(), LONGEST_REASON)));
      }
      List<String> objects = lines(printed).stream().filter(line -> line.startsWith("{")).toList();
      return new ObjectMapper().readTree(objects.size() == 1 ? objects.get(0) : objects.toString());
    } catch (JsonProcessingException e) {
      throw UserErrorException.failed("the command printed broken JSON", e);
    }
  }

  private static String federation(String name, Path directory) {
    Require.that(
        directory != null && Files.isDirectory(directory),
        "it needs --" + name + " DIR with sites/*.jsonl and test.jsonl");
    return directory.toAbsolutePath().toString();
  }

  /** A directory with just these files: a simulation takes every file for a site. */
  private static String copy(String name, Path from, String glob, Path scratch) throws IOException {
    Require.that(
        from != null && Files.isDirectory(from), "it needs --" + name + " DIR with " + glob);
    Path to = Files.createDirectory(scratch.resolve(name));
    try (DirectoryStream<Path> files = Files.newDirectoryStream(from, glob)) {
      for (Path file : files) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
    return to.toString();
  }

  /** Ends a process with all that it started. They get a moment to delete their files. */
  private static void end(Process process) {
    List<ProcessHandle> all =
        Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
    all.forEach(ProcessHandle::destroy);
    CompletableFuture.allOf(
            all.stream().map(ProcessHandle::onExit).toArray(CompletableFuture[]::new))
        .completeOnTimeout(null, 5, TimeUnit.SECONDS)
        .join();
    all.forEach(ProcessHandle::destroyForcibly);
  }

  private static List<String> lines(Path file) throws IOException {
    String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    return text.lines().filter(line -> !line.isBlank()).toList();
  }

  private static String machine() throws IOException {
    Path about = Path.of("/proc/cpuinfo");
    List<String> lines = Files.isReadable(about) ? lines(about) : List.of();
    String processor =
        lines.stream()
            .filter(line -> line.startsWith("model name"))
            .map(line -> line.replaceFirst(".*?: ", ""))
            .findFirst()
            .orElse(System.getProperty("os.arch"));
    String all = String.join(" ", lines);
    return "%s%s, %s cores, %s, %s %s."
        .formatted(
            processor,
            all.contains("avx512f") ? " with AVX-512" : all.contains("avx2") ? " with AVX2" : "",
            Runtime.getRuntime().availableProcessors(),
            System.getProperty("os.name"),
            System.getProperty("java.vm.name"),
            System.getProperty("java.version"));
  }
}
