package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.simulation.LoopbackPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The last release, built from git history, in one federation with today's build. */
@Tag("slow")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class UpgradeIT {
  @TempDir Path directory;

  static Stream<Release> latest() throws IOException {
    List<Release> all = Release.all();
    return Stream.of(all.get(all.size() - 1));
  }

  @ParameterizedTest
  @MethodSource("latest")
  void bothVersionsTrainTogetherAndTodaysTakesOverInTheMiddleOfAJob(Release release)
      throws Exception {
    succeeds("mixed", release, directory);
  }

  @ParameterizedTest
  @MethodSource("latest")
  void aStewardIsAskedByEitherVersionAndTablesGiveTheSameModel(Release release) throws Exception {
    succeeds("steward", release, directory);
  }

  @Test
  void aSiteOfTheReleaseBeforeTheFloorGetsNoJobAndIsToldToUpgrade() throws Exception {
    succeeds("too-old", new Release("faa16011"), directory);
  }

  private static void succeeds(String script, Release release, Path directory) throws Exception {
    assumeTrue(
        new ProcessBuilder("git", "cat-file", "-e", release.commit()).start().waitFor() == 0,
        "this checkout has no history");
    Path said = directory.resolve("said");
    Process process =
        new ProcessBuilder(
                "bash",
                "-ec",
                "old=$(\"$0/build\" $2); \"$0/$1\" \"$old\" \"$3/bin/tributary\" $4",
                Path.of("releases").toRealPath().toString(),
                script,
                release.commit(),
                System.getProperty("tributary.dist"),
                "" + LoopbackPort.free())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(said.toFile())
            .start();
    try {
      assertThat(process.waitFor()).as("%s", Files.readString(said)).isZero();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
    }
  }
}
