package io.tributary.common.analysis.trees;

/**
 * One bin of a histogram, or several. Each row is rounded before it is added, so no bit depends on
 * its site.
 */
record GradientSum(long rows, long gradient, long hessian) {
  static final int WORDS = 3;
  static final GradientSum ZERO = new GradientSum(0, 0, 0);
  private static final double ONE = 0x1p24;

  static long fixed(double value) {
    return Math.round(value * ONE);
  }

  static double real(long fixed) {
    return fixed / ONE;
  }

  static GradientSum at(long[] histogram, int bin) {
    return new GradientSum(
        histogram[WORDS * bin], histogram[WORDS * bin + 1], histogram[WORDS * bin + 2]);
  }

  GradientSum plus(GradientSum other) {
    return new GradientSum(rows + other.rows, gradient + other.gradient, hessian + other.hessian);
  }

  GradientSum minus(GradientSum other) {
    return new GradientSum(rows - other.rows, gradient - other.gradient, hessian - other.hessian);
  }

  /** Newton's step for these rows. */
  double weight(double lambda) {
    return -real(gradient) / (real(hessian) + lambda);
  }

  /** Twice the loss that the step saves. */
  double score(double lambda) {
    return -real(gradient) * weight(lambda);
  }
}
