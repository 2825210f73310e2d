package io.tributary.common.analysis.survival;

import io.tributary.common.analysis.Cholesky;
import io.tributary.common.analysis.Distributions;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.result.ChiSquaredTest;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Observed minus expected events by group, and their covariance. Those of strata add up. */
final class LogRank {
  private final double[] excess;
  private final double[] variance; // the lower triangle

  LogRank(int groups) {
    excess = new double[groups];
    variance = new double[Cholesky.entries(groups)];
  }

  LogRank(int groups, SumReader sums) {
    excess = sums.reals(groups);
    variance = sums.reals(Cholesky.entries(groups));
  }

  static int numbers(int groups) {
    return groups + Cholesky.entries(groups);
  }

  /** Adds one time. */
  void add(long[] atRisk, long[] events) {
    double n = (double) LongStream.of(atRisk).sum();
    double d = (double) LongStream.of(events).sum();
    for (int g = 0, entry = 0; d > 0 && g < excess.length; g++) {
      excess[g] += events[g] - d * atRisk[g] / n;
      for (int h = 0; n > 1 && h <= g; h++) {
        variance[entry++] +=
            d * (n - d) / (n - 1) * atRisk[g] / n * ((g == h ? n : 0) - atRisk[h]) / n;
      }
    }
  }

  void write(SumWriter sums) {
    sums.reals(excess);
    sums.reals(variance);
  }

  double excess(int group) {
    return excess[group];
  }

  /** Null if no two groups are ever at risk together. */
  @Nullable ChiSquaredTest test(String name) {
    int last = excess.length - 1; // of the groups that count; it follows from the others
    while (last > 0 && variance[Cholesky.entries(last) + last] == 0) {
      last--;
    }
    Cholesky factor = new Cholesky(last, variance);
    return factor.kept().isEmpty()
        ? null
        : Distributions.chiSquared(name, factor.inverseForm(excess), factor.kept().size());
  }
}
