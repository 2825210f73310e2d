package io.tributary.common.head;

import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.SumsRefusedException;
import io.tributary.common.random.CounterRandom;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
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

  /** The rows of a large head are most of the traffic, so their words are shorter. */
  private static final int SHORT_PLACES = 18;

  static final int SHORT_BITS = 45;

  /** The curvature only guides the steps, and of many classes most have less for a record. */
  private static final double NEGLIGIBLE = 1e-4;

  private static final int COUNTS = 3;
  private static final int REALS = 3;

  private final HeadShape shape;
  private final boolean census;
  private final float[][] directions;
  private float[] lastHead = {};
  private double[] widened = {};

  long records;
  long validationRecords;

  /** How many sites keep their training loss to themselves. */
  long withholding;

  double loss;
  double validationLoss;

  /** In the census, the sum of the vectors' squared lengths. */
  double squares;

  /** In the census, the sum of each output's targets. Later a large head has its curvature here. */
  final double[] byOutput;

  /**
   * Weighted sums of the vectors, each with a 1 appended. In the census the weights are a vector's
   * projection on each direction, and lastly 1. Later they are each output's slope of the loss, and
   * then its curvature.
   */
  final double[][] rows;

  /** A large head has its slopes here and not in {@link #rows}, and in the census its targets. */
  private IntFunction<double[]> largeRows;

  /** Begins at zero. */
  public HeadSums(HeadShape shape, boolean census) {
    this.shape = shape;
    this.census = census;
    this.directions = census ? directions(shape) : new float[0][];
    this.byOutput = new double[shape.outputs()];
    this.rows = new double[rowCount(shape, census)][shape.width() + 1];
    Map<Integer, double[]> added = new HashMap<>();
    this.largeRows = output -> added.computeIfAbsent(output, any -> new double[shape.width() + 1]);
  }

  double[] rowOf(int output) {
    return shape.isLarge() ? largeRows.apply(output) : rows[output];
  }

  double curvature(int output) {
    return shape.isLarge() ? byOutput[output] : rows[shape.outputs() + output][shape.width()];
  }

  static int directionCount(HeadShape shape) {
    return Math.min(DIRECTIONS, shape.width());
  }

  private static int rowCount(HeadShape shape, boolean census) {
    return census ? directionCount(shape) + 1 : shape.isLarge() ? 0 : 2 * shape.outputs();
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
    RecordVector extended = RecordVector.of(vector);
    records++;
    if (census) {
      squares += extended.dot(vector);
      for (int row = 0; row < rows.length; row++) {
        extended.addTo(rows[row], row < directions.length ? extended.dot(directions[row]) : 1);
      }
      for (int output = 0; output < targets.length; output++) {
        byOutput[output] += weight * targets[output];
        if (targets[output] != 0 && shape.isLarge()) {
          extended.addTo(rowOf(output), weight * targets[output]);
        }
      }
      return;
    }
    double[] answers = logits(head, extended);
    loss += weight * shape.predict(answers, targets);
    for (int output = 0; output < answers.length; output++) {
      double answer = answers[output];
      double curvature = shape.curvature(answer);
      if (shape.isLarge()) {
        byOutput[output] += weight * curvature;
      } else if (curvature > NEGLIGIBLE || shape.link() != null) {
        extended.addTo(rows[answers.length + output], weight * curvature);
      }
      extended.addTo(rowOf(output), weight * (answer - targets[output]));
    }
  }

  /** Adds a validation record, of which only the loss counts. */
  public void addValidation(float[] head, float[] vector, float[] targets, double weight) {
    validationRecords++;
    validationLoss += weight * shape.predict(logits(head, RecordVector.of(vector)), targets);
  }

  /** Counts records whose rows the caller computes, with their weighted loss. */
  public void addLoss(boolean training, int count, double sum) {
    if (training) {
      records += count;
      loss += sum;
    } else {
      validationRecords += count;
      validationLoss += sum;
    }
  }

  /**
   * Adds an output's two rows for such records. Of the second, a large head needs only the last
   * value.
   */
  public void addRows(int output, float[] bySlope, float[] byCurvature) {
    Dense.add(rowOf(output), bySlope);
    if (shape.isLarge()) {
      byOutput[output] += byCurvature[byCurvature.length - 1];
    } else {
      Dense.add(rows[shape.outputs() + output], byCurvature);
    }
  }

  /** Records share their head. Widening it for each would take most of an exchange's time. */
  @SuppressWarnings("ReferenceEquality")
  private double[] logits(float[] head, RecordVector extended) {
    if (head != lastHead) {
      lastHead = head;
      widened = Dense.extended(head);
    }
    double[] logits = new double[shape.outputs()];
    Arrays.setAll(logits, output -> extended.dot(widened, shape.row(output)));
    return logits;
  }

  /** Multiplies the gradient, as a simulated attacker does. */
  public void scaleGradient(double factor) {
    if (census) {
      return;
    }
    double[][] slopes =
        IntStream.range(0, shape.outputs()).mapToObj(this::rowOf).toArray(double[][]::new);
    for (double[] row : slopes) {
      Dense.add(row, factor - 1, row);
    }
    largeRows = output -> slopes[output];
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
        + rowCount(shape, census) * (shape.width() + 1)
        + shortWords(shape);
  }

  static int shortWords(HeadShape shape) {
    return shape.isLarge() ? shape.size() : 0;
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
        .forEachOrdered(sum ->
            out.whole(Double.isNaN(sum) ? Long.MAX_VALUE : Math.round(Math.scalb(sum, PLACES))));
    for (int output = 0; shape.isLarge() && output < shape.outputs(); output++) {
      for (double sum : rowOf(output)) {
        double scaled = sum * (1 << SHORT_PLACES);
        out.whole(
            Math.abs(scaled) < (double) (1L << SHORT_BITS) ? Math.round(scaled) : Long.MAX_VALUE);
      }
    }
    return out.words();
  }

  /** Reads one site's {@link #words()}, or their total. */
  public static HeadSums read(HeadShape shape, boolean census, long[] words) {
    return read(shape, census, index -> words[index]);
  }

  /** The same from words that are fetched when they are needed. */
  static HeadSums read(HeadShape shape, boolean census, IntToLongFunction words) {
    int first = wordCount(shape, census) - shortWords(shape);
    SumReader in = new SumReader(IntStream.range(0, first).mapToLong(words).toArray());
    HeadSums sums = new HeadSums(shape, census);
    sums.largeRows =
        output -> {
          double[] row = new double[shape.width() + 1];
          int at = first + shape.row(output);
          for (int i = 0; i < row.length; i++) {
            row[i] = (double) words.applyAsLong(at + i) / (1 << SHORT_PLACES);
          }
          return row;
        };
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
