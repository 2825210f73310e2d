package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.cli.Main;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The commands of a release's own tutorials and guides do today what they did in that release. */
@Tag("slow")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class ReleasedGuidesIT {
  private static final Release FIRST_RECORDED = new Release("f0be87fc");

  @TempDir Path directory;

  static List<Release> recorded() throws IOException {
    return Release.all().stream().dropWhile(each -> !each.equals(FIRST_RECORDED)).toList();
  }

  static List<Release> older() throws IOException {
    return recorded().subList(0, recorded().size() - 1);
  }

  @Test
  void theNewestReleasesCommandsKeepTheirExitCodesKeysAndColumns() throws Exception {
    Release newest = recorded().get(recorded().size() - 1);
    replay(newest, newest.recorded(".commands"), 0);
  }

  @ParameterizedTest
  @MethodSource("older")
  @Tag("heavy")
  void soDoThoseOfOlderReleases(Release release) throws Exception {
    // Since 0.3.0 a table's draft is solved, so it has no updates to describe. The upgrade guide
    // says how to train it.
    List<String> lost =
        release.equals(FIRST_RECORDED)
            ? List.of(
                "keys stdout/status/history[]/sites[]/metrics: lost training-loss training-loss-nats-per-token",
                "keys stdout/contributors[]: lost weightShare",
                "keys stdout/tensors[]: lost bytes name shape",
                "keys stdout/tensors[]: lost bytes name shape")
            : List.of();

    assertThat(replay(release, release.recorded(".commands"), lost.isEmpty() ? 0 : 1).lines())
        .filteredOn(line -> !line.startsWith("BREAK "))
        .map(String::strip)
        .isEqualTo(lost);
  }

  @ParameterizedTest
  @MethodSource("recorded")
  void theCommandsThatAreNotRunAreStillParsed(Release release) throws IOException {
    assertThat(Files.readAllLines(release.recorded(".commands")))
        .filteredOn(line -> line.startsWith("parse "))
        .isNotEmpty()
        .allSatisfy(
            line -> {
              String[] words = line.replaceAll("^parse tributary | # .*", "").split(" ", -1);
              assertThat(Main.commandLine(words).parseArgs(words).hasSubcommand()).isTrue();
            });
  }

  @Test
  void plantedBreaksAndCommandsThatARecordLeavesOutAreFound() throws Exception {
    String planted =
        """
        sh cp "$EXAMPLES"/patients/* .
        run tributary simulate --job job.yaml --data north.csv --sites 2 --rounds 1 --out run
            exit: 0
            files: gone.csv rounds.csv
            columns rounds.csv: attempt,round
            keys rounds.jsonl/sites[]: site vanished
        run tributary client data --config north.yaml --job job.yaml --output json
            keys stdout: renamed rows
        run tributary predict --model run --data new.csv
            exit: 3
        """;
    assertThat(replay(FIRST_RECORDED, Files.writeString(directory.resolve("record"), planted), 1))
        .contains(
            "files: lost gone.csv\n",
            "but they were 'attempt,round'",
            "keys rounds.jsonl/sites[]: lost vanished\n",
            "keys stdout: lost renamed\n",
            "exit code 0, but it was 3",
            "hospitals: no step runs this, or says why it is only parsed: tributary certs init\n");
  }

  private String replay(Release release, Path commands, int exitCode) throws Exception {
    assumeTrue(
        new ProcessBuilder("git", "cat-file", "-e", release.commit()).start().waitFor() == 0,
        "this checkout has no history");
    Path said = directory.resolve("said");
    Process process =
        new ProcessBuilder(
                System.getenv().getOrDefault("TRIBUTARY_TEST_PYTHON", "/usr/bin/python3"),
                "-B",
                "releases/guides/guard.py",
                "check",
                release.commit(),
                System.getProperty("tributary.dist"),
                commands.toString())
            .redirectErrorStream(true)
            .redirectOutput(said.toFile())
            .start();
    try {
      assertThat(process.waitFor()).as("%s", Files.readString(said)).isEqualTo(exitCode);
      return Files.readString(said);
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
