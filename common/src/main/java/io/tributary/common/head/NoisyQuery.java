package io.tributary.common.head;

/** What a private exchange sums over a site's records. The order is stored. */
public enum NoisyQuery {
  /** What {@link #CENTRE} sums, and then the targets. */
  CENSUS,
  /** A vector's direction from the centre, and the logarithm of its distance. */
  CENTRE,
  /** The squared error of the predictions, for several multiples of the head. */
  SCALE,
  GRADIENT,
  /** Each output's residual, and then its curvature. */
  BIAS,
  /**
   * A softmax's gradient, divided by the largest that any label could give. It is shorter than a
   * clipped one, but keeps the risks true.
   */
  UNBIASED_GRADIENT,
  /** The square of each input, and then for a number the root of its error. */
  SPREAD;

  boolean isGradient() {
    return this == GRADIENT || this == UNBIASED_GRADIENT;
  }
}
