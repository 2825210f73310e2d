package io.tributary.common.analysis;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Factors a symmetric matrix as LL′. As in R, a column that depends on earlier ones is passed over;
 * libraries refuse such a matrix, or reorder it.
 */
public final class Cholesky {
  /** A column is passed over if earlier ones leave less than this share of its diagonal. */
  private static final double DEPENDENT = 1e-12;

  private final List<Integer> kept = new ArrayList<>();
  private final List<double[]> factor = new ArrayList<>();
  private double leastShare = 1;

  /** Factors a matrix of this size, given as its lower triangle row by row. */
  public Cholesky(int size, double[] triangle) {
    for (int i = 0; i < size; i++) {
      double[] row =
          Arrays.copyOf(
              whiten(Arrays.copyOfRange(triangle, entries(i), entries(i + 1))), kept.size() + 1);
      double diagonal = triangle[entries(i) + i];
      double pivot = diagonal - squaredLength(row);
      if (diagonal > 0 && pivot > DEPENDENT * diagonal) {
        leastShare = Math.min(leastShare, pivot / diagonal);
        row[kept.size()] = Math.sqrt(pivot);
        kept.add(i);
        factor.add(row);
      }
    }
  }

  /** Entries in the triangle of a matrix of this size. */
  public static int entries(int size) {
    return size * (size + 1) / 2;
  }

  /** The columns that were not passed over. */
  public List<Integer> kept() {
    return List.copyOf(kept);
  }

  /** The least share that was left of a kept column: 1e-6 means that six digits are lost. */
  public double leastShare() {
    return leastShare;
  }

  /** Solves Lz = v over the kept columns; v has an entry for every column. */
  public double[] whiten(double[] vector) {
    double[] solved = new double[kept.size()];
    for (int i = 0; i < solved.length; i++) {
      double[] row = factor.get(i);
      double rest = vector[kept.get(i)];
      for (int j = 0; j < i; j++) {
        rest -= row[j] * solved[j];
      }
      solved[i] = rest / row[i];
    }
    return solved;
  }

  /** Computes v′A⁻¹v over the kept columns. */
  public double inverseForm(double[] vector) {
    return squaredLength(whiten(vector));
  }

  private static double squaredLength(double[] vector) {
    double sum = 0;
    for (double value : vector) {
      sum += value * value;
    }
    return sum;
  }
}
