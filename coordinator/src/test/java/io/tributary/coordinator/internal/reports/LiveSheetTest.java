package io.tributary.coordinator.internal.reports;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.Sheet;
import io.tributary.coordinator.JobView;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.MemoryLedger;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What the live page shows of a history that has only the newest rounds. */
class LiveSheetTest {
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

  private static LiveSheet sheet() {
    Ledger ledger = new MemoryLedger();
    ByteString key = ByteString.copyFrom(new byte[32]);
    assertThat(
            ledger.addJob(
                new JobRow("t.0badcafe", "t", JOB, JobState.QUEUED, "", key, Instant.EPOCH)))
        .isTrue();
    return new LiveSheet(ledger, "t", null);
  }

  private static List<Sheet.Section> live(
      LiveSheet sheet, String state, String model, List<RoundRecord> history) {
    JobView view = new JobView("t", "t.0badcafe", state, null, 300, 300, model, null, "");
    JobStatus status =
        new JobStatus(
            "t", state, null, 300, 300, null, null, null, model, List.of(), history, 0, 0, 0, null);
    return sheet.live(view, status, List.of(view), new TreeMap<>()).sections();
  }

  /** The history has only the last two rounds. */
  private static String head(String state, String model) {
    return live(sheet(), state, model, List.of(round(299, 1.25), round(300, 1.5)))
        .get(0)
        .markdown();
  }

  @Test
  void chartsHaveEachRoundOfTheHistoryOnceHoweverItHasMoved() {
    LiveSheet sheet = sheet();
    for (int[] window : new int[][] {{0, 0}, {0, 1}, {0, 4}, {1, 5}, {4, 8}, {20, 24}, {20, 22}}) {
      List<Integer> rounds = IntStream.range(window[0], window[1]).boxed().toList();
      List<RoundRecord> history = rounds.stream().map(round -> round(round, round)).toList();
      assertThat(
              live(sheet, "running", null, history).stream()
                  .filter(Sheet.Chart.class::isInstance)
                  .flatMap(chart -> ((Sheet.Chart) chart).lines().stream())
                  .map(line -> line.points().stream().map(Sheet.Point::round).toList()))
          .hasSize(5)
          .containsOnly(rounds);
    }
  }

  @Test
  void aJobThatRunsShowsItsNewestRoundAndACompletedOneItsBest() {
    assertThat(head("running", "model 300")).contains("validation loss of round 300: 1.5");
    assertThat(head("completed", "model 299")).contains("validation loss of round 299: 1.25");
  }

  @Test
  void noOtherRoundStandsInForABestOneThatIsOlderThanTheHistory() {
    assertThat(head("completed", "model 7")).doesNotContain("validation loss");
  }
}
