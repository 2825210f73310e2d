package io.tributary.training.finetune;

/**
 * Loops over one row. Each is short and has one index for all its arrays: only then does Java
 * compute it with vector instructions.
 */
final class Vectors {
  /**
   * Beyond it an exponential counts for nothing, and its products would be slow subnormal numbers.
   */
  private static final float EDGE = 40;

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
    for (int i = 0; i < n; i++) {
      x[i] = (x[i] - shift) * scale;
    }
  }

  /**
   * In double, because a vocabulary has many small terms; four at a time, so that additions need
   * not wait for each other.
   */
  static double sum(float[] x, int n) {
    double sum = 0;
    int i = 0;
    for (; i < n - 3; i += 4) {
      sum += (x[i] + x[i + 1]) + (x[i + 2] + x[i + 3]);
    }
    for (; i < n; i++) {
      sum += x[i];
    }
    return sum;
  }

  static float dot(float[] x, float[] y, int n) {
    float sum = 0;
    int i = 0;
    for (; i < n - 3; i += 4) {
      sum += (x[i] * y[i] + x[i + 1] * y[i + 1]) + (x[i + 2] * y[i + 2] + x[i + 3] * y[i + 3]);
    }
    for (; i < n; i++) {
      sum += x[i] * y[i];
    }
    return sum;
  }

  /**
   * x = e^x, by products alone: a series gives y = e^(x/128) − 1, y·(y + 2) doubles that exponent
   * three times without losing small values, and four squares do the rest.
   */
  static void exp(float[] x, int n) {
    for (int i = 0; i < n; i++) {
      x[i] = Math.max(-EDGE, Math.min(EDGE, x[i]));
    }
    for (int i = 0; i < n; i++) {
      float t = x[i] * (1f / 128);
      x[i] =
          t * (1 + t * (1f / 2 + t * (1f / 6 + t * (1f / 24 + t * (1f / 120 + t * (1f / 720))))));
    }
    for (int i = 0; i < n; i++) {
      float y = x[i];
      y *= y + 2;
      y *= y + 2;
      y = y * (y + 2) + 1;
      y *= y;
      y *= y;
      y *= y;
      x[i] = y * y;
    }
  }

  /** x = scale · softmax(x); returns ln Σ e^x. */
  static double softmax(float[] x, float scale, int n) {
    float largest = x[0];
    for (int i = 1; i < n; i++) {
      if (x[i] > largest) {
        largest = x[i];
      }
    }
    shiftAndScale(x, largest, 1, n);
    exp(x, n);
    double sum = sum(x, n);
    shiftAndScale(x, 0, (float) (scale / sum), n);
    return largest + StrictMath.log(sum);
  }

  /** x = 1 / (1 + e^−x). */
  static void sigmoid(float[] x) {
    shiftAndScale(x, 0, -1, x.length);
    exp(x, x.length);
    for (int i = 0; i < x.length; i++) {
      x[i] = 1 / (1 + x[i]);
    }
  }
}
