package io.tributary.common.head;

import java.io.IOException;
import java.util.function.UnaryOperator;

/**
 * The memory of L-BFGS (Liu and Nocedal, 1989). It keeps the changes of the gradient without the
 * penalty, so it stays valid when the ridge changes. A library's optimizer cannot be stored between
 * two evaluations, which a coordinator that may be killed needs.
 */
final class Lbfgs {
  private static final int MAX_PAIRS = 8;

  /** A large head keeps fewer pairs. */
  private static final int MAX_VALUES = 3 * HeadShape.MAX_COEFFICIENTS;

  private final float[][] steps; // the newest first
  private final float[][] changes;
  private int pairs;

  Lbfgs(int size) {
    this.steps = new float[Math.min(MAX_PAIRS, MAX_VALUES / size)][size];
    this.changes = new float[steps.length][size];
  }

  void store(StoredFields fields) throws IOException {
    pairs = fields.count(pairs);
    for (int i = 0; i < steps.length; i++) {
      fields.floats(steps[i]);
      fields.floats(changes[i]);
    }
  }

  boolean isEmpty() {
    return pairs == 0;
  }

  void clear() {
    pairs = 0;
  }

  /** Remembers a step and the change of the gradient over it, unless rounding has spoilt them. */
  void add(float[] step, float[] change) {
    if (Dense.dot(step, change) > 0) {
      System.arraycopy(steps, 0, steps, 1, steps.length - 1);
      System.arraycopy(changes, 0, changes, 1, changes.length - 1);
      steps[0] = step;
      changes[0] = change;
      pairs = Math.min(pairs + 1, steps.length);
    }
  }

  /**
   * Returns the gradient times the estimated inverse Hessian.
   *
   * @param penalty multiplies a vector by the penalty's Hessian
   * @param guess multiplies a vector by a first guess of the inverse Hessian
   */
  float[] divide(float[] gradient, UnaryOperator<float[]> penalty, UnaryOperator<float[]> guess) {
    float[] rest = gradient.clone();
    double[] shares = new double[pairs];
    double scale = 1;
    for (int i = 0; i < pairs; i++) {
      float[] change = Dense.plus(changes[i], 1, penalty.apply(steps[i]));
      double curvature = Dense.dot(steps[i], change);
      shares[i] = Dense.dot(steps[i], rest) / curvature;
      Dense.add(rest, -shares[i], change);
      if (i == 0) {
        scale = curvature / Dense.dot(change, guess.apply(change));
      }
    }
    float[] result = Dense.plus(new float[rest.length], scale, guess.apply(rest));
    for (int i = pairs - 1; i >= 0; i--) {
      float[] change = Dense.plus(changes[i], 1, penalty.apply(steps[i]));
      Dense.add(
          result, shares[i] - Dense.dot(change, result) / Dense.dot(steps[i], change), steps[i]);
    }
    return result;
  }
}
