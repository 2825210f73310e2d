package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Transpose;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Tries out the processor's matmul: whether its bfloat16 is right, and how fast it is. */
final class TrialMatmul {
  private static final int SIZE = 96;

  private TrialMatmul() {}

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
   * Whether a multiplier of bfloat16 agrees with the emulation: for each transpose, on dense
   * matrices, with odd sizes too.
   */
  static boolean roundsRightly(BiConsumer<Matmuls.Term, Matrix> multiplier) {
    Random random = new Random(1);
    Matrix a = Matrix.allocate(1, SIZE * SIZE, true);
    Matrix b = Matrix.allocate(1, SIZE * SIZE, true);
    Matrix c = Matrix.allocate(1, SIZE * SIZE);
    draw(a.shaped(SIZE, SIZE, SIZE), random);
    draw(b.shaped(SIZE, SIZE, SIZE), random);
    Matmuls plain = Matmuls.open();
    try {
      for (Transpose transpose : Transpose.values()) {
        for (int size : new int[] {SIZE, 37, 1}) {
          Matrix left =
              transpose == Transpose.FIRST
                  ? a.shaped(size, SIZE, SIZE)
                  : a.shaped(SIZE, size, size);
          Matmuls.Term term = new Matmuls.Term(left, b.shaped(size, size, size), transpose, 1);
          Matrix block = c.shaped(SIZE, size, size);
          plain.small(term.a(), term.b(), transpose, 1, false, block);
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
  static double bestRate(Matmuls matmuls, int threads) {
    Matrix a = Matrix.allocate(240, 256).clear();
    Matrix b = Matrix.allocate(a.columns, 384 * threads).clear();
    Matrix c = Matrix.allocate(a.rows, b.columns);
    long best = Long.MAX_VALUE;
    for (int run = 0; run < 500; run++) {
      long start = System.nanoTime();
      matmuls.layer(List.of(new Matmuls.Term(a, b, Transpose.NEITHER, 1)), null, c);
      best = Math.min(best, System.nanoTime() - start);
    }
    Stream.of(a, b, c).forEach(Matrix::free);
    return 2e9 * a.rows * a.columns * b.columns / best;
  }
}
