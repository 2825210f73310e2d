package io.tributary.common.head;

import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;

/**
 * Minimizes the summed loss plus {@code ridge / 2} times the squared weights, one evaluation at a
 * time. All heads here are {@linkplain FeatureSpace standardized}.
 */
final class Descent {
  /** The ridge on the bias of a class that no record has, or all. It would grow without end. */
  private static final double LONE_BIAS_RIDGE = 0.1;

  /** A record's least curvature in the first step. That of a rare class grows along the step. */
  private static final double FIRST_CURVATURE = 0.15;

  private final HeadShape shape;
  private final FeatureSpace space;
  private final Lbfgs memory;
  private final float[] biasRidges;

  // Of the last head that was accepted, and without the penalty.
  private float[] head;
  private float[] gradient;
  private double loss = Double.NaN; // NaN: any head is accepted

  /**
   * The head to evaluate next.
   *
   * @param gain the share of the objective that it is expected to save
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Trial(float[] head, double gain) {}

  Descent(HeadShape shape, FeatureSpace space) {
    this.shape = shape;
    this.space = space;
    this.memory = new Lbfgs(shape.size());
    this.biasRidges = new float[shape.outputs()];
    this.head = new float[shape.size()];
    this.gradient = new float[shape.size()];
  }

  void store(StoredFields fields) throws IOException {
    loss = fields.real(loss);
    fields.floats(biasRidges);
    fields.floats(head);
    fields.floats(gradient);
    memory.store(fields);
  }

  /** Forgets all that it knew of other vectors. */
  void begin(HeadSums census, float[] start) {
    for (int output = 0; output < biasRidges.length; output++) {
      double count = census.byOutput[output];
      boolean lone =
          switch (shape.loss()) {
            case SOFTMAX -> count == 0;
            case LOGISTIC -> count == 0 || count == (double) census.records;
            case SQUARED -> false;
          };
      biasRidges[output] = lone ? (float) LONE_BIAS_RIDGE : 0;
    }
    memory.clear();
    jumpTo(start);
  }

  /** Goes on from a head that is still to be evaluated. */
  void jumpTo(float[] start) {
    head = start.clone();
    loss = Double.NaN;
  }

  /** Whether it knows no curvature yet. Its first step is cautious, and so promises too little. */
  boolean isBlind() {
    return memory.isEmpty();
  }

  float[] head() {
    return head;
  }

  /** Accepts a head that has lowered the objective, or else returns one with a shorter step. */
  Optional<float[]> acceptOrShorten(float[] tried, HeadSums sums, double ridge) {
    float[] found = space.gradient(sums);
    if (!Double.isNaN(loss)) {
      float[] step = Dense.plus(tried, -1, head);
      memory.add(step, Dense.plus(found, -1, gradient));
      double before = Dense.dot(step, Dense.plus(gradient, 1, penalty(head, ridge)));
      double after = Dense.dot(step, Dense.plus(found, 1, penalty(tried, ridge)));
      boolean overshot =
          sums.withholding > 0
              ? after > -before / 4
              : after > 0 && objective(sums.loss, tried, ridge) > objective(loss, head, ridge);
      if (overshot && before < 0) {
        double share = Math.max(0.1, Math.min(0.5, before / (before - after)));
        return Optional.of(Dense.plus(head, share, step));
      }
    }
    head = tried;
    gradient = found;
    loss = sums.loss;
    return Optional.empty();
  }

  /** Steps from the head that was just accepted with these sums. */
  Trial next(HeadSums sums, double ridge) {
    float[] slope = Dense.plus(gradient, 1, penalty(head, ridge));
    float[] step =
        memory.divide(
            slope, vector -> penalty(vector, ridge), vector -> guess(vector, sums, ridge));
    return new Trial(
        Dense.plus(head, -1, step),
        Dense.dot(slope, step) / 2 / Math.max(Float.MIN_NORMAL, objective(loss, head, ridge)));
  }

  private double objective(double summedLoss, float[] at, double ridge) {
    return summedLoss + Dense.dot(at, penalty(at, ridge)) / 2;
  }

  /** Returns the penalty's gradient. */
  private float[] penalty(float[] at, double ridge) {
    float[] result = Dense.plus(new float[at.length], ridge, at);
    for (int output = 0; output < biasRidges.length; output++) {
      result[shape.bias(output)] = biasRidges[output] * at[shape.bias(output)];
    }
    return result;
  }

  /** Inverts the Hessian as if the outputs were independent. */
  private float[] guess(float[] vector, HeadSums sums, double ridge) {
    float[] result = vector.clone();
    shape.centre(result);
    for (int output = 0; output < shape.outputs(); output++) {
      double[] weighted = sums.rows[shape.outputs() + output];
      double least = memory.isEmpty() ? FIRST_CURVATURE * sums.records : LONE_BIAS_RIDGE;
      double curvature = Math.max(least, weighted[shape.width()]) + biasRidges[output];
      // The records near a class's boundary lie off centre, which couples its weights and its bias.
      float[] offset =
          Dense.plus(
              new float[shape.width()],
              shape.hasBias() ? 1 / curvature : 0,
              space.standardizedSum(weighted));
      float bias = result[shape.bias(output)];
      float[] weights = Arrays.copyOfRange(result, shape.row(output), shape.bias(output));
      weights = space.divide(Dense.plus(weights, -bias, offset), curvature, ridge);
      System.arraycopy(weights, 0, result, shape.row(output), weights.length);
      result[shape.bias(output)] = (float) (bias / curvature - Dense.dot(offset, weights));
    }
    shape.centre(result);
    return result;
  }
}
