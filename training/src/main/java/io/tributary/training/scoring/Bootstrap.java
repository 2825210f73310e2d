package io.tributary.training.scoring;

import io.tributary.common.scores.Interval;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/** The percentile bootstrap over records (Efron and Tibshirani, 1993). Its seed is fixed. */
public final class Bootstrap {
  /** With fewer records an interval would be much too narrow. */
  public static final int MIN_RECORDS = 10;

  public static final int RESAMPLES = 2_000;

  private static final double TAIL = 0.025;

  private Bootstrap() {}

  /**
   * Estimates statistics. One that is no finite number is left out.
   *
   * @param statistics computes them from how often each record counts
   */
  static Map<Metric, Estimate> of(int records, Function<int[], Map<Metric, Double>> statistics) {
    return inBlocks(records, 1, block -> List.of(statistics.apply(block[0])));
  }

  /**
   * The same for statistics that take several resamples at once. The size must divide their number.
   */
  static Map<Metric, Estimate> inBlocks(
      int records, int size, Function<int[][], List<Map<Metric, Double>>> statistics) {
    int[][] block = new int[size][records];
    Arrays.fill(block[0], 1);
    Map<Metric, Double> values = statistics.apply(new int[][] {block[0]}).get(0);
    List<Map<Metric, Double>> resampled = new ArrayList<>();
    SplittableRandom random = new SplittableRandom(0);
    while (records >= MIN_RECORDS && resampled.size() < RESAMPLES) {
      for (int[] weights : block) {
        Arrays.fill(weights, 0);
        for (int i = 0; i < records; i++) {
          weights[random.nextInt(records)]++;
        }
      }
      resampled.addAll(statistics.apply(block));
    }
    Map<Metric, Estimate> estimates = new EnumMap<>(Metric.class);
    values.forEach((metric, value) -> {
      if (Double.isFinite(value)) {
        estimates.put(
            metric,
            new Estimate(
                value,
                interval(
                    resampled.stream()
                        .mapToDouble(each -> each.getOrDefault(metric, Double.NaN)))));
      }
    });
    return estimates;
  }

  /**
   * There is none if many resamples have no value, or if it has no width, which would claim
   * certainty.
   */
  private static @Nullable Interval interval(DoubleStream resampled) {
    double[] sorted = resampled.filter(Double::isFinite).sorted().toArray();
    if (sorted.length < (1 - TAIL) * RESAMPLES) {
      return null;
    }
    int cut = (int) (TAIL * (sorted.length + 1));
    double lower = sorted[cut - 1];
    double upper = sorted[sorted.length - cut];
    return upper - lower > 1e-12 * Math.abs(upper) ? new Interval(lower, upper) : null;
  }
}
