package io.tributary.common.head;

/** Vector arithmetic in a fixed order, so that a replay on any machine gives the same bits. */
final class Dense {
  private Dense() {}

  static double dot(float[] one, float[] other) {
    return dot(one, 0, other);
  }

  /** Multiplies a vector with a row. Four sums, because one would wait for each addition. */
  static double dot(float[] matrix, int row, float[] vector) {
    double a = 0;
    double b = 0;
    double c = 0;
    double d = 0;
    int i = 0;
    for (; i + 3 < vector.length; i += 4) {
      a += (double) matrix[row + i] * vector[i];
      b += (double) matrix[row + i + 1] * vector[i + 1];
      c += (double) matrix[row + i + 2] * vector[i + 2];
      d += (double) matrix[row + i + 3] * vector[i + 3];
    }
    for (; i < vector.length; i++) {
      a += (double) matrix[row + i] * vector[i];
    }
    return a + b + c + d;
  }

  static double dot(double[] matrix, int row, double[] vector) {
    double a = 0;
    double b = 0;
    double c = 0;
    double d = 0;
    int i = 0;
    for (; i + 3 < vector.length; i += 4) {
      a += matrix[row + i] * vector[i];
      b += matrix[row + i + 1] * vector[i + 1];
      c += matrix[row + i + 2] * vector[i + 2];
      d += matrix[row + i + 3] * vector[i + 3];
    }
    for (; i < vector.length; i++) {
      a += matrix[row + i] * vector[i];
    }
    return a + b + c + d;
  }

  /** Adds a multiple of a vector to the sum, in place. */
  static void add(float[] sum, double factor, float[] vector) {
    float times = (float) factor;
    for (int i = 0; i < vector.length; i++) {
      sum[i] += times * vector[i];
    }
  }

  static void add(double[] sum, double factor, double[] vector) {
    for (int i = 0; i < vector.length; i++) {
      sum[i] += factor * vector[i];
    }
  }

  static void add(double[] sum, float[] vector) {
    for (int i = 0; i < vector.length; i++) {
      sum[i] += vector[i];
    }
  }

  /** Returns {@code one + factor · other}. */
  static float[] plus(float[] one, double factor, float[] other) {
    float[] sum = one.clone();
    add(sum, factor, other);
    return sum;
  }

  static float[] times(double factor, float[] vector) {
    float[] product = new float[vector.length];
    add(product, factor, vector);
    return product;
  }

  /** Returns a vector with a 1 appended. */
  static double[] extended(float[] vector) {
    double[] extended = new double[vector.length + 1];
    for (int i = 0; i < vector.length; i++) {
      extended[i] = vector[i];
    }
    extended[vector.length] = 1;
    return extended;
  }

  static double squares(double[] vector) {
    return dot(vector, 0, vector);
  }

  /** Cuts a value to a bound on either side of zero. */
  static double within(double value, double bound) {
    return Math.max(-bound, Math.min(bound, value));
  }
}
