package io.tributary.common.analysis;

import io.tributary.common.analysis.result.ChiSquaredTest;
import org.apache.commons.math3.distribution.TDistribution;
import org.apache.commons.math3.special.Beta;
import org.apache.commons.math3.special.Erf;
import org.apache.commons.math3.special.Gamma;

/** P values and critical values. Tails are computed as tails, so that 1e-200 has all its digits. */
public final class Distributions {
  private Distributions() {}

  /** The test of a statistic. */
  public static ChiSquaredTest chiSquared(String name, double statistic, int df) {
    double value = Math.max(0, statistic);
    return new ChiSquaredTest(name, value, df, Gamma.regularizedGammaQ(df / 2.0, value / 2));
  }

  /** Both tails of the normal distribution. */
  public static double normalP(double z) {
    return Erf.erfc(Math.abs(z) / Math.sqrt(2));
  }

  /** Both tails of Student's distribution. */
  public static double studentP(double t, long df) {
    return Math.abs(t) < 1
        ? 1 - Beta.regularizedBeta(t * t / (df + t * t), 0.5, df / 2.0)
        : Beta.regularizedBeta(df / (df + t * t), df / 2.0, 0.5);
  }

  /** Half of a normal interval, in standard errors. */
  public static double normalWidth(double confidence) {
    return Math.sqrt(2) * Erf.erfInv(confidence);
  }

  /** Half of Student's interval, in standard errors. */
  public static double studentWidth(double confidence, long df) {
    return -new TDistribution(null, (double) df, 1e-13)
        .inverseCumulativeProbability((1 - confidence) / 2);
  }
}
