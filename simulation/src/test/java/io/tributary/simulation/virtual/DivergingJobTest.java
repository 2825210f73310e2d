package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.config.Kinds;
import io.tributary.common.history.Verdict;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.CrashMoment;
import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.LogReplay;
import io.tributary.coordinator.store.SpoolEncryption;
import io.tributary.coordinator.views.JobHistories;
import io.tributary.coordinator.views.JobViews;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Gradient descent on a parabola between real cores. It converges below a rate of 2. */
class DivergingJobTest extends VirtualFederation {
  private static final String MOMENTUM = "server: {optimizer: momentum, momentum: 0.3}";
  private static final String MASKED = "privacy: {masked: true, members: [a, b, c]}";
  private static final double GOOD_RATE = 0.3;
  private static final double WILD_RATE = 10 * GOOD_RATE;

  /** What site a was given in a round. */
  private record Seen(int round, double rate, float weight, float correction) {}

  private final List<Seen> seen = new ArrayList<>();

  private static JobSpec job(double rate, int rounds, String more) {
    return JobSpec.fromYaml(
        """
        name: job
        rounds: %d
        model: {width: 8, layers: 1, heads: 1, feed-forward-width: 8, context-length: 8}
        local: {optimizer: sgd, learning-rate: %s, final-learning-rate: %2$s, batch-size: 32, steps: 1}
        round: {cohort: 4, quorum: 3, rejoin-grace-millis: 5000}
        %3$s
        """
            .formatted(rounds, rate, more));
  }

  @Override
  LocalTrainer trainer(String site) {
    double target = 0.5 + SITES.indexOf(site) / 64.0;
    return new LocalTrainer() {
      @Override
      public LocalPlan plan(JobSpec job) {
        return new LocalPlan(100, 1, 100);
      }

      @Override
      public LocalUpdate train(TrainingTask task, TaskControl control) {
        float[] weights = task.weights();
        float[] correction =
            Objects.requireNonNullElse(task.correction(), new float[weights.length]);
        if (site.equals("a")) {
          seen.add(new Seen(task.round(), task.learningRate(), weights[0], correction[0]));
        }
        float[] delta = new float[weights.length];
        for (int i = 0; i < delta.length; i++) {
          delta[i] = (float) (task.learningRate() * (target - weights[i] - correction[i]));
        }
        return new LocalUpdate(delta, 100, Map.of("training-loss", loss(weights)));
      }

      @Override
      public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
        return new LocalEvaluation(100 * loss(task.weights()), 100);
      }

      private double loss(float[] weights) {
        double sum = 0;
        for (float weight : weights) {
          sum += 4 * (weight - target) * (weight - target);
        }
        return sum / weights.length;
      }
    };
  }

  private List<RoundRecord> records() {
    return JobViews.records(ledger, row());
  }

  private List<Integer> roundsTakenBack() {
    return records().stream()
        .filter(each -> each.takenBack() != null)
        .map(RoundRecord::round)
        .toList();
  }

  private JobViews views() {
    return new JobViews(ledger, directory, JobRow::shownState);
  }

  private JobSummary summary() {
    var ended = core.jobs().ended("job");
    assertThat(time.runUntil(ended::isDone)).isTrue();
    return ended.join();
  }

  private Seen seenIn(int round) {
    return seen.stream().filter(each -> each.round() == round).findFirst().orElseThrow();
  }

  private void assertVerdictEverywhere(Verdict verdict, String digest) {
    JobSummary summary = summary();
    var history = new JobHistories(ledger, directory).current(row()).orElseThrow();
    RunResult result = RunResult.of(row().spec(), views().of(row()), records());
    assertThat(result.conclusion().orElseThrow().verdict()).isEqualTo(verdict);
    assertThat(summary.isCompleted()).isEqualTo(verdict != Verdict.WORSE);
    assertThat(history.history().lastJob().map(job -> job.evaluation().verdict()))
        .isIn(Optional.of(verdict), Optional.empty());
    assertThat(
            List.of(
                summary.modelDigest(),
                views().summary(row()).modelDigest(),
                history.weights(),
                result.kept().orElseThrow().record().modelDigest()))
        .containsOnly(digest);
    assertThat(CoordinatorHome.job(directory, "job").modelDirectory().describes(digest)).isTrue();
  }

  private void assertRecovered() {
    RoundRecord last = records().getLast();
    assertThat(last.heldOut().loss()).isLessThan(records().getFirst().heldOut().loss() / 20);
    assertVerdictEverywhere(Verdict.BETTER, last.modelDigest());
    assertThat(
            LogReplay.replay(
                CoordinatorHome.job(directory, "job"),
                ledger,
                row(),
                SpoolEncryption.NONE,
                directory.resolve("scratch")))
        .allMatch(round -> round.outcome() == LogReplay.Round.Outcome.REPRODUCED);
  }

  @Test
  void aHealthyJobIsLeftAlone() {
    assertThat(play(job(GOOD_RATE, 6, MOMENTUM), 4)).isEqualTo("COMPLETED ");

    assertThat(roundsTakenBack()).isEmpty();
    assertThat(seen).allMatch(each -> each.rate() == GOOD_RATE);
    assertRecovered();
  }

  @Test
  void itGoesBackWithoutMomentumAndAtAQuarterOfTheRate() {
    assertThat(play(job(WILD_RATE, 6, MOMENTUM), 4)).isEqualTo("COMPLETED ");

    assertThat(roundsTakenBack()).containsExactly(2);
    assertThat(records().get(2).modelDigest()).isEqualTo(records().getFirst().modelDigest());
    float start = seenIn(1).weight();
    assertThat(seenIn(3)).isEqualTo(new Seen(3, WILD_RATE / 4, start, 0));
    assertThat(seenIn(4).weight() - start)
        .isCloseTo((seenIn(2).weight() - start) / 4, within(1e-5f));
    assertThat(views().notes(row(), List::of))
        .extracting(JobNote::text)
        .anyMatch(text -> text.contains("round 2 went back to the model of round 0"));
    assertRecovered();
  }

  @Test
  void sitesForgetTheirControlVariates() {
    play(job(WILD_RATE, 6, "algorithm: {name: scaffold, sites: 4}"), 4);

    assertThat(roundsTakenBack()).containsExactly(2);
    assertThat(seenIn(2).correction()).isNotZero();
    assertThat(seenIn(3).correction()).isZero();
    assertRecovered();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "evaluate: {every: 8}\nupdate: {max-abs: 64}",
        "update: {encoding: int8}",
        "keep: best\nstop-after: 2"
      })
  void itRecoversWithOtherKeys(String keys) {
    assertThat(play(job(WILD_RATE, 8, keys), 4)).startsWith("COMPLETED");

    assertThat(roundsTakenBack()).hasSize(1);
    assertThat(summary().heldOutLossFinal()).isLessThan(0.05);
  }

  /** The site is lost just where two totals of one model would differ by its update. */
  @ParameterizedTest
  @ValueSource(strings = {"", MASKED})
  void itRecoversWithoutASiteAndMasksNeverAddUpdatesOfOneModelTwice(String privacy) {
    submit(job(WILD_RATE, 6, MOMENTUM + "\n" + privacy), 4);
    assertThat(time.runUntil(() -> !roundsTakenBack().isEmpty())).isTrue();
    clients.remove("d").stop();

    assertThat(play()).isEqualTo("COMPLETED ");

    assertThat(records().get(3).sites().stream().filter(site -> site.state().equals("folded")))
        .hasSize(3);
    assertThat(records().stream().skip(1).map(RoundRecord::baseDigest).distinct())
        .hasSize(privacy.isEmpty() ? 5 : 6);
    assertThat(summary().heldOutLossInitial())
        .isCloseTo(
            records().getFirst().heldOut().sites().stream()
                .limit(3)
                .mapToDouble(RoundRecord.SiteLoss::loss)
                .average()
                .orElseThrow(),
            within(1e-9));
    assertRecovered();
  }

  @ParameterizedTest
  @CsvSource({
    "coordinator, ATTEMPT_CLOSED, 2, false",
    "coordinator, MODEL_SEALED, 2, true",
    "coordinator, ROUND_PUBLISHED, 2, false",
    "coordinator, ROUND_PUBLISHED, 2, true",
    "coordinator, ROUND_RECORDED, 3, false",
    "coordinator, UPLOAD_COMMITTED, 10, true",
    "a, UPDATE_TRAINED, 3, false"
  })
  void aKillInTheMiddleChangesNothing(String victim, CrashMoment at, int time, boolean masked) {
    JobSpec job = job(WILD_RATE, 4, MOMENTUM + "\n" + (masked ? MASKED : ""));
    AtomicInteger passed = new AtomicInteger();
    kills = (who, moment) -> who.equals(victim) && moment == at && passed.incrementAndGet() == time;
    assertThat(play(job, 4)).isEqualTo("COMPLETED ");
    assertThat(passed).hasValueGreaterThan(time);
    assertThat(roundsTakenBack()).containsExactly(2);
    String digest = records().getLast().modelDigest();

    play(Kinds.with(job, "name", "calm"), 4);

    assertThat(records().getLast().modelDigest()).isEqualTo(digest);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aJobThatMadeNothingBetterFailsAndKeepsItsInitialModel(int rounds) {
    assertThat(play(job(WILD_RATE, rounds, ""), 4)).startsWith("FAILED " + Verdict.WORSE.text());

    assertVerdictEverywhere(Verdict.WORSE, records().getFirst().modelDigest());
  }

  /** The rate rises, so round 1 helps and round 2 ruins the model. */
  @Test
  void theBestModelReplacesARuinedLastOne() {
    String rising =
        "server: {learning-rate: 1, final-learning-rate: 100, learning-rate-schedule: linear}";

    assertThat(play(job(0.2, 2, rising), 4))
        .startsWith("COMPLETED the last model was clearly worse, so it kept that of round 1");

    assertVerdictEverywhere(Verdict.BETTER, records().get(1).modelDigest());
  }
}
