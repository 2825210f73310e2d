package io.tributary.training.finetune;

import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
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

  /**
   * Whether a multiplier of bfloat16 agrees with the emulation: for each turn, on whole matrices
   * and blocks, with odd sizes too.
   */
  static boolean roundsRightly(BiConsumer<Products.Term, Matrix> multiplier) {
    Random random = new Random(1);
    Matrix a = Matrix.allocate(SIZE, SIZE, true);
    Matrix b = Matrix.allocate(SIZE, SIZE, true);
    Matrix c = Matrix.allocate(SIZE, SIZE);
    draw(a, random);
    draw(b, random);
    try (Products plain = Products.open()) {
      for (Products.Turn turn : Products.Turn.values()) {
        for (int size : new int[] {SIZE, 37, 1}) {
          Products.Term term =
              new Products.Term(a, b, turn, 1).columns(SIZE - size, size).part(SIZE - size, size);
          Matrix block = c.columns(0, size);
          plain.small(term.a(), term.b(), turn, 1, false, block);
          float[][] expected = block.toRows();
          multiplier.accept(term, block.clear());
          if (!agree(expected, block.toRows())) {
            return false;
          }
        }
      }
      return true;
    } catch (IllegalStateException e) {
      return false; // the library has refused
    } finally {
      Stream.of(a, b, c).forEach(Matrix::free);
    }
  }

  private static boolean agree(float[][] expected, float[][] found) {
    int width = expected[0].length;
    return IntStream.range(0, expected.length * width)
        .allMatch(
            i -> Math.abs(expected[i / width][i % width] - found[i / width][i % width]) < 1e-3);
  }

  /** Operations a second, in the best of many short runs. */
  static double bestRate(Products products, int threads) {
    Matrix a = Matrix.allocate(240, 256).clear();
    Matrix b = Matrix.allocate(a.columns, 384 * threads).clear();
    Matrix c = Matrix.allocate(a.rows, b.columns);
    long best = Long.MAX_VALUE;
    for (int run = 0; run < 500; run++) {
      long start = System.nanoTime();
      products.layer(List.of(new Products.Term(a, b, Products.Turn.NEITHER, 1)), null, c);
      best = Math.min(best, System.nanoTime() - start);
    }
    Stream.of(a, b, c).forEach(Matrix::free);
    return 2e9 * a.rows * a.columns * b.columns / best;
  }
}
