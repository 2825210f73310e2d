package io.tributary.training.backend.cpu;

import io.tributary.training.engine.GeluTable;
import io.tributary.training.kernels.Simd;

/**
 * GELU is x · Φ(x). Both forms need one exponential, and else short loops that Java computes with
 * vectors.
 */
enum Gelu {
  /** Φ is the normal distribution, by formula 26.2.17 of Abramowitz and Stegun. */
  BY_ERF {
    @Override
    void at(float[] x, float[] gates, float[] slopes) {
      int n = x.length;
      for (int i = 0; i < n; i++) {
        slopes[i] = x[i] * x[i];
        gates[i] = 1 / (1 + 0.2316419f * Math.abs(x[i]));
      }
      Simd.KERNELS.exp(slopes, (float) -LOG_TWO_PI, -0.5f, n); // the density
      for (int i = 0; i < n; i++) {
        float t = gates[i];
        gates[i] =
            t
                * (0.31938154f
                    + t * (-0.35656378f + t * (1.7814779f + t * (-1.8212559f + t * 1.3302745f))));
      }
      for (int i = 0; i < n; i++) { // the quotient is the sign of x
        gates[i] = 0.5f + (0.5f - gates[i] * slopes[i]) * (x[i] / (Math.abs(x[i]) + 1e-20f));
      }
      for (int i = 0; i < n; i++) {
        slopes[i] = gates[i] + x[i] * slopes[i];
      }
    }
  },
  /** Φ is (1 + tanh u) / 2, which is the sigmoid of 2u. */
  BY_TANH {
    @Override
    void at(float[] x, float[] gates, float[] slopes) {
      for (int i = 0; i < x.length; i++) {
        gates[i] = x[i] * (LINEAR + CUBIC * x[i] * x[i]);
      }
      Vectors.sigmoid(gates);
      for (int i = 0; i < x.length; i++) {
        slopes[i] = gates[i] * (1 + (1 - gates[i]) * x[i] * (LINEAR + 3 * CUBIC * x[i] * x[i]));
      }
    }
  };
  private static final double LOG_TWO_PI = StrictMath.log(2 * Math.PI);
  private static final float LINEAR = (float) (2 * GeluTable.SCALE);
  private static final float CUBIC = (float) (2 * GeluTable.SCALE * GeluTable.CUBIC);

  /** Writes Φ and GELU's slope. */
  abstract void at(float[] x, float[] gates, float[] slopes);
}
