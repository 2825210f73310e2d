package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A Python that runs in {@code src/test/python}, against the distribution.
 *
 * @param modules the directory from which it imports {@code tributary}
 * @param scratch a directory for its output
 */
record PythonTests(String python, Path modules, Path scratch) {
  private static final Pattern SOME_RAN = Pattern.compile("(?m)^Ran [1-9]\\d* tests? in ");
  private static final Pattern SOME_SKIPPED =
      Pattern.compile("(?m)^OK \\(.*(skipped|expected failures)=");

  /** Runs a module or class of tests. A skip among them becomes a skip of the calling test. */
  void unittest(String tests) throws IOException, InterruptedException {
    requireAllRan(run("unittest", "--verbose", tests));
  }

  /** The same with one JVM for all simulations, for tests that are not about that process. */
  void warmUnittest(String tests) throws IOException, InterruptedException {
    requireAllRan(run("warm_unittest", "--verbose", tests));
  }

  private static void requireAllRan(String said) {
    assumeFalse(
        SOME_SKIPPED.matcher(said).find(),
        () ->
            "Python skipped tests: "
                + said.lines()
                    .filter(line -> line.contains("skipped") || line.contains("expected failure"))
                    .toList());
    assertThat(said).containsPattern(SOME_RAN);
  }

  /** Runs {@code python -m} with these words, requires success, and returns all that it printed. */
  String run(String... words) throws IOException, InterruptedException {
    Path output = scratch.resolve("said");
    ProcessBuilder builder =
        new ProcessBuilder(Stream.concat(Stream.of(python, "-m"), Stream.of(words)).toList())
            .directory(new File("src/test/python"))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder
        .environment()
        .putAll(
            Map.of(
                "PYTHONPATH",
                modules.toRealPath().toString(),
                "FLWR_TELEMETRY_ENABLED",
                "0",
                "MLFLOW_DISABLE_TELEMETRY",
                "true",
                "FLWR_DISABLE_UPDATE_CHECK",
                "1",
                "TRIBUTARY",
                System.getProperty("tributary.dist") + "/bin/tributary"));
    Process process = builder.start();
    try {
      int exitCode = process.waitFor();
      String said = Files.readString(output);
      assertThat(exitCode).as(() -> said).isZero();
      return said;
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
