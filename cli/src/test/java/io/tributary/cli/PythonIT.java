package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the tests of tributary.py, and the notebook, against the distribution. */
@Timeout(600)
@Tag("slow")
class PythonIT {
  private static final Path EXAMPLES = Path.of("../examples/python").toAbsolutePath().normalize();

  @TempDir Path directory;

  private String python(String needs, String... words) throws Exception {
    return python(EXAMPLES, needs, words);
  }

  private String python(Path tributary, String needs, String... words) throws Exception {
    return run(TrainersIT.python(needs), tributary, words);
  }

  private String run(String python, Path tributary, String... words) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(Stream.concat(Stream.of(python, "-m"), Stream.of(words)).toList())
            .directory(new File("src/test/python"))
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("said").toFile());
    builder
        .environment()
        .putAll(
            Map.of(
                "PYTHONPATH",
                tributary.toString(),
                "FLWR_TELEMETRY_ENABLED",
                "0",
                "FLWR_DISABLE_UPDATE_CHECK",
                "1",
                "TRIBUTARY",
                System.getProperty("tributary.dist") + "/bin/tributary"));
    Process process = builder.start();
    try {
      int exitCode = process.waitFor();
      String said = Files.readString(directory.resolve("said"));
      assertThat(exitCode).as(() -> said).isZero();
      return said;
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  @Test
  void aClassOfThreeMethodsIsSimulated() throws Exception {
    python("numpy", "unittest", "test_tributary.Quick");
  }

  @ParameterizedTest
  @CsvSource({"Hard, 'numpy, pip'", "Real, numpy", "Torch, 'torch, sklearn'"})
  void theOtherClaimsOfThePythonTestsHold(String tests, String needs) throws Exception {
    python(needs, "unittest", "test_tributary." + tests);
  }

  @Test
  void modulesOfEveryKindAreTrainedRightly() throws Exception {
    python("torch", "unittest", "test_modules");
  }

  @ParameterizedTest
  @ValueSource(strings = {"test_server_functions", "test_corrections"})
  void thePackageRunsNewAndPublishedAlgorithms(String tests) throws Exception {
    python(Path.of("../python").toRealPath(), "torch, pandas", "unittest", tests);
  }

  @Test
  void flowerAppsRunUnchangedAndGiveFlowersModel() throws Exception {
    String python = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
    assumeTrue(python != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with flwr");
    run(python, Path.of("../python").toRealPath(), "unittest", "test_flower");
  }

  @Test
  void theNotebookRunsFromTopToBottom() throws Exception {
    assertThat(
            python(
                "nbconvert, ipykernel, sklearn, matplotlib",
                "nbconvert",
                "--execute",
                "--to=notebook",
                "--stdout",
                EXAMPLES.resolve("digits.ipynb").toString()))
        .contains("image/png", "round 15  updates");
  }
}
