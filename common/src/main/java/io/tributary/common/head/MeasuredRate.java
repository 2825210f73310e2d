package io.tributary.common.head;

import java.io.IOException;

/**
 * Corrects the guess of the highest stable rate by how the gradient changes along each step, as
 * Barzilai and Borwein (1988) do. The rate rises until such a change stands out from the noise.
 */
final class MeasuredRate {
  private static final double GROWTH = 1.2;
  private static final double SAFETY = 0.7;

  /** A rate that rose in the last steps could overshoot without time to recover. */
  private static final int SETTLING_STEPS = 4;

  /** A sample of other sites changes the gradient too, and must not stop the descent. */
  private static final double MIN_FACTOR = 1.0 / 32;

  private final HeadShape shape;
  private final float[] lastStep;
  private double lastRecords;
  private double factor;

  MeasuredRate(HeadShape shape) {
    this.shape =
        shape; // The guess suits wide vectors, where no direction has much of the variance.
    this.factor = Math.min(1, Math.sqrt(shape.width()) / 16);
    this.lastStep = new float[shape.size()];
  }

  void store(StoredFields fields) throws IOException {
    lastRecords = fields.real(lastRecords);
    factor = fields.real(factor);
    fields.floats(lastStep);
  }

  /** Returns the multiple of the guess that is stable. */
  double factor() {
    return factor;
  }

  /** Compares a gradient with the one before. Returns false if other sites have summed it. */
  boolean measure(NoisyHeadSums sums, float[] previous, double guess) {
    if (sums.records() != lastRecords) {
      return false;
    }
    double squares = 0;
    double noise = 0;
    double along = 0;
    for (int row = 0; row < shape.outputs(); row++) {
      for (int i = shape.row(row); i <= shape.bias(row); i++) {
        double change = sums.values[i] - previous[i];
        squares += change * change / sums.records[row];
        noise += 2 * sums.variances[row] / sums.records[row];
        along += change * lastStep[i];
      }
    }
    if (along > 0 && squares > noise * (2 + 4 / Math.sqrt(shape.size()))) {
      factor = Math.max(MIN_FACTOR, Math.min(factor, SAFETY * along / (squares - noise) / guess));
    }
    return true;
  }

  /** Notes a step. Only a rate that has limited it may rise. */
  void took(float[] step, NoisyHeadSums sums, boolean limited, int stepsLeft) {
    if (limited && stepsLeft > SETTLING_STEPS && sums.records() == lastRecords) {
      factor *= GROWTH;
    }
    System.arraycopy(step, 0, lastStep, 0, step.length);
    lastRecords = sums.records();
  }
}
