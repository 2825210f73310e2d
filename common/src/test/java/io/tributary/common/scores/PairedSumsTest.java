package io.tributary.common.scores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.apache.commons.math3.distribution.TDistribution;
import org.apache.commons.math3.stat.descriptive.DescriptiveStatistics;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class PairedSumsTest {
  private static List<double[]> each(double... values) {
    return DoubleStream.of(values).mapToObj(value -> new double[] {value, 1}).toList();
  }

  /** The records that both, only the model, only the first, and neither get right. */
  private static PairedSums table(int both, int own, int first, int neither) {
    int all = both + own + first + neither;
    return PairedSums.of(
        each(IntStream.range(0, all).mapToDouble(i -> i < both + own ? 1 : 0).toArray()),
        each(
            IntStream.range(0, all)
                .mapToDouble(i -> i < both || (i >= both + own && i < all - neither) ? 1 : 0)
                .toArray()));
  }

  /** The airway study of Fagerland, Lydersen and Laake, Statistics in Medicine 33, 2014. */
  @Test
  void singleAnswersGetThePublishedIntervals() {
    PairedSums sums = table(1, 1, 7, 12);
    PairedSums.Estimate difference = sums.difference(ComparedScore.ACCURACY);
    assertThat(difference.value()).isCloseTo(-6 / 21.0, within(1e-12));
    assertThat(difference.interval().lower()).isCloseTo(-0.508, within(5e-4));
    assertThat(difference.interval().upper()).isCloseTo(-0.013, within(5e-4));
    assertThat(sums.score(ComparedScore.ACCURACY).interval())
        .isEqualTo(Interval.wilson(2 / 21.0, 21));
  }

  @Test
  void modelsThatNeverDifferAreNotCertainlyEqual() {
    Interval interval = table(20, 0, 0, 10).difference(ComparedScore.ACCURACY).interval();
    assertThat(interval.lower()).isNegative().isEqualTo(-interval.upper());
    List<double[]> same = each(0.1, 0.7, 0.3);
    assertThat(PairedSums.of(same, same).difference(ComparedScore.ROUGE_L).interval()).isNull();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void meansGetThePairedTIntervalHoweverSitesShareTheRecords(int seed) {
    Random random = new Random(seed);
    int count = 5 + random.nextInt(200);
    double[] first = random.doubles(count, 1, 5).toArray();
    double[] own = DoubleStream.of(first).map(loss -> loss + random.nextDouble() - 0.6).toArray();
    int cut = 1 + random.nextInt(count - 1);
    PairedSums sums =
        PairedSums.of(each(own).subList(0, cut), each(first).subList(0, cut))
            .plus(PairedSums.of(each(own).subList(cut, count), each(first).subList(cut, count)));

    DescriptiveStatistics paired =
        new DescriptiveStatistics(
            IntStream.range(0, count).mapToDouble(i -> own[i] - first[i]).toArray());
    double half =
        new TDistribution(count - 1).inverseCumulativeProbability(0.975)
            * Math.sqrt(paired.getVariance() / count);
    Interval interval = sums.difference(ComparedScore.LOSS).interval();
    assertThat(interval.lower()).isCloseTo(paired.getMean() - half, within(1e-9));
    assertThat(interval.upper()).isCloseTo(paired.getMean() + half, within(1e-9));
  }

  /** A person has up to six answers, which are alike, and the model gains 0.1 on average. */
  @ParameterizedTest
  @EnumSource(names = {"RIGHT_CALLS", "F1", "RMSE"})
  void intervalsHoldTheTruthWhereAnswersComeInClusters(ComparedScore score) {
    Random random = new Random(1);
    boolean root = score == ComparedScore.RMSE;
    double truth = root ? Math.sqrt(0.55) : 0.55;
    double gain = truth - (root ? Math.sqrt(0.45) : 0.45);
    int trials = 2_000;
    int[] held = new int[2];
    for (int trial = 0; trial < trials; trial++) {
      List<double[]> own = new ArrayList<>();
      List<double[]> first = new ArrayList<>();
      for (int person = 0; person < 60; person++) {
        int answers = 1 + random.nextInt(6);
        double ease = 0.9 * random.nextDouble();
        own.add(new double[] {right(random, answers, ease + 0.1), answers});
        first.add(new double[] {right(random, answers, ease), answers});
      }
      PairedSums sums = PairedSums.of(own, first);
      held[0] += holds(sums.score(score), truth);
      held[1] += holds(sums.difference(score), gain);
    }
    assertThat(IntStream.of(held).mapToObj(count -> (double) count / trials))
        .allSatisfy(share -> assertThat(share).isBetween(0.93, 0.985));
  }

  private static double right(Random random, int answers, double chance) {
    return random.doubles(answers).map(draw -> draw < chance ? 1 : 0).sum();
  }

  private static int holds(PairedSums.Estimate estimate, double truth) {
    return estimate.interval().lower() <= truth && truth <= estimate.interval().upper() ? 1 : 0;
  }

  @Test
  void sumsThatNoRecordsGiveAreRefused() {
    assertThatThrownBy(() -> new PairedSums(Collections.nCopies(15, Double.NaN)))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> new PairedSums(List.of(1.0)))
        .isInstanceOf(IllegalArgumentException.class);
    counts(table(1, 1, 1, 1)).requirePossible(1);
    assertThatThrownBy(() -> counts(table(1, 1, 1, 1)).requirePossible(2))
        .hasMessageContaining("2 models");
    assertThatThrownBy(() -> counts(PairedSums.of(each(2), each(1))).requirePossible(1))
        .isInstanceOf(IllegalArgumentException.class);
  }

  private static ComparisonCounts counts(PairedSums sums) {
    return new ComparisonCounts(
        4, false, List.of(0L), new TreeMap<>(Map.of(ComparedScore.ACCURACY, List.of(sums))));
  }
}
