package io.tributary.common.analysis.regression;

import java.util.List;
import java.util.stream.DoubleStream;

/** Arithmetic in one fixed order, so that every machine gets the same bits. */
final class Vectors {
  private Vectors() {}

  static double[] array(List<Double> values) {
    return values.stream().mapToDouble(value -> value).toArray();
  }

  static double[] unit(int axis, int length) {
    double[] unit = new double[length];
    unit[axis] = 1;
    return unit;
  }

  static List<Double> list(double[] values) {
    return DoubleStream.of(values).boxed().toList();
  }

  static double dot(double[] one, double[] other) {
    return dot(one, other, 0, one.length);
  }

  /**
   * With the other's values from this place on. Two sums, because one would wait for each addition.
   */
  static double dot(double[] one, double[] other, int from, int length) {
    double even = length % 2 == 0 ? 0 : one[length - 1] * other[from + length - 1];
    double odd = 0;
    for (int i = 0; i + 1 < length; i += 2) {
      even += one[i] * other[from + i];
      odd += one[i + 1] * other[from + i + 1];
    }
    return even + odd;
  }

  /** The sum of the vectors, each times its factor. */
  static double[] combined(double[][] vectors, double[] factors, int length) {
    double[] sum = new double[length];
    for (int v = 0; v < vectors.length; v++) {
      double[] vector = vectors[v];
      double factor = factors[v];
      if (factor != 0) {
        for (int i = 0; i < length; i++) {
          sum[i] += factor * vector[i];
        }
      }
    }
    return sum;
  }
}
