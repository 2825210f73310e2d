package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.Moments;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Method;
import java.util.stream.DoubleStream;
import org.apache.commons.math3.special.Gamma;

/** The likelihood of a linear, logistic or Poisson model on a site's rows. */
final class GlmLikelihood {
  /** Rows that are added together: they stay in the cache, and rounding errors stay small. */
  private static final int BLOCK = 512;

  /**
   * A step that leads beyond this log of a mean has a huge deviance and is halved; its sums must
   * still be finite.
   */
  private static final double MAX_LOG_MEAN = 45;

  private final Method method;
  private final double[] outcome;
  private final double[] offset;
  private final double[] weights = new double[BLOCK];
  private final double[] residuals = new double[BLOCK];

  GlmLikelihood(AnalysisRules rules, SiteRows rows, Moments pooled) {
    method = rules.method();
    double[] given = outcome(rules, rows);
    outcome =
        method == Method.LINEAR
            ? DoubleStream.of(given).map(y -> (y - pooled.mean()) / pooled.scale()).toArray()
            : given;
    offset = offset(rules, rows);
  }

  /** A linear model's offset is taken from its outcome. */
  static double[] outcome(AnalysisRules rules, SiteRows rows) {
    double[] given =
        DoubleStream.of(rows.column(rules.outcome().name()))
            .map(y -> Factor.transformed(rules.outcome(), y))
            .toArray();
    return rules.method() == Method.LINEAR
        ? Vectors.combined(
            new double[][] {given, offset(rules, rows)}, new double[] {1, -1}, given.length)
        : given;
  }

  static double[] offset(AnalysisRules rules, SiteRows rows) {
    if (rules.exposure() != null) {
      return DoubleStream.of(rows.column(rules.exposure())).map(StrictMath::log).toArray();
    }
    return rules.offset() == null ? new double[rows.count()] : rows.column(rules.offset());
  }

  /** Computes y log y − y − log y!, by Stirling's series where the terms would cancel. */
  static double saturatedPoisson(double y) {
    if (y > 1_000) {
      return -StrictMath.log(2 * Math.PI * y) / 2 - 1 / (12 * y);
    }
    return y == 0 ? 0 : y * StrictMath.log(y) - y - Gamma.logGamma(y + 1);
  }

  /** The derivatives by these columns at a linear predictor. */
  Derivatives at(double[] eta, double[][] columns, boolean first) {
    Derivatives sums = new Derivatives(columns.length);
    double[] weighted = new double[BLOCK];
    for (int from = 0; from < eta.length; from += BLOCK) {
      int length = Math.min(BLOCK, eta.length - from);
      sums.deviance += weigh(eta, from, length, first);
      for (int j = 0, entry = 0; j < columns.length; j++) {
        sums.score[j] += Vectors.dot(residuals, columns[j], from, length);
        weigh(columns[j], from, length, weighted);
        for (int k = 0; k <= j; k++) {
          sums.information[entry++] += Vectors.dot(weighted, columns[k], from, length);
        }
      }
    }
    return sums;
  }

  private void weigh(double[] column, int from, int length, double[] into) {
    for (int i = 0; i < length; i++) {
      into[i] = weights[i] * column[from + i];
    }
  }

  /** Fills weights and residuals of a block, and returns its deviance. */
  private double weigh(double[] eta, int from, int length, boolean first) {
    double deviance = 0;
    for (int i = 0, row = from; i < length; i++, row++) {
      deviance +=
          method == Method.LINEAR
              ? linear(i, outcome[row], eta[row])
              : method == Method.LOGISTIC
                  ? logistic(i, outcome[row], eta[row])
                  : poisson(i, outcome[row], Math.min(MAX_LOG_MEAN, eta[row] + offset[row]), first);
    }
    return deviance;
  }

  private double linear(int i, double y, double eta) {
    weights[i] = 1;
    residuals[i] = y - eta;
    return residuals[i] * residuals[i];
  }

  private double logistic(int i, double y, double eta) {
    double sign = 2 * y - 1;
    double odds = StrictMath.exp(-Math.abs(eta));
    double likelier = 1 / (1 + odds);
    weights[i] = odds * likelier * likelier;
    residuals[i] = sign * (sign * eta < 0 ? likelier : odds * likelier);
    return 2 * (StrictMath.log1p(odds) + Math.max(0, -sign * eta));
  }

  private double poisson(int i, double y, double eta, boolean first) {
    double mean = StrictMath.exp(eta);
    // The first step is taken from means of y + 0.1, as in R. From the common mean, rates that lie
    // far apart would need a round for each factor of e.
    weights[i] = first ? y + 0.1 : mean;
    residuals[i] = y - weights[i] + (first ? weights[i] * (StrictMath.log(weights[i]) - eta) : 0);
    if (y == 0) {
      return 2 * mean;
    }
    double logRatio = eta - StrictMath.log(y);
    return 2 * y * (StrictMath.expm1(logRatio) - logRatio);
  }
}
