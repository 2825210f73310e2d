package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Default jobs at unequal, limited, late and lost sites end at least as well as in each release.
 */
@Tag("slow")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class ReleasedFederationsIT {
  private static final Release V0_3_0 = new Release("e80562da");

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"language-model", "classifier", "table"})
  void noJobLosesASiteAScoreOrItsCompletion(String kind) throws Exception {
    List<Release> recorded =
        Release.all().stream().dropWhile(each -> !each.equals(V0_3_0)).toList();

    assertThat(replay(System.getProperty("tributary.dist"), kind, recorded, 0)).isEmpty();
  }

  @Test
  void theBreaksOf040AreFound() throws Exception {
    assumeTrue(
        new ProcessBuilder("git", "cat-file", "-e", "faa16011").start().waitFor() == 0,
        "this checkout has no history");
    List<String> built = run(List.of("releases/build", "faa16011"), 0).lines().toList();
    String program = built.get(built.size() - 1) + "/cli/target/tributary";

    assertThat(replay(program, "language-model", List.of(V0_3_0), 1))
        .contains(
            "limits its rounds: it lost the sites late\n",
            "pinned the job: it lost the sites late\n");
    assertThat(replay(program, "table", List.of(V0_3_0), 1))
        .contains(
            "is lost: the job is stalled, but it was completed",
            "three sites have few cases: it lost the scores east/accuracy",
            "a simulation has a site with few cases: it lost the scores north/accuracy");
  }

  private String replay(String distribution, String kind, List<Release> releases, int exitCode)
      throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of(
                System.getenv().getOrDefault("TRIBUTARY_TEST_PYTHON", "/usr/bin/python3"),
                "-B",
                "releases/guides/federations.py",
                "check",
                distribution,
                kind));
    releases.forEach(release -> command.add(release.recorded(".federations").toString()));
    return run(command, exitCode);
  }

  private String run(List<String> command, int exitCode) throws IOException, InterruptedException {
    Path said = directory.resolve("said");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(said.toFile()).start();
    try {
      assertThat(process.waitFor()).as("%s", Files.readString(said)).isEqualTo(exitCode);
      return Files.readString(said);
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
