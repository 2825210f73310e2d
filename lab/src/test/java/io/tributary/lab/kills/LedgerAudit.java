package io.tributary.lab.kills;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.lab.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** What must be true of a coordinator's home and the sites' after any number of kills. */
final class LedgerAudit {
  private static final int MOST_ENTRIES = 10_000;

  private LedgerAudit() {}

  /** Counts every update once, and no more than once. */
  static void everyUpdateIsFoldedOnce(KillCampaign campaign, int rounds) throws IOException {
    Path home = campaign.home().coordinatorHome();
    try (Ledger ledger = SqliteLedger.readOnly(home.resolve("ledger.db"))) {
      assertThat(ledger.jobs()).hasSize(1);
      JobRow run = ledger.jobs().get(0);
      assertThat(run.state()).isEqualTo(JobState.COMPLETED);
      assertThat(ledger.models(run.runId())).hasSize(rounds + 1);
      assertThat(ledger.log(run.runId(), 0, MOST_ENTRIES)).hasSize(rounds + 1);
      for (int round = 1; round <= rounds; round++) {
        List<UploadRow> uploads = ledger.uploads(run.runId(), round);
        assertThat(uploads)
            .as("uploads of round %d", round)
            .allMatch(upload -> upload.state() == UploadRow.State.FOLDED)
            .extracting(upload -> upload.site().value())
            .containsExactlyInAnyOrderElementsOf(KillCampaign.SITES);
      }
    }
    everyRoundIsRecordedOnce(home.resolve("runs/campaign/rounds.jsonl"), rounds);
    assertThat(home.resolve("runs/campaign/spool"))
        .satisfiesAnyOf(
            spool -> assertThat(spool).doesNotExist(),
            spool -> assertThat(spool).isEmptyDirectory());
  }

  private static void everyRoundIsRecordedOnce(Path records, int rounds) throws IOException {
    List<Integer> committed = new ArrayList<>();
    for (String line : Files.readAllLines(records)) {
      JsonNode record = new ObjectMapper().readTree(line);
      if (record.path("outcome").asText().equals("committed")) {
        committed.add(record.path("round").asInt());
      }
    }
    List<Integer> expected = new ArrayList<>();
    for (int round = 1; round <= rounds; round++) {
      expected.add(round);
    }
    assertThat(committed).as("rounds in %s", records).isEqualTo(expected);
  }

  /** Has the commands check the log and every site's receipts. */
  static void commandsAgree(KillCampaign campaign) {
    TestPrograms.succeeds("log", "verify", "--config=" + campaign.home().coordinatorConfig());
    for (String site : KillCampaign.SITES) {
      TestPrograms.succeeds(
          "client", "receipts", "verify", "--config=" + campaign.home().siteConfig(site));
    }
  }

  static List<JsonNode> spent(KillCampaign campaign, String site) throws IOException {
    return new ObjectMapper()
        .readerFor(JsonNode.class)
        .<JsonNode>readValues(
            Files.readAllBytes(campaign.directoryOf(site).resolve("home/privacy/spend")))
        .readAll();
  }

  /**
   * Holds the spend files against all that the coordinator has got; returns how many lines they
   * have.
   */
  static int everyReleaseIsChargedOnce(KillCampaign campaign) throws IOException {
    Map<String, JsonNode> lines = new HashMap<>();
    for (String site : KillCampaign.SITES) {
      for (JsonNode line : spent(campaign, site)) {
        assertThat(lines.put(site + line.path("kind").asText() + line.path("round"), line))
            .as("twice: %s", line)
            .isNull();
      }
    }
    int count = lines.size();
    try (Ledger ledger =
        SqliteLedger.readOnly(campaign.home().coordinatorHome().resolve("ledger.db"))) {
      String run = ledger.jobs().get(0).runId();
      for (String json : ledger.records(run)) {
        RoundRecord record = new ObjectMapper().readValue(json, RoundRecord.class);
        assertThat(record.outcome()).as(record.reason()).isNotEqualTo("aborted");
        for (UploadRow upload : ledger.uploads(run, record.round())) {
          assertThat(lines.remove(upload.site() + "train" + record.round()).path("update").asText())
              .isEqualTo(upload.digest());
        }
        for (RoundRecord.SiteLoss report : record.heldOut().sites()) {
          if (report.loss() != null) {
            assertThat(report.loss())
                .isEqualTo(
                    Math.max(
                            0,
                            lines
                                .get(report.site() + "judge" + record.round())
                                .path("sum")
                                .asLong())
                        / 1024.0
                        / report.exampleCount());
          }
        }
      }
    }
    assertThat(lines.keySet()).isNotEmpty().allMatch(key -> key.contains("judge"));
    return count;
  }
}
