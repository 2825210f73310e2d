package io.tributary.common.head;

import java.io.IOException;
import java.util.Arrays;
import java.util.function.UnaryOperator;

/**
 * The memory of L-BFGS (Liu and Nocedal, 1989). It keeps the changes of the gradient without the
 * penalty, so it stays valid when the ridge changes. A library's optimizer cannot be stored between
 * two evaluations, which a coordinator that may be killed needs.
 */
final class Lbfgs {
  private static final int MAX_PAIRS = 8;

  private static final int MIN_PAIRS = 3;

  /** How many values the steps of a large head may have on disk. Each exchange stores them. */
  private static final int MAX_STORED = 8_000_000;

  private final Coefficients[] steps; // the newest first
  private final Coefficients[] changes;
  private final UnaryOperator<Coefficients> scratch;
  private int pairs;

  Lbfgs(HeadShape shape, UnaryOperator<Coefficients> scratch) {
    int room = shape.isLarge() ? MAX_STORED : MIN_PAIRS * HeadShape.MAX_HELD;
    this.steps = new Coefficients[Math.max(MIN_PAIRS, Math.min(MAX_PAIRS, room / shape.size()))];
    Arrays.fill(steps, Coefficients.zeros(shape));
    this.changes = steps.clone();
    this.scratch = scratch;
  }

  void store(StoredFields fields) throws IOException {
    pairs = fields.count(pairs);
    for (int i = 0; i < steps.length; i++) {
      steps[i] = fields.vector(steps[i]);
      changes[i] = fields.vector(changes[i]);
    }
  }

  boolean isEmpty() {
    return pairs == 0;
  }

  void clear() {
    pairs = 0;
  }

  /** Remembers a step and the change of the gradient over it, unless rounding has spoilt them. */
  void add(Coefficients step, Coefficients change) {
    if (step.dot(change) > 0) {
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
  Coefficients divide(
      Coefficients gradient,
      UnaryOperator<Coefficients> penalty,
      UnaryOperator<Coefficients> guess) {
    Coefficients rest = gradient;
    double[] shares = new double[pairs];
    double[] curvatures = new double[pairs];
    double scale = 1;
    Coefficients[] penalized = new Coefficients[pairs];
    for (int i = 0; i < pairs; i++) {
      penalized[i] = scratch.apply(changes[i].plus(1, penalty.apply(steps[i])));
      curvatures[i] = steps[i].dot(penalized[i]);
      shares[i] = steps[i].dot(rest) / curvatures[i];
      rest = rest.plus(-shares[i], penalized[i]);
      if (i == 0) {
        scale = curvatures[i] / penalized[i].dot(guess.apply(penalized[i]));
      }
    }
    Coefficients result = guess.apply(rest).times(scale);
    for (int i = pairs - 1; i >= 0; i--) {
      result = result.plus(shares[i] - penalized[i].dot(result) / curvatures[i], steps[i]);
    }
    return scratch.apply(result);
  }
}
