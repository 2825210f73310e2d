package io.tributary.coordinator.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.page.LargeChart;
import io.tributary.common.page.Sheet;
import io.tributary.common.scores.ClassCounts;
import io.tributary.common.store.Json;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.MemoryLedger;
import io.tributary.coordinator.results.JobView;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class JobOverviewTest {
  private final Ledger stored = new MemoryLedger();
  private int reads;
  private final Ledger counted =
      (Ledger)
          Proxy.newProxyInstance(
              Ledger.class.getClassLoader(),
              new Class<?>[] {Ledger.class},
              (proxy, method, arguments) -> {
                reads++;
                return method.invoke(stored, arguments);
              });
  private final JobOverview overview = started();
  private final List<JobView> all = new ArrayList<>();

  private JobOverview started() {
    return new JobOverview(
        counted,
        view -> {
          throw new AssertionError("no job runs");
        });
  }

  /** Adds a completed job that keeps the model of round 1. */
  private void add(String name, double... losses) {
    String run = name + ".0badcafe";
    JobSpec job = Kinds.with(Kinds.with(LiveSheetTest.JOB, "name", name), "rounds", losses.length);
    assertThat(
            stored.addJob(
                new JobRow(
                    run,
                    name,
                    job,
                    JobState.QUEUED,
                    "",
                    ByteString.copyFrom(new byte[32]),
                    Instant.EPOCH)))
        .isTrue();
    for (int round = 1; round <= losses.length; round++) {
      stored.addRecord(run, round, 1, Json.of(LiveSheetTest.round(round, losses[round - 1])));
    }
    all.add(
        new JobView(
            name,
            run,
            "completed",
            null,
            losses.length,
            losses.length,
            "model 1",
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
            null));
  }

  @Test
  void hundredsOfJobsAreReadAndSentOnce() {
    IntStream.range(0, 300).forEach(i -> add("job-" + i, 1));
    JobOverview.Changes changes = overview.since(0, all);
    List<JobOverview.Row> rows = new ArrayList<>(changes.rows());
    assertThat(rows)
        .extracting(JobOverview.Row::job)
        .hasSize(JobOverview.MAX_READS)
        .contains("job-299");
    while (changes.more()) {
      changes = overview.since(changes.version(), all);
      rows.addAll(changes.rows());
    }
    assertThat(rows).hasSize(300).doesNotHaveDuplicates();

    reads = 0;
    assertThat(Json.of(overview.since(changes.version(), all))).hasSizeLessThan(100);
    assertThat(overview.since(0, all).rows()).as("another tab").hasSize(300);
    assertThat(reads).isZero();
  }

  @Test
  void aPageLearnsOfChangesDeletionsAndRestarts() {
    List.of("a", "b", "c").forEach(name -> add(name, 1));
    long version = overview.since(0, all).version();
    all.remove(0);
    all.set(0, Kinds.with(all.get(0), "state", "failed"));
    JobOverview.Changes changes = overview.since(version, all);
    assertThat(changes.jobs()).containsExactly("c", "b");
    assertThat(changes.rows()).extracting(JobOverview.Row::state).containsExactly("failed");
    assertThat(started().since(changes.version(), all).rows()).hasSize(2);
  }

  @Test
  void theScoreIsThatOfTheKeptModel() {
    add("a", 0.25, 0.75);
    assertThat(overview.since(0, all).rows().get(0).score().loss()).isEqualTo(0.25);
  }

  @Test
  void withARareClassTheScoreIsTheAucAndNotTheAccuracy() {
    AnswerSums.Counter counter = new AnswerSums.Counter(2);
    for (int row = 0; row < 200; row++) {
      double risk = row < 15 ? 0.25 : 0.125;
      counter.add(row < 20 ? 1 : 0, new double[] {1 - risk, risk});
    }
    Scores scores =
        Json.MAPPER.convertValue(
            new ClassCounts(counter.sums().counts(), counter.sums().ranks())
                .scores(List.of("well", "ill"), 200),
            Scores.class);
    RoundRecord record =
        Kinds.with(
            LiveSheetTest.round(1, 1),
            "held-out",
            new RoundRecord.HeldOut(1.0, 200, 200, "", List.of(), scores, null, null, null, null));

    add("a", 1);
    assertThat(JobScore.ofNewest(LiveSheetTest.JOB, all.getFirst(), List.of(record)))
        .contains(new JobScore("AUC", 0.875, 1.0, false, null, 1, List.of()));
  }

  @Test
  void aScoreNamesItsRoundAndTheSitesThatItLacks() {
    add("a", 1);
    RoundRecord.SiteLoss north =
        new RoundRecord.SiteLoss("north", "reported", null, 0.5, 100L, null, null);
    RoundRecord record =
        Kinds.with(
            LiveSheetTest.round(23, 0.5),
            "held-out",
            new RoundRecord.HeldOut(0.5, 100, 100, "", List.of(north)));
    JobView job = Kinds.with(all.getFirst(), "sites", List.of("north", "valley"));
    JobScore score = JobScore.ofNewest(LiveSheetTest.JOB, job, List.of(record)).orElseThrow();
    assertThat(score.round()).isEqualTo(23);
    assertThat(score.without()).containsExactly("valley");
  }

  @Test
  void aComparisonHasEachJobsCurveAndOnlyTheSettingsThatDiffer() {
    add("a", 3, 2);
    add("b", 5, 4, 1);
    ComparedJobs compared = new ComparedJobs(counted);
    List<Sheet.Section> sections = compared.of(List.of("b", "a"), all);
    assertThat(((LargeChart) sections.get(0)).lines())
        .map(line -> line.name() + line.points().stream().map(Sheet.Point::value).toList())
        .containsExactly("b[5.0, 4.0, 1.0]", "a[3.0, 2.0]");
    assertThat(((Sheet.Table) sections.get(1)).rows())
        .as("the kept models, which are not the last ones")
        .containsExactly(
            Sheet.row("b", 1, null, 5.0, null, ""), Sheet.row("a", 1, null, 3.0, null, ""));
    assertThat(((Sheet.Table) sections.get(2)).rows())
        .containsExactly(Sheet.row("rounds", "3", "2"));
    assertThatThrownBy(() -> compared.of(List.of("c"), all)).hasMessageContaining("no job c");
  }
}
