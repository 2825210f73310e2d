package io.tributary.common.head;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * How far a noisy head clips and steps. It begins with the values of {@link NoisyVersion#FIRST}.
 * The second version fits them to public and noisy numbers, by rules that were chosen on cached
 * validation vectors: see docs/design/private-head.md.
 */
final class NoisySettings {
  /** Clipping costs more than it gains if a class has this share. */
  static final double DOMINANT = 0.75;

  /** With more records for each weight, a head bears longer steps and looser clipping. */
  private static final double AMPLE_RECORDS = 8;

  private static final double MAX_AMPLENESS = 3;

  /** The mean root of the errors of a guess, for a label whose deviation is about 1. */
  private static final double USUAL_ROOT = 0.75;

  // An exchange is worth its budget if the records outweigh its noise so many times.
  private static final double SIGNAL_OF_SPREAD = 10;
  private static final double SIGNAL_OF_BIAS = 6;

  /** Noise in an exponent does more harm, so the steps of a logarithmic link add less. */
  private static final double REACH_OF_LINK = 0.7;

  private final HeadShape shape;
  private final boolean tags;
  private final boolean number;
  private final float[] factors;
  private double norm = Standardization.TIGHT_NORM;
  private double reach = 1;
  private double unit = 1; // the size of a number's errors
  private double signal = Double.POSITIVE_INFINITY; // the records over one exchange's noise

  NoisySettings(HeadShape shape, boolean tags, NoisyVersion version) {
    this.shape = shape;
    this.tags = tags;
    this.number = shape.loss() == HeadShape.Loss.SQUARED;
    this.factors = new float[version == NoisyVersion.FIRST ? 0 : shape.width()];
    Arrays.fill(factors, 1);
  }

  void store(StoredFields fields) throws IOException {
    norm = fields.real(norm);
    reach = fields.real(reach);
    unit = fields.real(unit);
    signal = fields.real(signal);
    fields.floats(factors);
  }

  /** Clipping trades noise for bias, so it loosens as the records outweigh the noise. */
  void fitToCensus(NoisyHeadSums census, int exchanges, double largestShare) {
    boolean softmax = shape.loss() == HeadShape.Loss.SOFTMAX;

    double weights = (double) shape.width() * Math.max(1, shape.outputs() - (softmax ? 1 : 0));
    signal = census.records() / Math.sqrt(NoisyHeadSolver.CENSUS_UNITS * census.variance());
    double overNoise = signal * Math.sqrt((exchanges - 1 + NoisyHeadSolver.CENSUS_UNITS) / weights);
    // Only the records with the rarer answer tell much.
    double rarer = softmax ? 1 - largestShare : Math.min(largestShare, 1 - largestShare);
    double informative = census.records() * (number || tags ? 1 : Math.min(1, 2 * rarer));
    double ample =
        Math.max(1, Math.min(MAX_AMPLENESS, Math.sqrt(informative / weights / AMPLE_RECORDS)));
    double longestGradient = number || tags ? 20 : 2;
    norm =
        Math.max(norm, Math.min(longestGradient, ample * Math.sqrt(overNoise) / (tags ? 10 : 20)));
    // Where the noise is slight, the head would go on to fit the chance in the records themselves.
    double chance = 1 + overNoise * overNoise / census.records();
    boolean lopsided = !number && !tags && rarer < 1 - DOMINANT;
    double caution = StrictMath.pow(chance, (number ? -0.12 : -0.3) / (lopsided ? 1 : ample));
    reach = ample * (lopsided && softmax ? Math.min(0.45, caution) : caution);
    if (shape.link() != null) {
      norm /=
          Math.sqrt(shape.link().curvature(0)); // a mean far below the deviation lies in the tail
      reach *= REACH_OF_LINK;
    }
  }

  /** Stretches the inputs that vary little, whose weights would otherwise need many more steps. */
  void fitToSpread(NoisyHeadSums sums) {
    double doubt = 2 * Math.sqrt(sums.variance());
    double[] found = Arrays.copyOf(sums.values, factors.length);
    double[] squares = NoisyHeadSums.shrunk(found, mean(found), sums.variance());
    Arrays.setAll(squares, i -> Math.max(1e-9, squares[i]));
    double floor = doubt + 0.02 * mean(squares);
    double[] stretch =
        Arrays.stream(squares).map(square -> StrictMath.pow(square + floor, -0.4)).toArray();
    double[] stretched = new double[squares.length];
    Arrays.setAll(stretched, i -> squares[i] * stretch[i] * stretch[i]);
    double length = Math.sqrt(mean(stretched) / mean(squares));
    for (int i = 0; i < factors.length; i++) {
      factors[i] = (float) (stretch[i] / length);
    }
    if (number) {
      double root =
          (Math.max(0, sums.values[factors.length]) + doubt)
              / sums.records()
              / ClippedSums.ROOT_OF_ERROR
              / USUAL_ROOT;
      unit = Math.max(0.02, Math.min(1, root * root));
    }
  }

  private static double mean(double[] values) {
    return Arrays.stream(values).reduce(0, Double::sum) / values.length;
  }

  boolean measuresSpread() {
    return factors.length > 0 && (number || signal > SIGNAL_OF_SPREAD * Math.sqrt(shape.width()));
  }

  /** Returns the last exchanges. */
  List<NoisyQuery> calibration() {
    return number || signal > SIGNAL_OF_BIAS * shape.outputs()
        ? NoisyHeadSolver.CALIBRATION
        : List.of(NoisyQuery.SCALE);
  }

  Standardization standardization(float[] centre, double scale, NoisyQuery query) {
    return new Standardization(shape, centre.clone(), scale, factors.clone(), norm(query));
  }

  double clippingNorm(NoisyQuery query) {
    return ClippedSums.clippingNorm(shape, tags, query, norm(query));
  }

  /**
   * A skewed label has much of its mean in its tail, so the sums that calibrate it are clipped
   * least.
   */
  private double norm(NoisyQuery query) {
    boolean calibratesLink =
        shape.link() != null
            && factors.length > 0
            && (query == NoisyQuery.BIAS || query == NoisyQuery.SCALE);
    return calibratesLink ? Math.max(unit * norm, Math.sqrt(signal) / 4) : unit * norm;
  }

  /**
   * Returns the noise that all steps together may add to a logit. More classes need wider margins.
   */
  double logitNoise() {
    return unit
        * reach
        * switch (shape.loss()) {
          case SOFTMAX -> (tags ? 0.85 : 0.65) * Math.sqrt(StrictMath.log(shape.outputs()));
          case LOGISTIC -> 0.65;
          case SQUARED -> 0.2;
        };
  }

  /** Above about this rate, steps overshoot. Where one class dominates, the loss is flatter. */
  double stableRate(NoisyQuery gradient, double largestShare) {
    double flatness =
        gradient == NoisyQuery.GRADIENT
            ? unit * Math.max(1, norm / 0.7)
            : Math.max(2, Math.min(8, 0.5 / (1 - largestShare)));
    return flatness
        * switch (shape.loss()) {
          case SOFTMAX -> tags ? 6 : 6 * shape.outputs();
          case LOGISTIC -> 24;
          case SQUARED -> 3;
        };
  }
}
