package io.tributary.client.draft;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Finds a column that predicts the label almost perfectly by itself, on evenly spaced rows. */
final class LabelLeakage {
  private static final int SAMPLED_ROWS = 10_000;
  private static final int LEAST_ROWS = 20;

  /** With fewer rows outside the largest class, a perfect split may be chance. */
  private static final int LEAST_MINORITY = 5;

  /** Share of the errors of always answering the largest class that may remain. */
  private static final double REMAINING_ERRORS = 0.1;

  private static final double CORRELATION = 0.98;

  private final int[] rows;
  private final double[] labels;
  // One person's extremes would make a correlation by themselves.
  private final double[] limitedLabels;
  private final boolean numeric;

  private record Pair(double x, double y) {}

  LabelLeakage(ColumnProfile label, boolean numeric, int tableRows) {
    int count = Math.min(SAMPLED_ROWS, tableRows);
    this.rows = IntStream.range(0, count).map(i -> (int) ((long) i * tableRows / count)).toArray();
    this.labels = label.sample(rows, numeric);
    this.limitedLabels = numeric ? new DraftedNumber(label).limited(labels) : labels;
    this.numeric = numeric;
  }

  boolean isIn(ColumnProfile column) {
    double[] cells = column.sample(rows, column.holdsAmounts());
    boolean few =
        !column.holdsAmounts() || 5 * column.distinctNumbers() <= Math.min(rows.length, 100);
    if (numeric) {
      return (column.holdsAmounts()
              && correlates(pairs(new DraftedNumber(column).limited(cells), limitedLabels)))
          || (few && byThresholds(pairs(labels, cells)));
    }
    // A date of death gives the label away by being there.
    double[] groups =
        DoubleStream.of(cells)
            .map(cell -> Double.isNaN(cell) ? Double.MAX_VALUE : few ? cell : 0)
            .toArray();
    return byGroups(pairs(groups, labels))
        || (few ? byGroups(pairs(cells, labels)) : byThresholds(pairs(cells, labels)));
  }

  private static List<Pair> pairs(double[] x, double[] y) {
    return IntStream.range(0, x.length)
        .filter(i -> !Double.isNaN(x[i] + y[i]))
        .mapToObj(i -> new Pair(x[i], y[i]))
        .toList();
  }

  private static long largestClass(List<Pair> pairs) {
    return pairs.stream()
        .collect(Collectors.groupingBy(Pair::y, Collectors.counting()))
        .values()
        .stream()
        .reduce(0L, Math::max);
  }

  private static boolean isNearlyAll(long right, List<Pair> pairs) {
    long minority = pairs.size() - largestClass(pairs);
    return pairs.size() >= LEAST_ROWS
        && minority >= LEAST_MINORITY
        && pairs.size() - right <= REMAINING_ERRORS * minority;
  }

  /** Whether each x has one class y. */
  private static boolean byGroups(List<Pair> pairs) {
    return isNearlyAll(
        pairs.stream().collect(Collectors.groupingBy(Pair::x)).values().stream()
            .mapToLong(LabelLeakage::largestClass)
            .sum(),
        pairs);
  }

  /** Whether each class y has its own interval of x. */
  private static boolean byThresholds(List<Pair> pairs) {
    Map<Double, Double> means =
        pairs.stream().collect(Collectors.groupingBy(Pair::y, Collectors.averagingDouble(Pair::x)));
    List<Double> classes =
        means.keySet().stream().sorted(Comparator.comparing(means::get)).toList();
    long[] right =
        new long[classes.size()]; // most rows so far, if the current interval is this class's
    double previous = Double.NaN;
    for (Pair pair : pairs.stream().sorted(Comparator.comparingDouble(Pair::x)).toList()) {
      for (int c = 1; pair.x() != previous && c < right.length; c++) {
        right[c] = Math.max(right[c], right[c - 1]);
      }
      right[classes.indexOf(pair.y())]++;
      previous = pair.x();
    }
    return isNearlyAll(LongStream.of(right).max().orElse(0), pairs);
  }

  private static boolean correlates(List<Pair> pairs) {
    double meanX = pairs.stream().mapToDouble(Pair::x).average().orElse(0);
    double meanY = pairs.stream().mapToDouble(Pair::y).average().orElse(0);
    double xy = 0;
    double xx = 0;
    double yy = 0;
    for (Pair pair : pairs) {
      xy += (pair.x() - meanX) * (pair.y() - meanY);
      xx += (pair.x() - meanX) * (pair.x() - meanX);
      yy += (pair.y() - meanY) * (pair.y() - meanY);
    }
    return pairs.size() >= LEAST_ROWS && Math.abs(xy) > CORRELATION * Math.sqrt(xx * yy);
  }
}
