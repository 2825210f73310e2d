package io.tributary.common.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.config.Kinds;
import io.tributary.common.scores.Calibration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class HonestScoresTest {
  private static final DataRules TWO = data("[well, ill]");

  private static DataRules data(String classes) {
    return JobSpec.fromYaml(
            "{name: t, rounds: 1, model: {preset: logistic-regression}, local: {learning-rate: 1, steps: 1}, round: {cohort: 1}, data: {features: [{name: x, range: [0, 1]}], label: {name: y, classes: "
                + classes
                + "}}}")
        .data();
  }

  /** Of 60 well and 40 ill. */
  private static Scores calledIll(int ofWell, int ofIll) {
    AnswerSums.Counter counter = new AnswerSums.Counter(2);
    IntStream.range(0, 60).forEach(i -> add(counter, 0, i < ofWell ? 0.8 : 0.2));
    IntStream.range(0, 40).forEach(i -> add(counter, 1, i < ofIll ? 0.8 : 0.2));
    return counter.sums().scores(TWO, 100);
  }

  private static void add(AnswerSums.Counter counter, int label, double ill) {
    counter.add(label, new double[] {1 - ill, ill});
  }

  @Test
  void intervalAndTestAreThoseOfScipysBinomtest() {
    Scores lucky = calledIll(10, 14);
    assertThat(lucky.accuracyInterval().lower()).isCloseTo(0.5423540245160874, within(1e-12));
    assertThat(lucky.accuracyInterval().upper()).isCloseTo(0.7272877959859567, within(1e-12));
    assertThat(lucky.majorityP()).isCloseTo(0.5412561893463135, within(1e-12));
    assertThat(lucky.sentence())
        .contains(
            ": not significantly better than the majority (0.600)",
            "0.640 (95% CI 0.542 to 0.727)");
    assertThat(calledIll(10, 30).sentence())
        .contains(": better than the majority (0.600), p = 0.002");
    assertThat(calledIll(50, 5).againstMajority()).isEqualTo("no better than the majority (0.600)");
  }

  @Test
  void storedScoresWithoutAPAreJudgedByTheirInterval() {
    assertThat(Kinds.with(calledIll(10, 14), "majority-p", null).againstMajority())
        .startsWith("not significantly better");
    assertThat(Kinds.with(calledIll(10, 30), "majority-p", null).againstMajority())
        .startsWith("better");
  }

  @Test
  void aPerfectAucIsNotCertain() {
    assertThat(calledIll(0, 40).aucInterval().lower()).isBetween(0.85, 0.95);
  }

  @Property(seed = "1", tries = 20)
  void theIntervalOfTheAucIsDeLongsOverAllPairs(@ForAll long seed) {
    Random random = new Random(seed);
    double[] ill = random.ints(30, 20, 99).mapToDouble(i -> i / 100.0).toArray();
    double[] well = random.ints(70, 1, 80).mapToDouble(i -> i / 100.0).toArray();
    AnswerSums.Counter counter = new AnswerSums.Counter(2);
    Arrays.stream(ill).forEach(p -> add(counter, 1, p));
    Arrays.stream(well).forEach(p -> add(counter, 0, p));
    Scores scores = counter.sums().scores(TWO, 100);
    assertThat(scores.auc() - scores.aucInterval().lower())
        .isCloseTo(1.959964 * Math.sqrt(variance(ill, well) + variance(well, ill)), within(1e-7));
  }

  private static double variance(double[] own, double[] others) {
    double[] places =
        Arrays.stream(own)
            .map(p ->
                Arrays.stream(others).map(q -> (Math.signum(p - q) + 1) / 2).sum() / others.length)
            .toArray();
    return org.apache.commons.math3.stat.StatUtils.variance(places) / own.length;
  }

  @Test
  void calibrationShowsAModelThatDoublesARareRisk() {
    Random random = new Random(1);
    AnswerSums.Counter counter = new AnswerSums.Counter(2);
    for (int i = 0; i < 100_000; i++) {
      double said = 0.08 * random.nextDouble();
      add(counter, random.nextDouble() < said / 2 ? 1 : 0, said);
    }
    for (AnswerSums sums : List.of(counter.sums(), counter.sums().withRanks(List.of()))) {
      assertThat(sums.scores(TWO, 100_000).calibration().groups())
          .hasSizeGreaterThan(7)
          .allSatisfy(group ->
              assertThat(group.observed()).isCloseTo(group.predicted() / 2, within(0.006)));
    }
  }

  @Test
  void theProbabilitiesOfManyClassesArePooled() {
    AnswerSums.Counter counter = new AnswerSums.Counter(3);
    IntStream.range(0, 40)
        .forEach(i -> counter.add(Math.min(2, i % 4), new double[] {0.12, 0.13, 0.75}));
    List<Calibration.Group> groups =
        counter.sums().scores(data("[a, b, c]"), 40).calibration().groups();
    assertThat(groups).extracting(Calibration.Group::observed).containsExactly(0.25, 0.5);
    assertThat(groups.get(1).predicted()).isCloseTo(0.75, within(0.005));
  }
}
