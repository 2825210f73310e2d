package io.tributary.common.head;

import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.SumsRefusedException;
import io.tributary.common.random.CounterRandom;
import java.util.Arrays;
import java.util.stream.Stream;

/**
 * What one site sends in an exchange, or the total of all sites. The <em>census</em> describes the
 * vectors, and every later exchange gives the loss and the gradient of the offered head.
 */
public final class HeadSums {
  /** The census gives the vectors' covariance along so many random directions. */
  private static final int DIRECTIONS = 32;

  /** Binary places of a sum in one word, which then holds up to four billion. */
  private static final int PLACES = 20;

  /** The curvature only guides the steps, and of many classes most have less for a record. */
  private static final double NEGLIGIBLE = 1e-4;

  private static final int COUNTS = 3;
  private static final int REALS = 3;

  private final HeadShape shape;
  private final boolean census;
  private final float[][] directions;
  private double[] widened = {};

  long records;
  long validationRecords;

  /** How many sites keep their training loss to themselves. */
  long withholding;

  double loss;
  double validationLoss;

  /** In the census, the sum of the vectors' squared lengths. */
  double squares;

  /** In the census, the sum of each output's targets. */
  final double[] byOutput;

  /**
   * Weighted sums of the vectors, each with a 1 appended. In the census the weights are a vector's
   * projection on each direction, and lastly 1. Later they are each output's slope of the loss, and
   * then its curvature.
   */
  final double[][] rows;

  /** Begins at zero. */
  public HeadSums(HeadShape shape, boolean census) {
    this.shape = shape;
    this.census = census;
    this.directions = census ? directions(shape) : new float[0][];
    this.byOutput = new double[shape.outputs()];
    this.rows = new double[rowCount(shape, census)][shape.width() + 1];
  }

  static int directionCount(HeadShape shape) {
    return Math.min(DIRECTIONS, shape.width());
  }

  private static int rowCount(HeadShape shape, boolean census) {
    return census ? directionCount(shape) + 1 : 2 * shape.outputs();
  }

  /** They are the same at all sites, and each has a length of about 1. */
  static float[][] directions(HeadShape shape) {
    CounterRandom random = new CounterRandom(0, "tributary.head.directions");
    float[][] directions = new float[directionCount(shape)][shape.width()];
    for (float[] direction : directions) {
      for (int i = 0; i < direction.length; i++) {
        direction[i] = (float) (random.nextGaussian() / Math.sqrt(direction.length));
      }
    }
    return directions;
  }

  /** Adds a training record. It has one target for each output, so a class is one-hot. */
  public void addTraining(float[] head, float[] vector, float[] targets, double weight) {
    double[] extended = Dense.extended(vector);
    records++;
    if (census) {
      squares += Dense.dot(vector, vector);
      for (int row = 0; row < rows.length; row++) {
        Dense.add(
            rows[row], row < directions.length ? Dense.dot(directions[row], vector) : 1, extended);
      }
      Arrays.setAll(byOutput, output -> byOutput[output] + weight * targets[output]);
      return;
    }
    double[] answers = logits(head, extended);
    loss += weight * shape.predict(answers, targets);
    for (int output = 0; output < answers.length; output++) {
      double answer = answers[output];
      double curvature = shape.loss() == HeadShape.Loss.SQUARED ? 1 : answer * (1 - answer);
      if (curvature > NEGLIGIBLE) {
        Dense.add(rows[answers.length + output], weight * curvature, extended);
      }
      Dense.add(rows[output], weight * (answer - targets[output]), extended);
    }
  }

  /** Adds a validation record, of which only the loss counts. */
  public void addValidation(float[] head, float[] vector, float[] targets, double weight) {
    validationRecords++;
    validationLoss += weight * shape.predict(logits(head, Dense.extended(vector)), targets);
  }

  /** All records have one head. Widening it for each would take most of an exchange's time. */
  private double[] logits(float[] head, double[] extended) {
    if (widened.length == 0) {
      widened = Dense.extended(head);
    }
    double[] logits = new double[shape.outputs()];
    Arrays.setAll(logits, output -> Dense.dot(widened, shape.row(output), extended));
    return logits;
  }

  /** Multiplies the gradient, as a simulated attacker does. */
  public void scaleGradient(double factor) {
    for (int output = 0; !census && output < shape.outputs(); output++) {
      Dense.add(rows[output], factor - 1, rows[output]);
    }
  }

  /** Leaves the training loss out. The solver then judges its steps by the gradients alone. */
  public void withholdTrainingLoss() {
    loss = 0;
    withholding = 1;
  }

  /** Leaves the validation set out, so that other sites choose the ridge. */
  public void withholdValidation() {
    validationLoss = 0;
    validationRecords = 0;
  }

  /** Returns the length of {@link #words()}. */
  public static int wordCount(HeadShape shape, boolean census) {
    return COUNTS
        + REALS * SumWriter.REAL_WORDS
        + shape.outputs()
        + rowCount(shape, census) * (shape.width() + 1);
  }

  /**
   * Returns the sums as integers, which add up exactly.
   *
   * @throws SumsRefusedException if one is too large, or no number
   */
  public long[] words() {
    SumWriter out = new SumWriter(wordCount(shape, census));
    out.wholes(new long[] {records, validationRecords, withholding});
    out.reals(new double[] {loss, validationLoss, squares});
    fixedPointParts()
        .flatMapToDouble(Arrays::stream)
        .forEachOrdered(
            sum ->
                out.whole(
                    Double.isNaN(sum) ? Long.MAX_VALUE : Math.round(Math.scalb(sum, PLACES))));
    return out.words();
  }

  /** Reads one site's {@link #words()}, or their total. */
  public static HeadSums read(HeadShape shape, boolean census, long[] words) {
    SumReader in = new SumReader(words);
    HeadSums sums = new HeadSums(shape, census);
    sums.records = in.whole();
    sums.validationRecords = in.whole();
    sums.withholding = in.whole();
    sums.loss = in.real();
    sums.validationLoss = in.real();
    sums.squares = in.real();
    sums.fixedPointParts()
        .forEachOrdered(part -> Arrays.setAll(part, i -> Math.scalb((double) in.whole(), -PLACES)));
    return sums;
  }

  private Stream<double[]> fixedPointParts() {
    return Stream.concat(Stream.of(byOutput), Arrays.stream(rows));
  }
}
