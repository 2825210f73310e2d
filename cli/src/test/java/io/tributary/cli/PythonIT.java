package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the tests of tributary.py, and the notebook, against the distribution. */
@Timeout(1200)
@Tag("slow")
class PythonIT {
  private static final Path EXAMPLES = Path.of("../examples/python").toAbsolutePath().normalize();
  private static final Path PACKAGE = Path.of("../python");

  @TempDir Path directory;

  private PythonTests python(Path modules, String needs) throws Exception {
    return new PythonTests(TrainersIT.python(needs), modules, directory);
  }

  @Test
  void aClassOfThreeMethodsIsSimulated() throws Exception {
    python(EXAMPLES, "numpy").unittest("test_tributary.Quick");
  }

  @Test
  @Tag("heavy")
  void killsLongPathsAndChangedStudiesAreHandled() throws Exception {
    python(EXAMPLES, "numpy, pip").unittest("test_tributary.Hard");
  }

  @Test
  void aRealFederationTrainsAClass() throws Exception {
    python(EXAMPLES, "numpy").unittest("test_tributary.Real");
  }

  @Test
  void pyTorchTrainersLearnAndRepeat() throws Exception {
    python(EXAMPLES, "torch, sklearn").warmUnittest("test_tributary.Torch");
  }

  @Test
  @Tag("heavy")
  void modulesOfEveryKindAreTrainedRightly() throws Exception {
    python(EXAMPLES, "torch").unittest("test_modules");
  }

  @ParameterizedTest
  @ValueSource(strings = {"test_server_functions", "test_corrections"})
  @Tag("heavy")
  void thePackageRunsNewAndPublishedAlgorithms(String tests) throws Exception {
    python(PACKAGE, "torch, pandas").warmUnittest(tests);
  }

  private PythonTests pythonOf(String variable, String needs) {
    String python = System.getenv(variable);
    assumeTrue(python != null, variable + " names no Python with " + needs);
    return new PythonTests(python, PACKAGE, directory);
  }

  @Test
  @Tag("heavy")
  void workersAreNewProcessesWithTheScriptsCodeAndLoseNoLine() throws Exception {
    pythonOf("TRIBUTARY_TEST_TRANSFORMERS", "torch and the pinned cloudpickle")
        .unittest("test_workers");
  }

  @Test
  @Tag("heavy")
  void flowerAppsRunUnchangedAndGiveFlowersModel() throws Exception {
    pythonOf("TRIBUTARY_TEST_TRANSFORMERS", "flwr").warmUnittest("test_flower");
  }

  @Test
  @Tag("heavy")
  void soDoAppsWithTheirOwnStrategy() throws Exception {
    pythonOf("TRIBUTARY_TEST_TRANSFORMERS", "flwr").warmUnittest("test_strategies");
  }

  @Test
  void aSeedThatALibrarySetsStaysSecretAtARealSite() throws Exception {
    pythonOf("TRIBUTARY_TEST_TRANSFORMERS", "torch").unittest("test_seeds");
  }

  @Test
  @Tag("heavy")
  void aPapersExperimentGoesFromItsDataToItsPlotAndToMlflow() throws Exception {
    pythonOf("TRIBUTARY_TEST_TRANSFORMERS", "peft and mlflow").unittest("test_paper");
  }

  @Test
  @Tag("heavy")
  void theNotebookRunsFromTopToBottom() throws Exception {
    assertThat(
            python(EXAMPLES, "nbconvert, ipykernel, sklearn, matplotlib")
                .run(
                    "nbconvert",
                    "--execute",
                    "--to=notebook",
                    "--stdout",
                    EXAMPLES.resolve("digits.ipynb").toString()))
        .contains("image/png", "round 15  updates");
  }

  @Test
  void aSkipInPythonIsASkipInJavaAndAnEmptySuiteFails() throws Exception {
    Files.writeString(
        directory.resolve("planted.py"),
        """
        import unittest
        class Skips(unittest.TestCase):
            def test_passes(self): pass
            def test_skips(self): self.skipTest("no GPU")
        class Empty(unittest.TestCase): pass
        """);
    PythonTests planted = python(directory, "unittest");
    assertThatThrownBy(() -> planted.unittest("planted.Skips"))
        .hasMessageContainingAll("Assumption failed", "test_skips", "no GPU");
    assertThatThrownBy(() -> planted.unittest("planted.Empty")).isInstanceOf(AssertionError.class);
  }
}
