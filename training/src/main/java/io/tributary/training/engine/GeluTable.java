package io.tributary.training.engine;

import java.util.function.DoubleUnaryOperator;

/**
 * GELU is x · Φ(x). Φ and GELU's slope stand in tables, between whose entries a line is drawn: that
 * is within 3e-7 of both. Beyond ±8 they are 0 and 1.
 */
public final class GeluTable {
  /** s and c of the approximation by tanh. */
  public static final double SCALE = 0.7978845608028654; // √(2/π)

  public static final double CUBIC = 0.044715;

  private static final int EDGE = 8;
  private static final int STEPS_A_UNIT = 1_024;
  private static final int MIDDLE = EDGE * STEPS_A_UNIT;
  private static final float INSIDE = EDGE - 1f / STEPS_A_UNIT;

  /** Φ is the normal distribution. */
  public static final GeluTable BY_ERF =
      new GeluTable(x -> StrictMath.exp(-x * x / 2) / Math.sqrt(2 * Math.PI));

  /** Φ is (1 + tanh(s · (x + c·x³))) / 2. */
  public static final GeluTable BY_TANH =
      new GeluTable(x -> {
        double cubic = CUBIC * x * x;
        double tanh = StrictMath.tanh(SCALE * x * (1 + cubic));
        return (1 - tanh * tanh) * SCALE * (1 + 3 * cubic) / 2;
      });

  private final float[] gate = new float[2 * MIDDLE];
  private final float[] slope = new float[gate.length];

  /** Integrates Φ's derivative, by Simpson's rule. */
  private GeluTable(DoubleUnaryOperator density) {
    double step = 1.0 / STEPS_A_UNIT;
    double sum = 0;
    for (int i = 2; i < gate.length; i++) {
      double x = (i - MIDDLE) * step;
      double here = density.applyAsDouble(x);
      sum +=
          step
              / 6
              * (density.applyAsDouble(x - step) + 4 * density.applyAsDouble(x - step / 2) + here);
      gate[i] = (float) sum;
      slope[i] = (float) (sum + x * here);
    }
  }

  /**
   * Multiplies n factors by Φ(x), or by GELU's slope at x; the other three arrays are overwritten.
   *
   * <p>Casts between float and int cost more than all the rest: adding 2^23 rounds without one. The
   * table is read in a loop of its own, so that Java computes the others with vectors.
   */
  public void multiply(
      boolean bySlope, float[] x, float[] below, float[] above, float[] factor, int n) {
    float[] table = bySlope ? slope : gate;
    for (int i = 0; i < n; i++) {
      x[i] = Math.max(-INSIDE, Math.min(INSIDE, x[i]));
    }
    for (int i = 0; i < n; i++) {
      float steps = x[i] * STEPS_A_UNIT;
      float entry = (steps - 0.5f) + (0x1p23f + MIDDLE);
      below[i] = entry;
      x[i] = steps - (entry - (0x1p23f + MIDDLE));
    }
    lookUp(table, below, 1, above, n);
    lookUp(table, below, 0, below, n);
    for (int i = 0; i < n; i++) {
      factor[i] *= below[i] + x[i] * (above[i] - below[i]);
    }
  }

  private static void lookUp(float[] table, float[] entries, int next, float[] values, int n) {
    for (int i = 0; i < n; i++) {
      values[i] = table[(Float.floatToRawIntBits(entries[i]) + next) & (table.length - 1)];
    }
  }
}
