package io.tributary.common.head;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Gradient descent whose rate follows from the noise, so that no budget goes into trying rates. */
final class NoisyDescent {

  private static final double MAX_MOMENTUM = 0.85;

  private final HeadShape shape;

  // The largest of each row so far. If a site is lost, the rows of its classes then nearly stand
  // still.
  private final float[] records;
  private final float[] variances;

  private final float[] velocity;
  private final float[] previous;
  private final @Nullable MeasuredRate measured;
  private double caution = 1;

  NoisyDescent(HeadShape shape, NoisyVersion version) {
    this.measured = version == NoisyVersion.FIRST ? null : new MeasuredRate(shape);
    this.shape = shape;

    this.records = new float[shape.outputs()];
    this.variances = new float[shape.outputs()];
    this.velocity = new float[shape.size()];
    this.previous = new float[shape.size()];
  }

  void store(StoredFields fields) throws IOException {
    caution = fields.real(caution);
    for (float[] values : List.of(records, variances, velocity, previous)) {
      fields.floats(values);
    }
    if (measured != null) {
      measured.store(fields);
    }
  }

  /** Notes how much the sites of an exchange have for each row. */
  void observe(NoisyHeadSums sums) {
    for (int row = 0; row < records.length; row++) {
      records[row] = Math.max(records[row], (float) sums.records[row]);
      variances[row] = Math.max(variances[row], (float) sums.variances[row]);
    }
  }

  /** Whether the sites that had most of a class are away. */
  boolean lacks(NoisyHeadSums sums, int row) {
    double mostLeft =
        IntStream.range(0, variances.length)
            .mapToDouble(i -> sums.variances[i] / variances[i])
            .max()
            .orElseThrow();
    return sums.variances[row] / variances[row] < mostLeft / 2;
  }

  /**
   * Returns a step for standardized vectors. Where the noise would allow a higher rate than is
   * stable, as at large sites, momentum makes up for it.
   *
   * @param logitNoise the deviation that the step's noise may add to a logit
   * @param guess of the highest stable rate for the mean gradient
   */
  float[] step(
      NoisyHeadSums sums, double logitNoise, double guess, NoisyClasses classes, int stepsLeft) {
    float[] step = new float[shape.size()];
    for (int i = 0; i < step.length; i++) {
      step[i] = (float) sums.values[i];
    }
    boolean knowsCurvature = measured != null && measured.measure(sums, previous, guess / caution);
    if (!knowsCurvature
        && Dense.dot(step, previous)
            < -Math.sqrt(Dense.dot(step, step) * Dense.dot(previous, previous)) / 2) {
      caution *= 2; // the gradient has turned round, so the last step was too long
    }
    System.arraycopy(step, 0, previous, 0, step.length);
    double stable = measured == null ? guess : guess * measured.factor();
    boolean limited = false;

    for (int row = 0; row < records.length; row++) {
      double wanted = classes.rate(row) * logitNoise / Math.sqrt(variances[row]);
      double rate =
          Math.min(wanted, Math.min(1, classes.rate(row)) * stable / records[row]) / caution;
      limited |= rate < wanted / caution;
      double momentum = Math.min(MAX_MOMENTUM, 1 - rate / wanted);
      for (int i = shape.row(row); i <= shape.bias(row); i++) {
        velocity[i] = (float) (momentum * velocity[i] - rate * step[i]);
        step[i] = (float) (momentum * velocity[i] - rate * step[i]);
      }
    }
    if (measured != null) {
      measured.took(step, sums, limited, stepsLeft);
    }
    return step;
  }
}
