package io.tributary.common.head;

import java.util.Arrays;

/**
 * A record's vector with a 1 appended. A table's row is mostly the zeros of its categories, which
 * are skipped. Both forms give the bits of {@link Dense}.
 */
sealed interface RecordVector {
  static RecordVector of(float[] vector) {
    int[] places = new int[vector.length / 4];
    int count = 0;
    for (int i = 0; i < vector.length; i++) {
      if (vector[i] != 0) {
        if (count == places.length) {
          return new Whole(vector, Dense.extended(vector));
        }
        places[count++] = i;
      }
    }
    return new Sparse(vector, Arrays.copyOf(places, count));
  }

  /** Without the 1. */
  double dot(float[] direction);

  double dot(double[] matrix, int row);

  void addTo(double[] sum, double factor);

  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Whole(float[] vector, double[] extended) implements RecordVector {
    @Override
    public double dot(float[] direction) {
      return Dense.dot(direction, vector);
    }

    @Override
    public double dot(double[] matrix, int row) {
      return Dense.dot(matrix, row, extended);
    }

    @Override
    public void addTo(double[] sum, double factor) {
      Dense.add(sum, factor, extended);
    }
  }

  /** The places are those that are not 0, in ascending order. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Sparse(float[] vector, int[] places) implements RecordVector {
    @Override
    public double dot(float[] direction) {
      double[] sums = new double[4];
      for (int i : places) {
        sums[sumOf(i, vector.length)] += (double) direction[i] * vector[i];
      }
      return sums[0] + sums[1] + sums[2] + sums[3];
    }

    @Override
    public double dot(double[] matrix, int row) {
      double[] sums = new double[4];
      for (int i : places) {
        sums[sumOf(i, vector.length + 1)] += matrix[row + i] * vector[i];
      }
      sums[sumOf(vector.length, vector.length + 1)] += matrix[row + vector.length];
      return sums[0] + sums[1] + sums[2] + sums[3];
    }

    /** To which of its four sums {@link Dense#dot} adds a place. */
    private static int sumOf(int place, int length) {
      return place < (length & -4) ? place & 3 : 0;
    }

    @Override
    public void addTo(double[] sum, double factor) {
      for (int i : places) {
        sum[i] += factor * vector[i];
      }
      sum[vector.length] += factor;
    }
  }
}
