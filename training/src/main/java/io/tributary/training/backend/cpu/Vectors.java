package io.tributary.training.backend.cpu;

import io.tributary.training.kernels.Kernels;
import io.tributary.training.kernels.Simd;
import java.util.Arrays;

/**
 * Loops over one row. Each is short and has one index for all its arrays: only then does Java
 * compute it with vector instructions.
 */
final class Vectors {
  private static final Kernels KERNELS = Simd.KERNELS;

  private Vectors() {}

  static void add(float[] x, float[] y) {
    for (int i = 0; i < x.length; i++) {
      x[i] += y[i];
    }
  }

  static void multiply(float[] x, float[] y, int n) {
    for (int i = 0; i < n; i++) {
      x[i] *= y[i];
    }
  }

  /** x += a · b. */
  static void addProducts(float[] x, float[] a, float[] b) {
    for (int i = 0; i < x.length; i++) {
      x[i] += a[i] * b[i];
    }
  }

  /** x += factor · y. */
  static void addScaled(float[] x, float factor, float[] y) {
    for (int i = 0; i < x.length; i++) {
      x[i] += factor * y[i];
    }
  }

  /** x = (x − shift) · scale. */
  static void shiftAndScale(float[] x, float shift, float scale, int n) {
    KERNELS.shiftAndScale(x, shift, scale, n);
  }

  static double sum(float[] x, int n) {
    return KERNELS.sum(x, n);
  }

  static float dot(float[] x, float[] y, int n) {
    return KERNELS.dot(x, y, n);
  }

  /** x = scale · softmax(x); returns ln Σ e^x. */
  static double softmax(float[] x, float scale, int n) {
    float largest = KERNELS.max(x, n);
    KERNELS.exp(x, largest, 1, n);
    double sum = sum(x, n);
    shiftAndScale(x, 0, (float) (scale / sum), n);
    return largest + StrictMath.log(sum);
  }

  /** Turns the gradient g of probabilities p into scale · p · (g − Σ g·p). */
  static void softmaxGradient(float[] g, float[] p, float scale) {
    float mean = dot(g, p, g.length);
    for (int i = 0; i < g.length; i++) {
      g[i] = (g[i] - mean) * scale * p[i];
    }
  }

  /** x = 1 / (1 + e^−x). */
  static void sigmoid(float[] x) {
    KERNELS.exp(x, 0, -1, x.length);
    for (int i = 0; i < x.length; i++) {
      x[i] = 1 / (1 + x[i]);
    }
  }

  /** The next length that is whole vectors on every processor. */
  static int padded(int n) {
    return (n + Matrix.LINE - 1) & -Matrix.LINE;
  }

  /**
   * The softmax of a range of values, and zeros around it; x has a {@link #padded} length. It is
   * computed at the array's start, so its bits do not depend on where the range lies.
   */
  static void maskedSoftmax(float[] x, int from, int to) {
    int count = to - from;
    int n = padded(count);
    System.arraycopy(x, from, x, 0, count);
    KERNELS.exp(x, KERNELS.max(x, count), 1, n);
    Arrays.fill(x, count, x.length, 0);
    shiftAndScale(x, 0, (float) (1 / sum(x, n)), n);
    System.arraycopy(x, 0, x, from, count);
    Arrays.fill(x, 0, from, 0);
  }
}
