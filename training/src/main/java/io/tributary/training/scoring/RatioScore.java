package io.tributary.training.scoring;

import io.tributary.common.scores.Interval;
import io.tributary.common.scores.RightAnswers;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** A score that follows from two sums over records: loss, accuracy, micro-F1 or RMSE. */
final class RatioScore {
  private static final int PERMUTATIONS = 4_999;

  /** Differences that agree within this share of the score are ties: float32 rounds as much. */
  private static final double ROUNDING = 1e-5;

  static final double NEGLIGIBLE = 0.001;

  private final Metric metric;
  private final double[] numerators;
  private final double[] denominators;

  RatioScore(Metric metric, List<List<ScoredExample>> all) {
    // A resample of records without a whole answer would have no share.
    List<List<ScoredExample>> records =
        metric == Metric.ANSWER_ACCURACY
            ? all.stream()
                .filter(record -> record.stream().anyMatch(each -> each.answers() != null))
                .toList()
            : all;
    this.metric = metric;
    numerators = new double[records.size()];
    denominators = new double[records.size()];
    for (int record = 0; record < numerators.length; record++) {
      for (ScoredExample example : records.get(record)) {
        add(record, example);
      }
    }
  }

  /** Takes each record's two sums. */
  RatioScore(Metric metric, double[] numerators, double[] denominators) {
    this.metric = metric;
    this.numerators = numerators;
    this.denominators = denominators;
  }

  private void add(int record, ScoredExample example) {
    if (metric == Metric.ANSWER_ACCURACY) {
      RightAnswers answers = example.answers();
      if (answers != null) {
        numerators[record] += (double) answers.right();
        denominators[record] += (double) answers.total();
      }
      return;
    }
    if (metric == Metric.F1 && example instanceof ScoredExample.Found found) {
      for (ScoredExample.Count count : found.counts()) {
        numerators[record] += 2.0 * count.both();
        denominators[record] += (double) (count.expected() + count.predicted());
      }
      return;
    }
    denominators[record] += (double) example.targets();
    if (metric == Metric.RMSE && example instanceof ScoredExample.Value value) {
      numerators[record] += Math.pow(value.answer() - value.label(), 2);
    } else {
      numerators[record] +=
          switch (metric) {
            case LOSS -> example.loss();
            case ACCURACY -> (double) example.right();
            default ->
                throw new IllegalArgumentException(
                    metric + " is no ratio of sums for these records");
          };
    }
  }

  List<double[]> parts() {
    return IntStream.range(0, numerators.length)
        .mapToObj(record -> new double[] {numerators[record], denominators[record]})
        .toList();
  }

  private double of(double numerator, double denominator) {
    double ratio = denominator == 0 ? 0 : numerator / denominator;
    return metric == Metric.RMSE ? Math.sqrt(ratio) : ratio;
  }

  /** The score if each record counts so often. */
  double weighted(int[] weights) {
    double numerator = 0;
    double denominator = 0;
    for (int record = 0; record < weights.length; record++) {
      numerator += weights[record] * numerators[record];
      denominator += weights[record] * denominators[record];
    }
    return of(numerator, denominator);
  }

  /** A share of independent answers gets Wilson's interval, which also holds near 0 and 1. */
  Estimate estimate() {
    if ((metric == Metric.ACCURACY || metric == Metric.ANSWER_ACCURACY)
        && Arrays.stream(denominators).allMatch(count -> count == 1)) {
      double share = Arrays.stream(numerators).sum() / numerators.length;
      return new Estimate(share, Interval.wilson(share, numerators.length));
    }
    return resampled(this::weighted);
  }

  private Estimate resampled(ToDoubleFunction<int[]> statistic) {
    return Objects.requireNonNull(
        Bootstrap.of(numerators.length, weights -> Map.of(metric, statistic.applyAsDouble(weights)))
            .get(metric));
  }

  /** If the score has the label's unit, only a share of it is negligible, and no fixed amount. */
  Difference minus(RatioScore other, boolean hasUnit) {
    Estimate estimate = resampled(weights -> weighted(weights) - other.weighted(weights));
    SplittableRandom random = new SplittableRandom(1);
    double score = of(Arrays.stream(numerators).sum(), Arrays.stream(denominators).sum());
    double observed = Math.abs(estimate.value()) - ROUNDING * score;
    int asLarge = 1;
    for (int i = 0; i < PERMUTATIONS; i++) {
      asLarge += Math.abs(permuted(other, random)) >= observed ? 1 : 0;
    }
    return new Difference(
        metric,
        estimate,
        asLarge / (PERMUTATIONS + 1.0),
        Math.abs(estimate.value()) < NEGLIGIBLE * (hasUnit ? score : Math.max(1, score)));
  }

  /**
   * The difference after a coin has decided, for each record, whether the models swap their
   * answers.
   */
  private double permuted(RatioScore other, SplittableRandom random) {
    double[] above = new double[2];
    double[] below = new double[2];
    for (int record = 0; record < numerators.length; record++) {
      int side = random.nextInt() & 1;
      above[side] += numerators[record];
      below[side] += denominators[record];
      above[1 - side] += other.numerators[record];
      below[1 - side] += other.denominators[record];
    }
    return of(above[0], below[0]) - of(above[1], below[1]);
  }
}
