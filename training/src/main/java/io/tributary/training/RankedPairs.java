package io.tributary.training;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.NullMarked;

/**
 * The pairs of a positive and a negative record that a model ranks rightly and wrongly, each over
 * the number of records. Their ratio is the AUC. One record is in at most as many pairs as there
 * are records, so it changes the two sums by at most 1 together.
 */
@NullMarked
record RankedPairs(double right, double wrong) {
  /** A row's probability of the positive class, and whether it has that class. */
  record Row(double probability, boolean positive) {}

  /** The rows of one record share a weight of 1. One without a probability counts as nothing. */
  static RankedPairs of(int[][] records, IntFunction<Row> rows) {
    Map<Double, double[]> byProbability = new TreeMap<>(); // negative and positive weights
    for (int[] record : records) {
      for (int index : record) {
        Row row = rows.apply(index);
        if (Double.isFinite(row.probability())) {
          double[] weights = byProbability.computeIfAbsent(row.probability(), any -> new double[2]);
          weights[row.positive() ? 1 : 0] += 1.0 / record.length;
        }
      }
    }
    double negatives = 0;
    double positives = 0;
    double right = 0;
    for (double[] tied : byProbability.values()) {
      right += tied[1] * (negatives + tied[0] / 2);
      negatives += tied[0];
      positives += tied[1];
    }
    return new RankedPairs(
        right / records.length, (positives * negatives - right) / records.length);
  }
}
