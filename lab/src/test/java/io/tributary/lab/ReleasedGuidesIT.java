package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands, Python and Java of the newest release's guides run unchanged on this build. */
@Tag("slow")
@Timeout(value = 60, unit = TimeUnit.MINUTES)
class ReleasedGuidesIT {
  private static final Path GUIDES = Path.of("releases/guides");

  @TempDir Path directory;

  @Test
  void theNewestReleasesGuidesRunUnchanged() throws Exception {
    Path record = GUIDES.resolve(newest() + ".commands");
    assertThat(record).as("run lab/releases/guides/guard.py record").exists();

    check(record, GUIDES.resolve("breaks"), Path.of("../CHANGELOG.md"), 0);
  }

  @Test
  void plantedBreaksAndMistakesInTheirListAreFound() throws Exception {
    String record =
        """
        page planted
        sh cp "$EXAMPLES"/patients/* .
        run tributary simulate --job job.yaml --data north.csv --sites 2 --rounds 1 --out run
            exit: 0
            files: gone.csv rounds.csv
            columns rounds.csv: attempt,round,dropped-column
            keys rounds.jsonl/sites[]: excused site vanished
        run tributary client data --config north.yaml --job job.yaml --output json
            keys stdout: renamed rows unexplained
        run tributary predict --model run --data new.csv
            exit: 3
        parse tributary serve --removed-flag # Planted.
            exit: 0
        sh echo 'import tributary; tributary.simulate' | run_python
            exit: 0
        sh echo 'import tributary; tributary.removed' | run_python
            exit: 0
        sh echo 'TrainedModel.open(Path.of("run"));' | run_java
            exit: 0
        sh echo 'TrainedModel.removed();' | run_java
            exit: 0
        """;
    String breaks =
        """
        Read the new key.
            *: keys rounds.jsonl/sites[]: lost excused
            *: lost repaired
        Only an earlier release says this.
            *: lost unexplained
        """;
    String changelog =
        """
        # Changelog
        ## Next
        Read the new key.
        ## Last
        Only an earlier release says this.
        """;

    String said =
        check(
            Files.writeString(directory.resolve(newest() + ".commands"), record),
            Files.writeString(directory.resolve("breaks"), breaks),
            Files.writeString(directory.resolve("CHANGELOG.md"), changelog),
            1);

    assertThat(said)
        .contains(
            "files: lost gone.csv\n",
            "columns rounds.csv: lost dropped-column\n",
            "but they were 'attempt,round,dropped-column'",
            "keys rounds.jsonl/sites[]: lost vanished\n",
            "keys stdout: lost renamed\n",
            "exit code 0, but it was 3",
            "--removed-flag # Planted.: exit code 2",
            "tributary.removed' | run_python: exit code 1",
            "TrainedModel.removed();' | run_java: exit code 1",
            "listed, but nothing breaks so: *: lost repaired\n",
            "lacks the upgrade step 'Only an earlier release says this.'",
            "README: no step runs this, or says why it is only parsed: tributary demo\n",
            "hospitals: no step runs this, or says why it is only parsed: tributary certs init\n",
            "paper: no step runs \"$BLOCKS\"/paper-2.py\n",
            "from-dl4j: no step runs \"$BLOCKS\"/from-dl4j-4.java\n",
            "python: no step runs \"$EXAMPLES\"/python/digits.ipynb\n")
        .doesNotContain("excused", "Read the new key.", "tributary.simulate'", "TrainedModel.open");
  }

  private static String newest() throws IOException {
    List<Release> all = Release.all();
    return all.get(all.size() - 1).commit();
  }

  private String check(Path record, Path breaks, Path changelog, int exitCode) throws Exception {
    String python = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
    assumeTrue(
        python != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with the guides' libraries");
    assumeTrue(
        new ProcessBuilder("git", "cat-file", "-e", newest()).start().waitFor() == 0,
        "this checkout has no history");
    Path said = directory.resolve("said");
    Process process =
        new ProcessBuilder(
                python,
                "-B",
                GUIDES.resolve("guard.py").toString(),
                "check",
                System.getProperty("tributary.dist"),
                record.toString(),
                breaks.toString(),
                changelog.toString())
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
