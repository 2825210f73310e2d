package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.history.Verdict;
import io.tributary.common.job.JobSpec;
import io.tributary.common.scores.RightAnswers;
import io.tributary.coordinator.job.RoundRecord.SiteLoss;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DivergenceTest {
  private static final String PRIVATE = "privacy: {protect: record, epsilon: 4, delta: 1.0e-6},";

  /** Plays a job's records as its runner does. */
  private static final class Run {
    final BestRound best;
    final List<Integer> takenBack = new ArrayList<>();
    Integer format = 2;
    int round;

    Run(int rounds, String keys) {
      best =
          new BestRound(
              JobSpec.fromYaml(
                  "{name: t, rounds: %d, %s round: {cohort: 3}, local: {learning-rate: 1, steps: 2, batch-size: 4}, model: {preset: gpt-tiny}}"
                      .formatted(rounds, keys)),
              List.of());
    }

    Run then(List<SiteLoss> training, List<SiteLoss> validation) {
      Map<String, Double> losses =
          training.stream().collect(Collectors.toMap(SiteLoss::site, SiteLoss::loss));
      RoundRecord.TakenBack back = best.divergence().decide(() -> losses).orElse(null);
      if (back != null) {
        takenBack.add(round);
      }
      best.addAndConclude(
          new RoundRecord(
              "t",
              round,
              1,
              round == 0 ? "initial" : "committed",
              "",
              "",
              List.of(),
              training.stream()
                  .map(site ->
                      new RoundRecord.Site(
                          site.site(),
                          "folded",
                          null,
                          1,
                          0,
                          1L,
                          "",
                          Map.of("training-loss", site.loss())))
                  .toList(),
              "",
              "model " + round,
              validation.isEmpty() ? null : new RoundRecord.HeldOut(-1.0, 0, 0, "", validation),
              0,
              0,
              0,
              0,
              null,
              null,
              null,
              round == 0 ? format : null,
              back,
              null));
      round++;
      return this;
    }

    Run then(List<SiteLoss> validation) {
      return then(List.of(), validation);
    }

    Verdict verdict() {
      return best.conclusion().orElseThrow().verdict();
    }

    int kept() {
      return best.kept(true).orElseThrow().round();
    }
  }

  private static SiteLoss site(int number, double loss, long examples, RightAnswers right) {
    return new SiteLoss("s" + number, "reported", null, loss, examples, null, right);
  }

  private static List<SiteLoss> over(long examples, double... losses) {
    return IntStream.range(0, losses.length)
        .mapToObj(i -> site(i, losses[i], examples, null))
        .toList();
  }

  private static List<SiteLoss> at(double... losses) {
    return over(500, losses);
  }

  private static List<SiteLoss> answering(double loss, int right) {
    return List.of(site(0, loss, 1000, new RightAnswers(right, 100, null)));
  }

  @Test
  void itGoesBackToTheBestRoundAndGivesUpAfterFourTimes() {
    Run run = new Run(30, "").then(at(2, 2, 2)).then(at(2, 2, 2), at(1, 1, 1));
    for (int i = 0; i < 20; i++) {
      run.then(at(7, 7, 7), at(7, 7, 7));
    }

    assertThat(run.takenBack).containsExactly(3, 4, 5, 6);
    assertThat(run.best.divergence().good().orElseThrow().round()).isEqualTo(1);
    assertThat(run.best.neededDigests()).containsExactlyInAnyOrder("model 1", "model 21");
  }

  /** A base that does not know the format has a high loss, and a ruined model not much more. */
  @Test
  void theBestModelSetsTheLevel() {
    Run run = new Run(9, "").then(at(3.4, 3.4, 3.4)).then(at(2, 2, 2), at(1.5, 1.5, 1.5));

    run.then(at(2, 2, 2), at(5.3, 5.3, 5.3)).then(at(6, 6, 6), at(1.5, 1.5, 1.5));

    assertThat(run.takenBack).containsExactly(3);
  }

  /** The losses of Pythia-70M at ten times its rate, which its unlike sites seldom all exceed. */
  @Test
  void aModelThatHasLostHalfOfItsGainGoesBackThoughItBeatsTheBase() {
    Run run =
        new Run(20, "")
            .then(over(21, 7.12, 7.21, 5.62))
            .then(at(5.41, 4.56, 5.0), over(21, 2.98, 2.24, 0.32))
            .then(at(5.45, 3.88, 4.23), over(21, 2.62, 0.42, 0.28))
            .then(at(4.36, 5.08, 2.36), over(21, 3.07, 6.14, 4.03))
            .then(at(8.26, 7.35, 11.42), over(21, 2.62, 0.42, 0.28));

    assertThat(run.takenBack).containsExactly(4);
  }

  @Test
  void aModelThatKeepsMostOfItsGainGoesOn() {
    Run run = new Run(9, "").then(at(7, 7, 7)).then(at(1, 1, 1), at(0.1, 0.1, 0.1));

    run.then(at(3, 3, 3), at(3, 3, 3)).then(at(3, 3, 3), at(3, 3, 3));

    assertThat(run.takenBack).isEmpty();
  }

  @Test
  void overfittingIsNoDivergence() {
    Run run = new Run(30, "").then(at(1, 1, 1));
    for (int i = 0; i < 20; i++) {
      run.then(at(0.1, 0.1, 0.1), at(i, i, i));
    }

    assertThat(run.takenBack).isEmpty();
  }

  @Test
  void aMinorityThatLiesNeitherTakesARoundBackNorFailsTheJob() {
    Run run = new Run(9, "").then(at(2, 2, 2, 0, 0));
    for (int i = 0; i < 9; i++) {
      run.then(at(2.1, 2.1, 2.1, 1e30, 1e30), at(2.1, 2.1, 2.1, 1e30, 1e30));
    }

    assertThat(run.takenBack).isEmpty();
    assertThat(run.verdict()).isEqualTo(Verdict.UNCLEAR);
  }

  /** Each example's loss is exponential, sites differ threefold, and nothing is ever learned. */
  @Test
  void noisyRoundsOfChangingSitesAreNoDivergence() {
    for (int seed = 0; seed < 100; seed++) {
      Random random = new Random(seed);
      double[] means = random.doubles(6, 1, 3).toArray();
      int every = seed % 2 == 0 ? 1 : 50;
      Run run = new Run(200, "");
      List<SiteLoss> validation = drawn(random, IntStream.range(0, 6).toArray(), means, 20);
      for (int round = 0; round <= 200; round++) {
        int[] sites = random.ints(0, means.length).distinct().limit(3).toArray();
        run.then(
            round == 0 ? List.of() : drawn(random, sites, means, 8),
            round % every == 0
                ? IntStream.of(sites).mapToObj(validation::get).toList()
                : List.of());
      }

      assertThat(run.takenBack).as("seed %d", seed).isEmpty();
      assertThat(run.verdict()).as("seed %d", seed).isNotEqualTo(Verdict.WORSE);
    }
  }

  private static List<SiteLoss> drawn(Random random, int[] sites, double[] means, int examples) {
    return IntStream.of(sites)
        .mapToObj(i ->
            site(
                i,
                IntStream.range(0, examples)
                        .mapToDouble(_ -> means[i] * random.nextExponential())
                        .sum()
                    / examples,
                examples,
                null))
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"20, 0, UNCLEAR", "20000, 2, WORSE"})
  void privateLossesCountOnlyBeyondTheirNoise(long records, int retreats, Verdict verdict) {
    Run run = new Run(5, PRIVATE).then(over(records, 1, 1, 1));
    for (int i = 0; i < 5; i++) {
      run.then(over(records, 6, 6, 6));
    }

    assertThat(run.takenBack).hasSize(retreats);
    assertThat(run.verdict()).isEqualTo(verdict);
    assertThat(run.kept()).as("its epsilon covers every round").isEqualTo(5);
  }

  @ParameterizedTest
  @CsvSource({
    "0.6, 60, BETTER, 2", // surer of its errors
    "1.5, 60, BETTER, 2", // even above the initial loss
    "1.5, 10, BETTER, 1",
    "6.0, 0, BETTER, 1"
  })
  void theLastModelStaysWhileItsAnswersHold(double loss, int right, Verdict verdict, int kept) {
    Run run =
        new Run(2, "").then(answering(1, 20)).then(answering(0.4, 50)).then(answering(loss, right));

    assertThat(run.verdict()).isEqualTo(verdict);
    assertThat(run.kept()).isEqualTo(kept);
  }

  @Test
  void aLowerLossDoesNotMakeUpForLostAnswers() {
    Run ruined = new Run(1, "").then(answering(0.84, 70)).then(answering(0.81, 0));
    assertThat(ruined.verdict()).isEqualTo(Verdict.WORSE);
    assertThat(ruined.kept()).isZero();

    Run late =
        new Run(2, "").then(answering(0.84, 70)).then(answering(0.7, 85)).then(answering(0.6, 0));
    assertThat(late.verdict()).isEqualTo(Verdict.BETTER);
    assertThat(late.kept()).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({
    "500, 0.9, BETTER",
    "500, 1.1, UNCLEAR",
    "500, 1.5, WORSE",
    "5, 1.5, UNCLEAR",
    "2, 50, UNCLEAR"
  })
  void onlyAClearRiseFails(long examples, double loss, Verdict verdict) {
    assertThat(
            new Run(1, "")
                .then(over(examples, 1, 1, 1))
                .then(over(examples, loss, loss, loss))
                .verdict())
        .isEqualTo(verdict);
  }

  @Test
  void otherSitesGiveNoVerdictAndNoBestRound() {
    Run run =
        new Run(2, "keep: best,").then(at(2)).then(at(1)).then(List.of(site(7, 9, 500, null)));

    assertThat(run.verdict()).isEqualTo(Verdict.UNKNOWN);
    assertThat(run.kept()).isEqualTo(2);
    assertThat(run.best.initialLossBeside(run.best.kept(true).orElseThrow().heldOut())).isNull();
  }

  @Test
  void aJobOfAnEarlierReleaseGoesOnAsItBegan() {
    Run run = new Run(4, "");
    run.format = null;
    run.then(at(1, 1, 1));
    for (int i = 0; i < 4; i++) {
      run.then(at(7, 7, 7), at(7, 7, 7));
    }

    assertThat(run.takenBack).isEmpty();
    assertThat(run.best.conclusion()).isEmpty();
    assertThat(run.kept()).isEqualTo(4);
  }
}
