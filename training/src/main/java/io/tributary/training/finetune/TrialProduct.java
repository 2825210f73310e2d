package io.tributary.training.finetune;

import java.util.Random;
import java.util.stream.Stream;

/** Multiplies as fine-tuning does, on the GPU in a build for CUDA, and again in plain Java. */
public final class TrialProduct {
  private static final int SIZE = 96;

  private TrialProduct() {}

  /**
   * The largest relative error of a product, with neither or either factor transposed. Loads ND4J.
   */
  public static double error() {
    try (Products products = Products.open()) {
      return Stream.of(Products.Turn.values())
          .mapToDouble(turn -> error(products, turn))
          .max()
          .orElseThrow();
    }
  }

  static double error(Products products, Products.Turn turn) {
    Random random = new Random(1);
    Matrix left = Matrix.allocate(SIZE, SIZE);
    Matrix right = Matrix.allocate(SIZE, SIZE);
    Matrix product = Matrix.allocate(SIZE, SIZE).fill(new float[SIZE]);
    float[][] a = draw(left, random);
    float[][] b = draw(right, random);
    products.large(left, right, turn, 1, false, product);
    left.free();
    right.free();
    double difference = 0;
    double norm = 0;
    for (int i = 0; i < SIZE; i++) {
      float[] found = product.row(i);
      for (int j = 0; j < SIZE; j++) {
        double sum = 0;
        for (int k = 0; k < SIZE; k++) {
          sum +=
              (double) (turn == Products.Turn.FIRST ? a[k][i] : a[i][k])
                  * (turn == Products.Turn.SECOND ? b[j][k] : b[k][j]);
        }
        difference = Math.hypot(difference, found[j] - sum);
        norm = Math.hypot(norm, sum);
      }
    }
    product.free();
    return difference / norm;
  }

  private static float[][] draw(Matrix matrix, Random random) {
    float[][] values = new float[SIZE][SIZE];
    for (int row = 0; row < SIZE; row++) {
      for (int column = 0; column < SIZE; column++) {
        values[row][column] = (float) random.nextGaussian();
      }
      matrix.put(row, values[row]);
    }
    return values;
  }
}
