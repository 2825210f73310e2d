package io.tributary.common.analysis.regression;

import java.util.function.IntToDoubleFunction;

/** The partial likelihood of one stratum, which is one site. */
final class CoxLikelihood {
  private CoxLikelihood() {}

  /** Σw, Σwx and the triangle of Σwxx′ over some rows, in one array. */
  private static final class Weighted {
    final double[] sums;

    Weighted(int size) {
      sums = new double[Derivatives.numbers(size)];
    }

    void add(double weight, double[] x) {
      sums[0] += weight;
      for (int j = 0, entry = 1 + x.length; j < x.length; j++) {
        sums[1 + j] += weight * x[j];
        for (int k = 0; k <= j; k++) {
          sums[entry++] += weight * x[j] * x[k];
        }
      }
    }

    void scale(double factor) {
      for (int i = 0; i < sums.length; i++) {
        sums[i] *= factor;
      }
    }
  }

  /**
   * The derivatives by these columns at a linear predictor; the deviance is −2 log L.
   *
   * @param eventWeights by row, the weight of an event at its time in score and information
   */
  static Derivatives at(
      double[] eta,
      double[][] columns,
      double[] event,
      int[] ends,
      boolean efron,
      IntToDoubleFunction eventWeights) {
    Derivatives sums = new Derivatives(columns.length);
    Weighted atRisk = new Weighted(columns.length);
    Weighted dying = new Weighted(columns.length);
    double[] x = new double[columns.length];
    double top = Double.NEGATIVE_INFINITY; // weights are relative to the largest, so none overflows
    int row = 0;
    for (int end : ends) {
      double highest = top;
      for (int i = row; i < end; i++) {
        highest = Math.max(highest, eta[i]);
      }
      if (highest > top) {
        atRisk.scale(StrictMath.exp(top - highest));
        top = highest;
      }
      double eventWeight = eventWeights.applyAsDouble(end - 1);
      int events = 0;
      for (; row < end; row++) {
        // Row 0 is in every risk set: what does not vary within them becomes exactly 0.
        for (int j = 0; j < x.length; j++) {
          x[j] = columns[j][row] - columns[j][0];
          sums.score[j] += eventWeight * event[row] * x[j];
        }
        double weight = StrictMath.exp(eta[row] - top);
        atRisk.add(weight, x);
        if (event[row] == 1) {
          events++;
          dying.add(weight, x);
          sums.deviance -= 2 * (eta[row] - top);
        }
      }
      for (int k = 0; k < events; k++) {
        addEvent(sums, atRisk.sums, dying.sums, efron ? (double) k / events : 0, eventWeight);
      }
      dying.scale(0);
    }
    return sums;
  }

  /** One event's denominator, with this share of the tied events gone from the risk set. */
  private static void addEvent(
      Derivatives sums, double[] atRisk, double[] dying, double gone, double eventWeight) {
    double total = atRisk[0] - gone * dying[0];
    double[] means = new double[sums.score.length];
    sums.deviance += 2 * StrictMath.log(total);
    for (int j = 0, entry = 0; j < means.length; j++) {
      means[j] = (atRisk[1 + j] - gone * dying[1 + j]) / total;
      sums.score[j] -= eventWeight * means[j];
      for (int k = 0; k <= j; k++, entry++) {
        int at = 1 + means.length + entry;
        sums.information[entry] +=
            eventWeight * ((atRisk[at] - gone * dying[at]) / total - means[j] * means[k]);
      }
    }
  }
}
