package io.tributary.common.model.table;

import io.tributary.common.model.Label;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The mathematics of {@code data.label.link: log}. Labels and answers are scaled as without a link,
 * and an output of 0 answers the label's centre. So the same rates and clipping norms fit both.
 *
 * @param level the label's centre, in units of its spread
 */
@NullMarked
public record LogLink(double level) {
  /** It keeps the sums of an overlong step finite, and allows 22,000 times the centre. */
  public static final double MAX_EXPONENT = 10;

  /** Returns null unless the label has this link. */
  public static @Nullable LogLink of(Label label) {
    return label.link() == Label.Link.LOG
        ? new LogLink(label.column().centre() / label.column().spread())
        : null;
  }

  /** The exponent for an output of 1. A label far from 0 varies by only a small factor. */
  public double rate() {
    return 1 / Math.max(1, level);
  }

  /** Returns the prediction as a multiple of the centre. */
  public double factor(double output) {
    return StrictMath.exp(Math.min(MAX_EXPONENT, rate() * output));
  }

  /** Returns the scaled prediction. */
  public double answer(double output) {
    return level * (factor(output) - 1);
  }

  /** Inverts {@link #answer}. A prediction of 0 has no logarithm, so it is raised to a factor. */
  public double output(double answer, double minFactor) {
    return StrictMath.log(Math.max(minFactor, 1 + answer / level)) / rate();
  }

  /** Returns the derivative of an answer by its output. */
  public double curvature(double answer) {
    return rate() * (answer + level);
  }

  /** Raises a label below zero to zero, since the loss would have no minimum. */
  public float target(float label) {
    return Math.max((float) -level, label);
  }

  /** Returns the multiple of Poisson's deviance whose derivative is the answer less the target. */
  public double loss(double output, double target) {
    double exponent = rate() * output;
    double observed = Math.max(Double.MIN_NORMAL, 1 + target / level);
    double expected = factor(output) * (1 + Math.max(0, exponent - MAX_EXPONENT));
    return level
        / rate()
        * (expected - observed + observed * (StrictMath.log(observed) - exponent));
  }
}
