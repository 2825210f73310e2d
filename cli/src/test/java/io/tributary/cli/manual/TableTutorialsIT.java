package io.tributary.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.cli.Tutorial;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The tutorials and guides on tables, run from their pages on the examples of the distribution. */
@Tag("slow")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class TableTutorialsIT {
  @TempDir Path directory;

  @BeforeEach
  void copyTheExamplesOntoFreePorts() throws IOException {
    Path shipped = Path.of(System.getProperty("tributary.dist"));
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var files =
            Files.find(
                shipped.resolve("examples"),
                2,
                (file, about) ->
                    about.isRegularFile()
                        && file.toString().matches(".*/(patients|iris|python)/[^/]+"))) {
      for (Path file : files.toList()) {
        Path copy = directory.resolve(shipped.relativize(file));
        Files.createDirectories(copy.getParent());
        Files.writeString(
            copy,
            Files.readString(file)
                .replace("port: 7444", "port: 0")
                .replace("port: 7443", "port: " + free.getLocalPort()));
      }
    }
  }

  @Test
  void twoHospitalsLearnAModelAndPredictWithIt() throws Exception {
    assertThat(new Tutorial("hospitals").run(directory))
        .contains(
            "left out: id",
            "job disease completed",
            ": better than the majority",
            "Answered 4 of 4 rows",
            "Odds ratios",
            "odds-coefficients.csv");
    assertThat(directory.resolve("hospitals/south-home/finished")).isNotEmptyDirectory();
  }

  @Test
  @Tag("heavy")
  void theExperimentComparesFourSettingsOverFiveSeeds() throws Exception {
    assertThat(new Tutorial("simulate-an-experiment").run(directory))
        .contains("completed after 15 rounds", "partition=dirichlet:0.3 aggregation.rule=median");
    Path experiment = directory.resolve("experiment");
    assertThat(experiment.resolve("first/report.html")).isNotEmptyFile();
    assertThat(experiment.resolve("study/best/job.yaml"))
        .content()
        .contains("rounds: 15\n", "cohort: 6\n");
    assertThat(Files.readAllLines(experiment.resolve("study/report-runs.csv"))).hasSize(1 + 20);
  }

  @Test
  @Tag("heavy")
  void theGuideToOwnNetworksTrainsAtSitesAndInASimulation() throws Exception {
    Path python =
        Path.of(System.getenv().getOrDefault("TRIBUTARY_TEST_PYTHON", "/usr/bin/python3"));
    assumeTrue(
        Files.isExecutable(python)
            && new ProcessBuilder(python.toString(), "-c", "import numpy").start().waitFor() == 0,
        "needs Python with NumPy");
    assertThat(
            Tutorial.ofGuide("trainers", "--config south.yaml", "numpy_mlp.py all.csv")
                .with("PATH", python.getParent() + ":" + System.getenv("PATH"))
                .run(directory.resolve("examples/iris")))
        .contains("job iris completed");
    assertThat(directory.resolve("examples/iris/south-home/finished")).isNotEmptyDirectory();
  }
}
