package io.tributary.coordinator.page;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.measures.Measure;
import io.tributary.common.page.LargeChart;
import io.tributary.common.page.Sheet;
import io.tributary.common.store.Json;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.MemoryLedger;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.RunResult;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What the live page shows of a history that has only the newest rounds. */
class LiveSheetTest {
  static final JobSpec JOB =
      JobSpec.fromYaml(
          "{name: t, rounds: 300, keep: best, round: {cohort: 2}, local: {learning-rate: 1, steps:"
              + " 1}, model: {preset: gpt-tiny}}");

  static RoundRecord round(int round, double loss) {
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
        null,
        null,
        null,
        null,
        null,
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
    JobView view =
        new JobView(
            "t",
            "t.0badcafe",
            state,
            null,
            300,
            300,
            model,
            null,
            "",
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null);
    JobStatus status =
        new JobStatus(
            "t", state, null, 300, 300, null, null, null, model, List.of(), history, 0, 0, 0, null,
            null, null);
    return sheet.live(view, status, List.of(view), new TreeMap<>()).sections();
  }

  private static Stream<Sheet.Series> lines(Sheet.Section section) {
    if (section instanceof LargeChart large) {
      return large.lines().stream();
    }
    return section instanceof Sheet.Chart chart ? chart.lines().stream() : Stream.empty();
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
                  .flatMap(LiveSheetTest::lines)
                  .map(line -> line.points().stream().map(Sheet.Point::round).toList()))
          .containsExactlyElementsOf(Collections.nCopies(rounds.size() < 3 ? 0 : 5, rounds));
    }
  }

  @Test
  void aLongCurveLagsByLessThanFourSecondsAndOnlyWhileTheJobRuns() {
    LiveSheet sheet = sheet();
    BiFunction<String, Integer, Integer> plotted =
        (state, newest) ->
            live(
                    sheet,
                    state,
                    null,
                    IntStream.rangeClosed(1, newest)
                        .mapToObj(round -> Kinds.with(round(round, 1), "seconds", 1.0))
                        .toList())
                .stream()
                .flatMap(LiveSheetTest::lines)
                .findFirst()
                .orElseThrow()
                .points()
                .size();

    assertThat(IntStream.rangeClosed(99, 105).map(round -> plotted.apply("running", round)))
        .containsExactly(99, 100, 100, 100, 100, 104, 104);
    assertThat(plotted.apply("paused", 105)).isEqualTo(105);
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

  private static Sheet withoutSouth(String state, String reason, Boolean waits) {
    return withoutSouth(state, reason, waits, null);
  }

  private static Sheet withoutSouth(String state, String reason, Boolean waits, JobView.Wait kind) {
    JobView view =
        new JobView(
            "t",
            "t.0badcafe",
            state,
            reason,
            3,
            300,
            null,
            null,
            "",
            null,
            "ada",
            List.of("north"),
            Map.of("south", "away"),
            waits,
            null,
            null,
            null,
            kind,
            kind == null ? null : List.of("south"));
    JobStatus status =
        new JobStatus(
            "t",
            state,
            "waits for the steward of west",
            3,
            300,
            null,
            null,
            null,
            null,
            List.of(),
            List.of(),
            0,
            0,
            0,
            null,
            null,
            null);
    return sheet().live(view, status, List.of(view), new TreeMap<>());
  }

  @Test
  void aJobThatLacksSitesNamesThemAtTheTopWithOneCause() {
    Sheet sheet = withoutSouth("running", "waits for 1 more site", true);
    assertThat(sheet.sections().get(0).markdown()).contains("Round 3 of 300, waiting");
    assertThat(sheet.sections().get(1).markdown()).contains("south: away");
    assertThat(sheet.markdown()).containsOnlyOnce("1 more site").doesNotContain("west");
  }

  @Test
  void onlyAJobWithItsQuorumMayGoOnWithoutTheOthers() {
    String reason = "waits for south: away";
    Sheet optional = withoutSouth("running", reason, true, JobView.Wait.OPTIONAL);
    Sheet needed = withoutSouth("running", reason, true, JobView.Wait.NEEDED);
    assertThat(optional.html()).contains("data-verb='go-on'").doesNotContain("goes on by itself");
    assertThat(needed.html()).doesNotContain("data-verb='go-on'").contains("goes on by itself");
    assertThat(needed.sections().get(1).markdown())
        .contains("The job waits for south: away.")
        .containsOnlyOnce("south");
    assertThat(withoutSouth("running", "asks its sites", true).markdown())
        .contains("\nasks its sites\n");
  }

  @Test
  void theKindOfAWaitIsNotInTheJson() throws Exception {
    JobView view = Kinds.create(JobView.class, Map.of("round", 1, "rounds", 2));
    String json = Json.of(Kinds.with(view, "wait-kind", JobView.Wait.OPTIONAL));
    assertThat(json).isEqualTo("{\"round\":1,\"rounds\":2}");
    assertThat(Json.MAPPER.readValue(json, JobView.class)).isEqualTo(view);
  }

  @Test
  void onlyAJobThatFailedForLackOfSitesCanBeResumed() {
    assertThat(withoutSouth("failed", "south is away", true).html()).contains("data-verb='resume'");
    assertThat(withoutSouth("failed", "it diverged", null).html())
        .doesNotContain("data-verb='resume'");
  }

  @Test
  void aFinishedJobSaysWhichSitesTookNoPartInTheFieldsWords() {
    Sheet sheet = withoutSouth("completed", null, null);
    assertThat(sheet.markdown())
        .contains("## Sites that took no part\n\nsouth: away")
        .doesNotContain("last word", "trouble", "masks", "held-out ", "folded");
    assertThat(sheet.sections())
        .filteredOn(section -> section.title().equals("Rounds"))
        .map(table -> ((Sheet.Table) table).csv())
        .singleElement()
        .asString()
        .as("scripts read this column")
        .contains("\"held-out loss\"");
  }

  @Test
  void theCurveBeginsWithTheSolvedHeadAndNamesTheLossBeforeIt() {
    LargeChart loss =
        new JobCharts(
                RunResult.of(
                    JOB,
                    List.of(
                        Kinds.with(round(0, 4.5), "outcome", "initial"),
                        Kinds.with(round(0, 2), "outcome", "solved"),
                        round(1, 1))))
            .bySite(Measure.LOSS);
    assertThat(loss.lines().get(0).points()).map(Sheet.Point::value).containsExactly(2.0, 1.0);
    assertThat(loss.caption()).contains("the loss was 4.5");
  }
}
