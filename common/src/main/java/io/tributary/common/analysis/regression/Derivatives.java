package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.Cholesky;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;

/**
 * Deviance, score and information at some coefficients: all that a step of Newton's method needs.
 */
final class Derivatives {
  double deviance;
  final double[] score;
  final double[] information; // the lower triangle, row by row

  /** Zeros. */
  Derivatives(int size) {
    score = new double[size];
    information = new double[Cholesky.entries(size)];
  }

  /** Those of all sites. */
  Derivatives(int size, SumReader sums) {
    deviance = sums.real();
    score = sums.reals(size);
    information = sums.reals(Cholesky.entries(size));
  }

  static int numbers(int size) {
    return 1 + size + Cholesky.entries(size);
  }

  double[] informationTimes(double[] vector) {
    double[] product = new double[vector.length];
    for (int i = 0; i < vector.length; i++) {
      for (int j = 0; j < vector.length; j++) {
        product[i] += information[Cholesky.entries(Math.max(i, j)) + Math.min(i, j)] * vector[j];
      }
    }
    return product;
  }

  void write(SumWriter sums) {
    sums.real(deviance);
    sums.reals(score);
    sums.reals(information);
  }
}
