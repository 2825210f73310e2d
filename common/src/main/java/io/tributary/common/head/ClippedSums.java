package io.tributary.common.head;

import io.tributary.common.privacy.NoisySum;
import io.tributary.common.privacy.SecretStream;
import java.util.Arrays;
import java.util.List;

/**
 * A site's sums in one private exchange. A record changes them by a norm below 1, whatever it holds
 * and whatever head, centre and scale the site was sent.
 */
public final class ClippedSums {
  /** The multiples of the head that {@link NoisyQuery#SCALE} scores. */
  static final List<Double> MULTIPLES = List.of(0.0, 0.35, 0.6, 1.0, 1.4, 2.0);

  // Each pair shares a norm of 1 between the two parts of a sum.
  static final double DIRECTION = 0.95;
  static final double LOG_DISTANCE = 0.3;
  static final double CENSUS_POSITION = 0.6;
  private static final double CENSUS_TARGETS = 0.8;

  // The squares have this norm, and the root of an error has at most 0.4.
  private static final double SQUARES = 0.915;
  static final double ROOT_OF_ERROR = 0.2;
  private static final double MAX_ERROR = 4;

  /** With a link, {@link NoisyQuery#BIAS} sums the predictions times this, for their curvature. */
  static final double PREDICTION = 0.5;

  /** Most classes get far less of a record than the noise adds, and skipping them saves time. */
  private static final double NEGLIGIBLE = 1e-5;

  private final HeadShape shape;
  private final NoisyQuery query;
  private final Standardization standardization;
  private final double[] head;
  private final double[] atCentre;
  private final double clippingNorm;
  private final double[][] rows;

  public ClippedSums(
      HeadShape shape,
      boolean tags,
      NoisyQuery query,
      float[] head,
      Standardization standardization) {
    this.shape = shape;
    this.query = query;
    this.standardization = standardization;
    this.head = Dense.extended(head);
    this.atCentre = shape.logits(head, standardization.centre);
    this.clippingNorm = clippingNorm(shape, tags, query, standardization.gradientNorm);
    this.rows =
        switch (query) {
          case CENSUS -> new double[1][shape.width() + 1 + shape.outputs()];
          case CENTRE, SPREAD -> new double[1][shape.width() + 1];
          case SCALE -> new double[1][MULTIPLES.size()];
          case GRADIENT, UNBIASED_GRADIENT -> new double[shape.outputs()][shape.width() + 1];
          case BIAS -> new double[1][2 * shape.outputs()];
        };
  }

  /**
   * Returns how many values get noise. That is the same for all queries, or a coordinator could
   * take shared noise out of a sum by asking the other sites a shorter one.
   */
  public static int length(HeadShape shape) {
    return Math.max(shape.size() + 1, MULTIPLES.size());
  }

  /**
   * A record's part is divided by this, or by its norm if that is larger. One class's residual is
   * never clipped for the biases, which keeps the risks true.
   */
  static double clippingNorm(HeadShape shape, boolean tags, NoisyQuery query, double ofGradient) {
    double error =
        tags ? 3 : shape.loss() == HeadShape.Loss.SQUARED ? Math.max(2, ofGradient * 4 / 3) : 1;
    return switch (query) {
      case CENSUS, CENTRE, UNBIASED_GRADIENT, SPREAD -> 1;
      case GRADIENT -> ofGradient;
      case SCALE -> error;
      case BIAS -> Math.sqrt(2) * error;
    };
  }

  /** Returns the factor of a target in the census. */
  static double targetFactor(HeadShape shape) {
    return CENSUS_TARGETS
        / switch (shape.loss()) {
          case SOFTMAX -> 1.0;
          case LOGISTIC -> 1.5;
          case SQUARED -> 2.0;
        };
  }

  /** Returns the factor of a curvature. It costs no norm, since the largest residuals have none. */
  static double curvatureFactor(HeadShape shape) {
    return switch (shape.loss()) {
      case SOFTMAX -> 2;
      case LOGISTIC -> 1;
      case SQUARED -> 0;
    };
  }

  /** Clips a record as a whole, and adds it. One whose norm is not finite adds nothing. */
  public void add(HeadRecord record) {
    int count = record.vectors().size();
    boolean describes =
        query == NoisyQuery.CENSUS || query == NoisyQuery.CENTRE || query == NoisyQuery.SPREAD;
    double weight = describes ? 1 : Math.min(1, Math.abs(record.weight()));
    if (count == 1) { // the norm of an outer product needs no matrix
      Product part = part(record.vectors().get(0), record.targets().get(0));
      part.addTo(rows, weight * factor(Dense.squares(part.byRow) * Dense.squares(part.values)));
      return;
    }
    double[][] whole = new double[rows.length][rows[0].length];
    for (int i = 0; i < count; i++) {
      part(record.vectors().get(i), record.targets().get(i))
          .addTo(whole, 1.0 / (describes ? count : record.rows()));
    }
    double factor = weight * factor(Arrays.stream(whole).mapToDouble(Dense::squares).sum());
    for (int row = 0; factor > 0 && row < rows.length; row++) {
      Dense.add(rows[row], factor, whole[row]);
    }
  }

  private double factor(double squares) {
    return Double.isFinite(squares)
        ? NoisySum.LENGTH / Math.max(clippingNorm, Math.sqrt(squares))
        : 0;
  }

  /** The outer product of two vectors. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Product(double[] byRow, double[] values) {
    Product(double[] values) {
      this(new double[] {1}, values);
    }

    void addTo(double[][] sums, double factor) {
      for (int row = 0; factor > 0 && row < sums.length; row++) {
        if (Math.abs(byRow[row]) > NEGLIGIBLE) {
          Dense.add(sums[row], factor * byRow[row], values);
        }
      }
    }
  }

  private Product part(float[] vector, float[] targets) {
    return switch (query) {
      case CENSUS -> new Product(census(vector, targets));
      case CENTRE -> new Product(position(vector));
      case SPREAD -> new Product(spread(vector, targets));
      case SCALE -> new Product(errors(vector, targets));
      case GRADIENT ->
          new Product(residuals(logits(vector), targets), standardization.apply(vector));
      case UNBIASED_GRADIENT -> unbiased(vector, targets);
      case BIAS -> new Product(residualsAndCurvatures(vector, targets));
    };
  }

  private Product unbiased(float[] vector, float[] targets) {
    double[] answers = logits(vector);
    double unusedLoss = shape.predict(answers, targets);
    double[] input = standardization.apply(vector);
    double largest =
        Math.sqrt(
            Dense.squares(input)
                * (Dense.squares(answers) + 1 - 2 * Arrays.stream(answers).min().orElseThrow()));
    Arrays.setAll(answers, i -> (answers[i] - targets[i]) / largest);
    return new Product(answers, input);
  }

  private double[] position(float[] vector) {
    double[] values = new double[shape.width() + 1];
    for (int i = 0; i < shape.width(); i++) {
      values[i] = (double) vector[i] - standardization.centre[i];
    }
    double distance = Math.sqrt(Dense.squares(values));
    Arrays.setAll(values, i -> DIRECTION * values[i] / distance);
    values[shape.width()] =
        LOG_DISTANCE * Dense.within(Math.log(distance / standardization.scale), 1);
    return values;
  }

  private double[] spread(float[] vector, float[] targets) {
    double[] values = standardization.apply(vector);
    Arrays.setAll(values, i -> i < shape.width() ? values[i] * values[i] : 0);
    double length = Math.sqrt(Dense.squares(values));
    Arrays.setAll(values, i -> SQUARES * values[i] / length);
    if (shape.loss() == HeadShape.Loss.SQUARED) {
      double error = Math.abs(residuals(logits(vector), targets)[0]);
      values[shape.width()] = ROOT_OF_ERROR * Math.sqrt(Math.min(MAX_ERROR, error));
    }
    return values;
  }

  private double[] census(float[] vector, float[] targets) {
    double[] values = new double[rows[0].length];
    Dense.add(values, CENSUS_POSITION, position(vector));
    double factor =
        Math.min(targetFactor(shape), CENSUS_TARGETS / Math.sqrt(Dense.dot(targets, targets)));
    for (int i = 0; i < targets.length; i++) {
      values[shape.width() + 1 + i] = factor * targets[i];
    }
    return values;
  }

  /** Only their differences matter, so their mean is taken out before clipping. */
  private double[] errors(float[] vector, float[] targets) {
    double[] logits = logits(vector);
    double constant = standardization.constant(vector);
    double[] errors = new double[MULTIPLES.size()];
    for (int i = 0; i < errors.length; i++) {
      double[] scaled = new double[logits.length];
      Dense.add(scaled, MULTIPLES.get(i), logits);
      Dense.add(scaled, (1 - MULTIPLES.get(i)) * constant, atCentre);
      errors[i] = Dense.squares(residuals(scaled, targets));
    }
    double mean = Arrays.stream(errors).average().orElseThrow();
    return Arrays.stream(errors).map(error -> error - mean).toArray();
  }

  private double[] residualsAndCurvatures(float[] vector, float[] targets) {
    double[] values = Arrays.copyOf(residuals(logits(vector), targets), 2 * targets.length);
    for (int i = 0; i < targets.length; i++) {
      double answer = values[i] + targets[i];
      values[targets.length + i] =
          shape.link() != null
              ? PREDICTION * answer
              : curvatureFactor(shape) * answer * (1 - answer);
    }
    return values;
  }

  private double[] logits(float[] vector) {
    double[] extended = Dense.extended(vector);
    double[] logits = new double[shape.outputs()];
    Arrays.setAll(logits, output -> Dense.dot(head, shape.row(output), extended));
    return logits;
  }

  /** Overwrites the logits. */
  private double[] residuals(double[] logits, float[] targets) {
    double unusedLoss = shape.predict(logits, targets);
    Arrays.setAll(logits, i -> logits[i] - targets[i]);
    return logits;
  }

  /** Multiplies the sums by a public factor, unless that would enlarge them. */
  public void shrink(double factor) {
    for (double[] row : rows) {
      Arrays.setAll(row, i -> Math.min(1, factor) * row[i]);
    }
  }

  /** Returns the sums before their noise. They must never leave. */
  double[] exact() {
    return Arrays.copyOf(
        Arrays.stream(rows).flatMapToDouble(Arrays::stream).toArray(), length(shape));
  }

  /** Returns the sums with discrete Gaussian noise of this deviation. */
  public double[] withNoise(double sigma, SecretStream noise) {
    return NoisySum.withNoise(exact(), sigma, noise);
  }
}
