package io.tributary.coordinator.results;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Statistics;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.Scored;
import io.tributary.common.program.SummedScores;
import io.tributary.common.scores.Interval;
import io.tributary.common.scores.RightAnswers;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.RoundRecord.HeldOut;
import io.tributary.coordinator.job.RoundRecord.Privacy;
import io.tributary.coordinator.job.RoundRecord.Site;
import io.tributary.coordinator.job.RoundRecord.SiteLoss;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RunResultTest {
  private static final JobSpec PLAIN = job("keep: best, local: {learning-rate: 1, steps: 1}");
  private static final JobSpec PRIVATE =
      job(
          "local: {learning-rate: 1, steps: 1}, privacy: {protect: record, epsilon: 1, delta: 1.0e-5}");
  private static final JobSpec STATISTICS =
      JobSpec.fromYaml(
          "{name: t, objective: statistics, data: {columns: [age]}, round: {cohort: 2}}");

  private static final SiteLoss AWAY =
      new SiteLoss("west", "dropped", "it left", null, null, null, null);

  private static JobSpec job(String keys) {
    return JobSpec.fromYaml(
        "{name: t, rounds: 3, round: {cohort: 2}, model: {preset: gpt-tiny}, %s}".formatted(keys));
  }

  private static SiteLoss report(String site, double loss, long examples) {
    return new SiteLoss(site, "reported", null, loss, examples, null, null);
  }

  private static RoundRecord unevaluated(int round, Site... sites) {
    return new RoundRecord(
        "t",
        round,
        1,
        round == 0 ? "initial" : "committed",
        "",
        "",
        List.of(),
        List.of(sites),
        "",
        "model " + round,
        null,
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

  private static RoundRecord evaluated(int round, SiteLoss... sites) {
    double total = 0;
    long examples = 0;
    for (SiteLoss site : sites) {
      if (site.loss() != null) {
        total += site.loss() * site.exampleCount();
        examples += site.exampleCount();
      }
    }
    return Kinds.with(
        unevaluated(round),
        "held-out",
        new HeldOut(total / examples, total, examples, "", List.of(sites)));
  }

  private static RoundRecord evaluated(int round, double loss) {
    return evaluated(round, report("north", loss, 1_000_000));
  }

  private static RoundRecord with(RoundRecord record, String key, Object value) {
    return Kinds.with(record, "held-out", Kinds.with(record.heldOut(), key, value));
  }

  private static JobView view(String state, String model) {
    return Kinds.create(
        JobView.class,
        Map.of(
            "job",
            "t",
            "state",
            state,
            "round",
            3,
            "rounds",
            3,
            "model-digest",
            model,
            "sites",
            List.of("north", "south")));
  }

  private static RunResult result(JobSpec job, RoundRecord... records) {
    return RunResult.of(job, List.of(records));
  }

  @Test
  void thereIsNoBeforeUnlessTheSameSitesAndRecordsHaveScoredBoth() {
    RoundRecord first = evaluated(0, report("north", 1, 10), report("west", 2, 10));
    assertThat(
            result(PLAIN, first, evaluated(1, report("north", 1, 10), report("west", 1, 10)))
                .before())
        .isPresent();
    assertThat(result(PLAIN, first, evaluated(1, report("north", 1, 10), AWAY)).before()).isEmpty();
    assertThat(
            result(PLAIN, first, evaluated(1, report("north", 1, 10), report("south", 1, 10)))
                .before())
        .isEmpty();
    assertThat(
            result(PLAIN, first, evaluated(1, report("north", 1, 10), report("west", 1, 12)))
                .before())
        .isEmpty();
  }

  @Test
  void mainScoresAddUpOnlyIfEverySiteGivesTheSameOne() {
    SiteLoss north = Kinds.with(report("north", 1, 10), "main-score", Map.of("accuracy", 0.5));
    SiteLoss south = Kinds.with(report("south", 1, 30), "main-score", Map.of("accuracy", 0.9));
    assertThat(result(PLAIN, evaluated(1, north, south)).after().value(Measure.ACCURACY))
        .isEqualTo(0.8);
    RunResult mixed =
        result(PLAIN, evaluated(1, north, Kinds.with(south, "main-score", Map.of("auc", 0.7))));
    assertThat(mixed.after().metrics()).containsOnlyKeys("loss");
    assertThat(mixed.kept().orElseThrow().bySite().get("south").value(Measure.AUC)).isEqualTo(0.7);
  }

  @Test
  void aJobWithoutAnEvaluationHasNoScores() {
    RunResult result = result(PLAIN, unevaluated(1));
    assertThat(result.kept()).isEmpty();
    assertThat(result.before()).isEmpty();
    assertThat(result.after()).isEqualTo(Scored.NOTHING);
    assertThat(result.statistics()).isEmpty();
  }

  @Test
  void onlyACompletedOrStoppedJobGivesItsBestRoundInPlaceOfItsNewestEvaluated() {
    List<RoundRecord> records =
        List.of(evaluated(0, 4), evaluated(1, 1), evaluated(2, 2), unevaluated(3));
    for (String state : List.of("running", "paused", "failed")) {
      assertThat(RunResult.of(PLAIN, view(state, "model 1"), records).after().loss()).isEqualTo(2);
    }
    for (String state : List.of("completed", "stopped")) {
      assertThat(RunResult.of(PLAIN, view(state, "model 1"), records).after().loss()).isEqualTo(1);
    }
    assertThat(RunResult.of(PLAIN, view("completed", "model 3"), records).kept()).isEmpty();
    assertThat(RunResult.of(PLAIN, records).before().map(Round::number)).contains(0);
  }

  @Test
  void aZeroThatNoiseHasLeftIsShownNowhere() {
    RoundRecord zero = evaluated(1, 0);
    Round round = new Round(PRIVATE, zero);
    assertThat(round.all().loss()).isNull();
    assertThat(round.recorded().loss()).isNull();
    assertThat(round.bySite().values()).map(Scored::loss).containsOnlyNulls();
    assertThat(RunResult.liveLoss(zero, PRIVATE)).isEmpty();
    assertThat(RunResult.gaugedLoss(zero, () -> PRIVATE)).isNull();

    assertThat(round.storedLoss()).isZero();
    assertThat(RunResult.gaugedLoss(zero, () -> PLAIN)).isZero();
  }

  @Test
  void onlyProgramsGetALossThatIsMostlyNoise() {
    Round few = new Round(PRIVATE, evaluated(1, report("north", 2, 3)));
    assertThat(few.all().loss()).isNull();
    assertThat(few.bySite().values()).map(Scored::loss).containsOnlyNulls();
    assertThat(few.recorded().loss()).isEqualTo(2);
    assertThat(result(PRIVATE, evaluated(1, 2)).after().loss()).isEqualTo(2);
  }

  @Test
  void thePrivateScoreOfTheLastModelStandsForItsLoss() {
    RoundRecord last =
        with(
            evaluated(3, 2),
            "privacy",
            new Privacy(false, "capped-loss", 1.5, new Interval(1.4, 1.6), null, null, null));
    assertThat(result(PRIVATE, last).after().loss()).isEqualTo(1.5);
    assertThat(RunResult.liveLoss(last, PRIVATE)).contains(new RunResult.LiveLoss(1.5, 1, 1));
    assertThat(RunResult.arePrivate(List.of(unevaluated(2), last))).isTrue();
    assertThat(RunResult.arePrivate(List.of(unevaluated(2), evaluated(3, 2)))).isFalse();
  }

  @Test
  void answersAreNotPooledIfASiteWithALossHasNoCount() {
    RightAnswers answers = new RightAnswers(3, 4, null);
    SiteLoss counted = Kinds.with(report("north", 1, 10), "right-answers", answers);
    RunResult whole = result(PLAIN, with(evaluated(1, counted, AWAY), "right-answers", answers));
    RunResult partial =
        result(
            PLAIN, with(evaluated(1, counted, report("south", 1, 10)), "right-answers", answers));

    assertThat(whole.main()).isEqualTo(Measure.ANSWER_ACCURACY);
    assertThat(whole.after().answers()).isEqualTo(answers);
    assertThat(partial.after().answers()).isNull();
  }

  @Test
  void aScoreCoversTheSitesOfAMaskedSumAndNoneThatWasAwayOrNotAsked() {
    SiteLoss masked = new SiteLoss("east", SummedScores.STATE, null, null, null, null, null);
    RoundRecord record = evaluated(1, masked, report("north", 2, 10), AWAY);
    assertThat(new Round(PLAIN, record).scoredSites(view("running", "model 1")))
        .isEqualTo(new ScoredSites(List.of("east", "north"), List.of("south", "west")));
    assertThat(RunResult.liveLoss(record, null)).contains(new RunResult.LiveLoss(2, 2, 3));
  }

  @Test
  void statisticsSayWhoHasAnsweredAndHaveNoLoss() {
    Statistics figures = new Statistics(List.of());
    RoundRecord record = with(evaluated(0, report("north", 0, 10), AWAY), "statistics", figures);
    RunResult result = result(STATISTICS, record);

    RunResult.Answered found = result.statistics().orElseThrow();
    assertThat(found.figures()).isEqualTo(figures);
    assertThat(found.sites()).isOne();
    assertThat(found.text()).startsWith("north: answered\nwest: NOT COUNTED, it left\n");
    assertThat(result.hasScores()).isFalse();
    assertThat(result.after().loss()).isNull();
    assertThat(RunResult.liveLoss(record, null)).isEmpty();
  }

  @Test
  void aContinuedModelIsComparedAtTheSitesThatScoredBoth() {
    RunResult result =
        result(
            PLAIN,
            evaluated(0, report("north", 3, 10), report("south", 9, 10)),
            evaluated(1, report("north", 2, 10), AWAY));
    assertThat(result.changeUntil("model 1").orElseThrow())
        .contains("the loss went from 3.000 to 2.000, at the 1 sites");
    assertThat(result.changeUntil("model 0")).isEmpty();
  }

  @Test
  void eachSiteHasItsNewestTroubleAndAPauseIsNone() {
    RunResult result =
        result(
            PLAIN,
            unevaluated(1, lost("north", "it crashed"), lost("west", "it crashed")),
            evaluated(2, report("north", 2, 10), AWAY),
            unevaluated(
                3,
                lost("north", "paused by its operator"),
                lost("south", "stopped by its operator")));
    assertThat(result.troubles())
        .containsOnly(
            entry("north", "dropped in round 1: it crashed"),
            entry("west", "dropped in the evaluation of round 2: it left"));
  }

  private static Site lost(String site, String reason) {
    return new Site(site, "dropped", reason, 1, 0, null, null, null);
  }
}
