package io.tributary.training.scoring;

import io.tributary.common.scores.ClassCounts;
import io.tributary.common.scores.Interval;
import io.tributary.common.scores.RareClass;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A classifier's AUC for a comparison, by DeLong's method. A permutation test would swap scores
 * that two models give on different scales.
 */
final class AucScore {
  private static final double Z = 1.959963984540054;

  private final double value;
  private final double[] influences;

  private AucScore(List<ClassOrder> classes, int records) {
    double[] sums = new double[records];
    double sum = 0;
    for (ClassOrder each : classes) {
      sum += each.addInfluences(sums);
    }
    value = sum / classes.size();
    influences = Arrays.stream(sums).map(each -> each / classes.size()).toArray();
  }

  /** Empty if a class that occurs has too few examples for a variance. */
  static Optional<AucScore> of(List<List<ScoredExample>> records) {
    int classes = ((ScoredExample.Choice) records.get(0).get(0)).probabilities().length;
    List<ClassOrder> orders =
        IntStream.range(ClassCounts.firstRanked(classes), classes)
            .mapToObj(type -> new ClassOrder(records, type))
            .filter(order -> order.fewer() > 0)
            .toList();
    return orders.stream().mapToInt(ClassOrder::fewer).min().orElse(0) < RareClass.MIN_CASES
        ? Optional.empty()
        : Optional.of(new AucScore(orders, records.size()));
  }

  /** Returns the jackknife's pseudo-values. Their mean is the AUC, with DeLong's variance. */
  List<double[]> parts() {
    return Arrays.stream(influences)
        .mapToObj(each -> new double[] {value + influences.length * each, 1})
        .toList();
  }

  Estimate estimate() {
    return new Estimate(value, interval(value, error(influences), 0));
  }

  Difference minus(AucScore other) {
    double difference = value - other.value;
    double[] paired = new double[influences.length];
    Arrays.setAll(paired, record -> influences[record] - other.influences[record]);
    double error = error(paired);
    return new Difference(
        Metric.AUC,
        new Estimate(difference, interval(difference, error, -1)),
        ClassCounts.normalP(difference, error),
        Math.abs(difference) < RatioScore.NEGLIGIBLE);
  }

  private static double error(double[] influences) {
    return Math.sqrt(Arrays.stream(influences).map(each -> each * each).sum());
  }

  /** One without a width would claim certainty. */
  private static @Nullable Interval interval(double centre, double error, double min) {
    return error < 1e-12
        ? null
        : new Interval(Math.max(min, centre - Z * error), Math.min(1, centre + Z * error));
  }
}
