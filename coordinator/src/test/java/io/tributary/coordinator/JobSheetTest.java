package io.tributary.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.MemoryLedger;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Which loss the head of the live page shows for a job with {@code keep: best}. */
class JobSheetTest {
  private static final JobSpec JOB =
      JobSpec.fromYaml(
          "{name: t, rounds: 300, keep: best, round: {cohort: 2}, local: {learning-rate: 1, steps:"
              + " 1}, model: {preset: gpt-tiny}}");

  private static RoundRecord round(int round, double loss) {
    RoundRecord.HeldOut heldOut = new RoundRecord.HeldOut(loss, 0, 0, "", List.of());
    return new RoundRecord(
        "t",
        round,
        1,
        "committed",
        "",
        "",
        List.of(),
        List.of(),
        "",
        "model " + round,
        heldOut,
        0,
        0,
        0,
        0,
        null);
  }

  /** The history has only the last two rounds. */
  private static String head(String state, String model) {
    Ledger ledger = new MemoryLedger();
    ByteString key = ByteString.copyFrom(new byte[32]);
    assertThat(
            ledger.addJob(
                new JobRow("t.0badcafe", "t", JOB, JobState.QUEUED, "", key, Instant.EPOCH)))
        .isTrue();
    JobView view = new JobView("t", "t.0badcafe", state, null, 300, 300, model, null, "");
    List<RoundRecord> history = List.of(round(299, 1.25), round(300, 1.5));
    JobStatus status =
        new JobStatus(
            "t", state, null, 300, 300, null, null, null, model, List.of(), history, 0, 0, 0, null);
    return new JobSheet(ledger, "t", null)
        .live(view, status, List.of(view), new TreeMap<>())
        .sections()
        .get(0)
        .markdown();
  }

  @Test
  void aJobThatRunsShowsItsNewestRoundAndACompletedOneItsBest() {
    assertThat(head("running", "model 300")).contains("held-out loss of round 300: 1.5");
    assertThat(head("completed", "model 299")).contains("held-out loss of round 299: 1.25");
  }

  @Test
  void noOtherRoundStandsInForABestOneThatIsOlderThanTheHistory() {
    assertThat(head("completed", "model 7")).doesNotContain("held-out loss");
  }
}
