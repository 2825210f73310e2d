package io.tributary.common.head;

import io.tributary.common.model.table.LogLink;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Solves a head from noisy sums, in a fixed number of exchanges. See docs/design/private-head.md.
 *
 * <pre>
 * CENSUS ─► CENTRE, while far off ─► SCALE, given a start ─► SPREAD ─► GRADIENT … ─► BIAS, SCALE, BIAS
 * </pre>
 */
public final class NoisyHeadSolver {
  /** The last exchanges, which undo what clipping has done to the probabilities. */
  public static final List<NoisyQuery> CALIBRATION =
      List.of(NoisyQuery.BIAS, NoisyQuery.SCALE, NoisyQuery.BIAS);

  /** The census costs as much as so many other exchanges. */
  public static final int CENSUS_UNITS = 4;

  private static final int MAX_CENTRINGS = 6;

  /** The variance of the logarithm of the scale, before a sum corrects it. */
  private static final double SCALE_DOUBT = 0.09;

  /** Training records favour a sharp head, so sharpening must gain this much for each. */
  private static final double OVERFIT = 0.03;

  /** With more records of each class, a head fits them no better than new ones. */
  private static final double OVERFITTED_RECORDS = 100;

  /** Clipping costs more than it gains if the noise of the classes' shares is so slight. */
  private static final double SLIGHT_NOISE = 0.002;

  /** Clipped gradients fit a median, which for a skewed number is about so far from the mean. */
  private static final double MEDIAN_GAP = 0.2;

  private static final double MAX_SHIFT = 1.5;

  /** With a link, a noisy mean counts as at least this multiple of the expected one. */
  private static final double MIN_FACTOR = 0.25;

  private final HeadShape shape;
  private final boolean tags;
  private final boolean continues;
  private final int exchanges;
  private final NoisyVersion version;
  private final NoisySettings settings;
  private final NoisyDescent descent;
  private final NoisyClasses classes;
  private final float[] centre;
  private final float[] means; // of the targets
  private final float[] names; // as a standardized head
  private double scale = 1;
  private NoisyQuery query = NoisyQuery.CENSUS;
  private NoisyQuery gradient = NoisyQuery.GRADIENT;
  private int done;

  /** A solver that continues starts from the model's own head. */
  public NoisyHeadSolver(
      HeadShape shape, boolean tags, boolean continues, int exchanges, NoisyVersion version) {
    this.shape = shape;
    this.tags = tags;
    this.continues = continues;
    this.exchanges = exchanges;
    this.version = version;
    this.settings = new NoisySettings(shape, tags, version);
    this.descent = new NoisyDescent(shape, version);
    this.classes = new NoisyClasses(shape.outputs());
    this.centre = new float[shape.width()];
    this.means = new float[shape.outputs()];
    this.names = new float[shape.size()];
  }

  /** Writes or reads all that it knows. */
  public void store(StoredFields fields) throws IOException {
    query = fields.choice(query);
    gradient = fields.choice(gradient);
    done = fields.count(done);
    scale = fields.real(scale);
    for (float[] values : List.of(centre, means, names)) {
      fields.floats(values);
    }
    descent.store(fields);
    classes.store(fields);
    if (version == NoisyVersion.SECOND) {
      settings.store(fields);
    }
  }

  /**
   * Returns what sites add to the logits; empty for a new head, and for a tagger, whose counts the
   * noise hides.
   */
  public List<Float> offsets() {
    return continues && !tags ? classes.offsets() : List.of();
  }

  /** Returns the classes whose noisy count may be none. A tagger's rare tags always may. */
  public Optional<BitSet> unseen() {
    return classes.unseen().filter(any -> !tags);
  }

  /** Returns what the next exchange asks. */
  public NoisyQuery query() {
    return query;
  }

  public Standardization standardization() {
    return settings.standardization(centre, scale, query);
  }

  /** Takes the total for the offered head, and returns the next head. */
  public float[] next(float[] offered, NoisyHeadSums sums) {
    float[] head = offered.clone();
    List<NoisyQuery> calibration = settings.calibration();
    int calibrated = ++done - (exchanges - calibration.size());
    NoisyQuery following = gradient;
    descent.observe(sums);
    classes.observe(sums);
    switch (query) {
      case CENSUS -> {
        readCensus(sums);
        following = centreOrStart(head, sums, ClippedSums.CENSUS_POSITION);
      }
      case CENTRE -> following = centreOrStart(head, sums, 1);
      case SCALE -> {
        standardization().multiply(head, bestMultiple(sums, calibrated > 0));
        following = afterStart();
      }
      case SPREAD -> settings.fitToSpread(sums);
      case GRADIENT, UNBIASED_GRADIENT -> standardization().add(head, step(sums, -calibrated));
      case BIAS -> {
        if (shape.link() == null) {
          correctBiases(head, sums);
        } else {
          correctMean(head, sums, shape.link());
          following = afterStart();
        }
      }
    }
    query = calibrated >= 0 && done < exchanges ? calibration.get(calibrated) : following;
    return head;
  }

  private NoisyQuery afterStart() {
    return settings.measuresSpread() ? NoisyQuery.SPREAD : gradient;
  }

  private float[] step(NoisyHeadSums sums, int stepsLeft) {
    double logitNoise =
        (continues ? 0.5 : 1) * settings.logitNoise(); // a trained head has more to lose
    return descent.step(
        sums,
        logitNoise / Math.sqrt(exchanges),
        settings.stableRate(gradient, largestShare()),
        classes,
        stepsLeft);
  }

  private double largestShare() {
    return IntStream.range(0, means.length).mapToDouble(i -> means[i]).max().orElseThrow();
  }

  private void readCensus(NoisyHeadSums census) {
    scale = census.references[1] / census.references[0];
    double[] found = NoisyHeadSums.targets(shape, census.values, census.records());
    double noise =
        Math.sqrt(census.variance()) / census.records() / ClippedSums.targetFactor(shape);
    classes.count(found, noise, census.records());
    double even = 1.0 / means.length;
    double prior =
        switch (shape.loss()) {
          case SOFTMAX -> even;
          case LOGISTIC -> Arrays.stream(found).reduce(0, Double::sum) * even;
          case SQUARED -> 0;
        };
    double[] shrunk = NoisyHeadSums.shrunk(found, prior, noise * noise);
    double min = Math.max(1e-6, Math.min(noise, even) / 2);
    for (int i = 0; i < means.length; i++) {
      means[i] =
          (float)
              (shape.loss() == HeadShape.Loss.SQUARED
                  ? shrunk[i]
                  : Math.max(min, Math.min(1 - min, shrunk[i])));
    }
    if (shape.loss() == HeadShape.Loss.SOFTMAX
        && !tags
        && (largestShare() > NoisySettings.DOMINANT || noise < SLIGHT_NOISE * even)) {
      gradient = NoisyQuery.UNBIASED_GRADIENT;
    }
    if (version == NoisyVersion.SECOND) {
      settings.fitToCensus(census, exchanges, largestShare());
    }
    readNames(census.references);
  }

  /** Each row points from the mean of the names to its own. Without names, all stay zero. */
  private void readNames(double[] references) {
    int width = shape.width();
    double[][] rows = new double[shape.outputs()][];
    Arrays.setAll(
        rows, row -> Arrays.copyOfRange(references, 2 + row * width, 2 + (row + 1) * width));
    double wanted = 3 + 2.5 * StrictMath.log(rows.length); // more classes need wider margins
    double[] mean = new double[width];
    for (double[] row : rows) {
      Dense.add(mean, 1.0 / rows.length, row);
    }
    for (int row = 0; row < rows.length; row++) {
      Dense.add(rows[row], -1, mean);
      double length = Math.sqrt(Dense.squares(rows[row]));
      for (int i = 0; length > 1e-3 * scale && i < width; i++) {
        names[shape.row(row) + i] = (float) (wanted * rows[row][i] / length);
      }
    }
  }

  /**
   * Moves the centre along the vectors' mean direction, as far as the noise allows. Once that is
   * short, it sets the first head.
   */
  private NoisyQuery centreOrStart(float[] head, NoisyHeadSums sums, double factor) {
    double ofDistance = sums.records() * factor * ClippedSums.LOG_DISTANCE;
    double belief = SCALE_DOUBT / (SCALE_DOUBT + sums.variance() / (ofDistance * ofDistance));
    scale *= StrictMath.exp(Dense.within(belief * sums.values[centre.length] / ofDistance, 1));
    double ofDirection = sums.records() * factor * ClippedSums.DIRECTION;
    double[] direction =
        NoisyHeadSums.shrunk(
            Arrays.stream(sums.values, 0, centre.length).map(sum -> sum / ofDirection).toArray(),
            0,
            sums.variance() / (ofDirection * ofDirection));
    double shared = Dense.squares(direction);
    for (int i = 0; i < centre.length; i++) {
      centre[i] += (float) (scale * direction[i] / Math.sqrt(Math.max(1, shared)));
    }
    // The distance shrinks by what the vectors shared, but not below the error of the new centre.
    double error = Math.min(1, centre.length * sums.variance() / (ofDirection * ofDirection));
    scale *= Math.sqrt(Math.max(Math.max(0.02, error / (1 + error)), 1 - shared));
    if (shared > 0.5 && done < MAX_CENTRINGS) {
      return NoisyQuery.CENTRE;
    }
    if (!continues) {
      start(head);
    } else if (shape.link() != null) {
      return NoisyQuery.BIAS; // scaling would take a higher mean for stronger effects
    } else if (shape.loss() != HeadShape.Loss.SQUARED) {
      startAddedClasses(head);
    }
    return continues || Dense.dot(names, names) > 0 ? NoisyQuery.SCALE : afterStart();
  }

  private void startAddedClasses(float[] head) {
    BitSet added = ClassOffsets.added(Coefficients.of(shape, head));
    classes.protectAllBut(added);
    standardization()
        .add(
            head,
            Coefficients.of(shape, names)
                .mapRows((output, row) -> added.get(output) ? row : new float[row.length])
                .toArray());
  }

  private void start(float[] head) {
    Standardization standardization = standardization();
    Arrays.fill(head, 0);
    standardization.add(head, names);
    for (int output = 0; output < means.length; output++) {
      double mean = means[output];
      standardization.shift(
          head,
          output,
          switch (shape.loss()) {
            case SOFTMAX -> StrictMath.log(mean * means.length);
            case LOGISTIC -> StrictMath.log(mean / (1 - mean));
            case SQUARED -> shape.logitOf(mean, MIN_FACTOR);
          });
    }
  }

  /**
   * The further a multiple is from 1, the more clearly it must beat the noise. Only a start may be
   * discarded.
   */
  private double bestMultiple(NoisyHeadSums sums, boolean calibrates) {
    double margin = (calibrates ? 4 : 2) * Math.sqrt(sums.variance());
    double overfit =
        calibrates || continues
            ? OVERFIT
                * Math.min(sums.records(), OVERFITTED_RECORDS * means.length)
                / settings.clippingNorm(NoisyQuery.SCALE)
            : 0;
    double best = 1;
    double lowest = Double.POSITIVE_INFINITY;
    for (int i = calibrates ? 1 : 0; i < ClippedSums.MULTIPLES.size(); i++) {
      double multiple = ClippedSums.MULTIPLES.get(i);
      double change = StrictMath.log(Math.max(0.4, multiple));
      double error = sums.values[i] + margin * change * change + overfit * Math.max(0, change);
      if (error < lowest) {
        lowest = error;
        best = multiple;
      }
    }
    return best;
  }

  /**
   * Takes a Newton step towards mean predictions that equal the mean targets, shrunk by the noise.
   */
  private void correctBiases(float[] head, NoisyHeadSums sums) {
    Standardization standardization = standardization();
    double signal =
        NoisyHeadSums.signal(Arrays.copyOf(sums.values, means.length), sums.variance(), 2);
    double total =
        IntStream.range(0, means.length).mapToDouble(i -> means[i]).reduce(0, Double::sum);
    for (int output = 0; output < means.length; output++) {
      double measured = Math.max(sums.values[means.length + output], Math.sqrt(sums.variance()));
      double curvature =
          switch (shape.loss()) {
            // The other classes' biases move too.
            case SOFTMAX ->
                measured / ClippedSums.curvatureFactor(shape) / (1 - means[output] / total);
            case LOGISTIC -> measured / ClippedSums.curvatureFactor(shape);
            case SQUARED -> sums.records() / settings.clippingNorm(NoisyQuery.BIAS);
          };
      double least =
          shape.loss() == HeadShape.Loss.SQUARED ? Math.pow(MEDIAN_GAP * curvature, 2) : 0;
      double expected = Math.max(least, Math.min(signal, curvature * curvature));
      if (!descent.lacks(sums, output)) {
        standardization.shift(
            head,
            output,
            -Math.min(1, classes.rate(output))
                * Dense.within(
                    sums.values[output] / curvature * expected / (expected + sums.variance()),
                    MAX_SHIFT));
      }
    }
  }

  /** Multiplies all predictions by the mean target over their own mean, shrunk by the noise. */
  private void correctMean(float[] head, NoisyHeadSums sums, LogLink link) {
    double perRecord = settings.clippingNorm(NoisyQuery.BIAS) / sums.records();
    double noise = perRecord * Math.sqrt(sums.variance());
    double predicted =
        Math.max(
            2 * noise / ClippedSums.PREDICTION,
            link.level() + perRecord * sums.values[1] / ClippedSums.PREDICTION);
    double excess = perRecord * sums.values[0];
    double expected =
        Math.max(
            Math.pow(MEDIAN_GAP * Math.min(1, predicted) / 2, 2), excess * excess - noise * noise);
    double factor = 1 - excess / predicted * expected / (expected + noise * noise);
    standardization()
        .shift(
            head,
            0,
            Dense.within(StrictMath.log(Math.max(MIN_FACTOR, factor)) / link.rate(), MAX_SHIFT));
  }
}
