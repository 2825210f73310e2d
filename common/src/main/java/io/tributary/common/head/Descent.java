package io.tributary.common.head;

import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;

/**
 * Minimizes the summed loss plus {@code ridge / 2} times the squared weights, one evaluation at a
 * time. All heads here are {@linkplain FeatureSpace standardized}.
 */
final class Descent {
  /** The ridge on the bias of a class that no record has, or all. It would grow without end. */
  private static final double LONE_BIAS_RIDGE = 0.1;

  /** It holds the biases of the present classes level with those of the absent ones. */
  private static final float CONTINUED_BIAS_RIDGE = 3;

  /** A record's least curvature in the first step. That of a rare class grows along the step. */
  private static final double FIRST_CURVATURE = 0.15;

  /** A large head's offsets are estimates. Trusted fully, they take about twice the exchanges. */
  private static final double DAMPING = 1.5;

  private final HeadShape shape;
  private final FeatureSpace space;
  private final Lbfgs memory;
  private final float[] biasRidges;
  private final UnaryOperator<Coefficients> scratch;
  private Coefficients classMeans; // of a large head

  // Of the last head that was accepted, and without the penalty.
  private Coefficients head;
  private Coefficients gradient;
  private double loss = Double.NaN; // NaN: any head is accepted

  /**
   * The head to evaluate next.
   *
   * @param gain the share of the objective that it is expected to save
   */
  record Trial(Coefficients head, double gain) {}

  Descent(HeadShape shape, FeatureSpace space, UnaryOperator<Coefficients> scratch) {
    this.scratch = scratch;
    this.shape = shape;
    this.space = space;
    this.memory = new Lbfgs(shape, scratch);
    this.biasRidges = new float[shape.outputs()];
    this.head = Coefficients.zeros(shape);
    this.gradient = head;
    this.classMeans = head;
  }

  void store(StoredFields fields) throws IOException {
    loss = fields.real(loss);
    fields.floats(biasRidges);
    head = fields.vector(head);
    gradient = fields.vector(gradient);
    memory.store(fields);
    if (shape.isLarge()) {
      classMeans = fields.vector(classMeans);
    }
  }

  /** Forgets all that it knew of other vectors. */
  void begin(HeadSums census, Coefficients start, boolean continues) {
    for (int output = 0; output < biasRidges.length; output++) {
      double count = census.byOutput[output];
      boolean lone =
          switch (shape.loss()) {
            case SOFTMAX -> count == 0;
            case LOGISTIC -> count == 0 || count == (double) census.records;
            case SQUARED -> false;
          };
      biasRidges[output] = continues ? CONTINUED_BIAS_RIDGE : lone ? (float) LONE_BIAS_RIDGE : 0;
    }
    if (shape.isLarge()) {
      classMeans =
          scratch.apply(
              space
                  .gradient(census)
                  .mapRows((output, sum) ->
                      Dense.times(
                          census.byOutput[output] > 0 ? 1 / census.byOutput[output] : 0, sum)));
    }
    memory.clear();
    jumpTo(start);
  }

  /** Goes on from a head that is still to be evaluated. */
  void jumpTo(Coefficients start) {
    head = start;
    loss = Double.NaN;
  }

  /** Whether it knows no curvature yet. Its first step is cautious, and so promises too little. */
  boolean isBlind() {
    return memory.isEmpty();
  }

  Coefficients head() {
    return head;
  }

  /** Accepts a head that has lowered the objective, or else returns one with a shorter step. */
  Optional<Coefficients> acceptOrShorten(Coefficients tried, HeadSums sums, double ridge) {
    Coefficients found = scratch.apply(space.gradient(sums));
    if (!Double.isNaN(loss)) {
      Coefficients step = tried.plus(-1, head);
      memory.add(step, found.plus(-1, gradient));
      double before = step.dot(gradient.plus(1, penalty(head, ridge)));
      double after = step.dot(found.plus(1, penalty(tried, ridge)));
      boolean overshot =
          sums.withholding > 0
              ? after > -before / 4
              : after > 0 && objective(sums.loss, tried, ridge) > objective(loss, head, ridge);
      if (overshot && before < 0) {
        double share = Math.max(0.1, Math.min(0.5, before / (before - after)));
        return Optional.of(head.plus(share, step));
      }
    }
    head = tried;
    gradient = found;
    loss = sums.loss;
    return Optional.empty();
  }

  /** Steps from the head that was just accepted with these sums. */
  Trial next(HeadSums sums, double ridge) {
    Coefficients slope = scratch.apply(gradient.plus(1, penalty(head, ridge)));
    Coefficients step =
        memory.divide(
            slope, vector -> penalty(vector, ridge), vector -> guess(vector, sums, ridge));
    return new Trial(
        head.plus(-1, step),
        slope.dot(step) / 2 / Math.max(Float.MIN_NORMAL, objective(loss, head, ridge)));
  }

  private double objective(double summedLoss, Coefficients at, double ridge) {
    return summedLoss + at.dot(penalty(at, ridge)) / 2;
  }

  /** Returns the penalty's gradient. */
  private Coefficients penalty(Coefficients at, double ridge) {
    return at.mapRows((output, row) -> {
      float[] result = Dense.times(ridge, row);
      result[shape.width()] = biasRidges[output] * row[shape.width()];
      return result;
    });
  }

  /** Inverts the Hessian as if the outputs were independent. */
  private Coefficients guess(Coefficients vector, HeadSums sums, double ridge) {
    IntFunction<float[]> weighted = weightedByCurvature(sums);
    double least = memory.isEmpty() ? FIRST_CURVATURE * sums.records : LONE_BIAS_RIDGE;
    Coefficients.RowChange divide =
        (output, row) -> {
          double curvature =
              Math.max(least, (shape.isLarge() ? DAMPING : 1) * sums.curvature(output))
                  + biasRidges[output];
          // The records near a class's boundary lie off centre, which couples its weights and its
          // bias.
          float[] offset = Dense.times(shape.hasBias() ? 1 / curvature : 0, weighted.apply(output));
          float bias = row[shape.width()];
          float[] weights =
              space.divide(
                  Dense.plus(Arrays.copyOf(row, shape.width()), -bias, offset), curvature, ridge);
          System.arraycopy(weights, 0, row, 0, weights.length);
          row[shape.width()] = (float) (bias / curvature - Dense.dot(offset, weights));
          return row;
        };
    return scratch.apply(vector.centred().mapRows(divide)).centred();
  }

  /**
   * Gives the sum of the vectors, each times its curvature for an output. Sites do not send that
   * for a large head. A record of another class has nearly the same slope as curvature, so only the
   * class's own records must be added to the gradient, and their mean stands in for them.
   */
  private IntFunction<float[]> weightedByCurvature(HeadSums sums) {
    if (!shape.isLarge()) {
      return output -> space.standardizedSum(sums.rows[shape.outputs() + output]);
    }
    IntFunction<float[]> slopes = gradient.rows();
    IntFunction<float[]> means = classMeans.rows();
    return output -> {
      float[] slope = slopes.apply(output);
      return Arrays.copyOf(
          Dense.plus(slope, sums.curvature(output) - slope[shape.width()], means.apply(output)),
          shape.width());
    };
  }
}
