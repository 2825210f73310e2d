package io.tributary.common.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RankHistogramTest {
  private static final JobSpec JOB =
      JobSpec.fromYaml(
          """
          name: rare
          rounds: 1
          model: {preset: logistic-regression}
          data: {features: [{name: x, range: [0, 1]}], label: {name: y, classes: [fine, fraud]}}
          local: {learning-rate: 1, steps: 1}
          round: {cohort: 1}
          """);
  private final Random random = new Random(1);
  private final List<List<Double>> scores = List.of(new ArrayList<>(), new ArrayList<>());

  private AnswerSums site(double centre, double spread) {
    AnswerSums.Counter counter = new AnswerSums.Counter(2);
    for (int i = 0; i < 1_000; i++) {
      int label = i % 50 == 0 ? 1 : 0;
      double logOdds = centre + spread * (random.nextGaussian() + label);
      counter.add(label, new double[] {1 / (1 + Math.exp(logOdds)), 1 / (1 + Math.exp(-logOdds))});
      scores.get(label).add(logOdds);
    }
    counter.sums().requirePossible(JOB, 1_000);
    return counter.sums();
  }

  private double byAllPairs() {
    return scores.get(1).stream()
        .flatMapToDouble(fraud -> scores.get(0).stream().mapToDouble(fine -> fraud > fine ? 1 : 0))
        .average()
        .orElseThrow();
  }

  @ParameterizedTest
  @CsvSource({"-6, 0.5", "-14, 0.1", "0, 0.1", "9, 1", "0, 10"})
  void theAucIsThatOfAllPairsHoweverRareOrCommonTheOutcome(double centre, double spread) {
    AnswerSums all = site(centre, spread).plus(site(centre, spread)).plus(site(centre, spread));
    all.requirePossible(JOB, 3_000);
    assertThat(all.scores(JOB.data(), 3_000).auc()).isCloseTo(byAllPairs(), within(0.004));
  }

  @ParameterizedTest
  @CsvSource({"0.005, 0.0001", "-60, 1"})
  void scoresThatShareABinGiveNoAucRatherThanAHalf(double centre, double spread) {
    assertThat(site(centre, spread).scores(JOB.data(), 1_000).auc()).isNull();
  }

  @Test
  void withAnOlderSiteThereIsAnAucOnlyWhereItsStepsCanTellIt() {
    assertThat(site(0, 1).plus(site(0, 1).withRanks(List.of())).scores(JOB.data(), 2_000).auc())
        .isCloseTo(byAllPairs(), within(0.004));
    assertThat(
            site(-7, 0.5).withRanks(List.of()).plus(site(-7, 0.5)).scores(JOB.data(), 2_000).auc())
        .isNull();
  }

  @Test
  void aHistogramThatIsNotOfTheReportedExamplesIsRefused() {
    AnswerSums sums = site(0, 0.02);
    for (int i = 0; i < sums.ranks().size(); i++) {
      for (long wrong : new long[] {-1, 1_001, Long.MAX_VALUE}) {
        List<Long> ranks = new ArrayList<>(sums.ranks());
        ranks.set(i, wrong);
        assertThatThrownBy(() -> sums.withRanks(ranks).requirePossible(JOB, 1_000))
            .isInstanceOf(IllegalArgumentException.class);
      }
    }
  }
}
