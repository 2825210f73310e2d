package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.store.Sha256;
import io.tributary.coordinator.job.JobSummary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Under DP-SGD each record is held out by its own draw, so a small site may hold out none. */
@Timeout(180)
@Tag("slow")
class SmallPrivateSitesTest extends ExampleFederation {
  private static final String SIMULATE = "simulate --job ~job.yaml --data ~north.csv --out ~run";

  private void makePrivate() throws IOException {
    change("job.yaml", "  held-out-share: 0.2", "");
    change(
        "job.yaml",
        "rounds: 15",
        "rounds: 2\nprivacy: {protect: record, epsilon: 3, delta: 1.0e-5}");
  }

  private void keepRowsAtNorth(int count) throws IOException {
    Path table = directory.resolve("north.csv");
    Files.write(table, Files.readAllLines(table).subList(0, count + 1));
  }

  @Test
  void aSiteWithoutValidationRecordsTrainsAndIsChargedForThatAlone() throws Exception {
    federate("patients");
    makePrivate();
    keepRowsAtNorth(5);
    start("north");
    open.pop().close();
    byte[] secret = new byte[32];
    secret[0] = 1; // this secret holds out none of the rows
    Files.write(directory.resolve("north-home/privacy/split"), secret);
    change("north-home/privacy/head", "\\w+\n", Sha256.hex(secret) + "\n");
    assertThat(run(0, "client explain --config ~north.yaml --job ~job.yaml"))
        .contains("trains and reports no loss", "With another split", "of 0 validation records")
        .doesNotContain("Infinity");

    start("north", "south");
    JobSummary summary = train();

    assertThat(summary.heldOutLossFinal()).isNotNull();
    List<String> charges = Files.readAllLines(directory.resolve("north-home/privacy/spend"));
    assertThat(charges).hasSize(2).allMatch(line -> line.contains("\"kind\":\"train\""));
  }

  @Test
  void allOfManySmallSitesTrainAndTheReportNamesThoseThatDidNotValidate() throws IOException {
    copy("patients");
    makePrivate();
    change("job.yaml", "cohort: 2", "cohort: 20");

    assertThat(run(0, SIMULATE + " --sites 20")).containsPattern("2 +committed +20/20");
    assertThat(directory.resolve("run/report.md"))
        .content()
        .contains("but not site-02, site-03, site-06", "drew no validation record");
  }

  @Test
  void aMaskedJobInWhichNoSiteValidatesCompletesAndSaysWhyItHasNoLoss() throws IOException {
    copy("patients");
    makePrivate();
    keepRowsAtNorth(20);
    change("job.yaml", "data:", "data:\n  held-out-share: 0.01");
    change("job.yaml", "protect:", "masked: true, protect:");
    change("job.yaml", "cohort: 2", "cohort: 3");

    assertThat(run(0, SIMULATE + " --sites 3 --masks"))
        .contains("completed after 2 rounds", "no loss", "raise data.held-out-share")
        .doesNotContain("validation loss (lower is better)");
  }
}
