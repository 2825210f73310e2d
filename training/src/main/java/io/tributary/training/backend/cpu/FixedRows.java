package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.cpu.Matmuls.Term;
import java.util.Arrays;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Gets independent rows from a library. Its order of additions follows from a call's shape, and
 * never from the values. So every call has the same number of rows, and a trial shows that the
 * library treats all of them alike. A shape that fails goes to our own, slower kernels.
 */
final class FixedRows {
  /** Divisible by the rows that oneDNN's kernels take, with AVX2 and with AVX-512. */
  static final int ROWS = 48;

  /** Another order of additions would change the last bit of about every second one. */
  private static final int TRIAL_VALUES = 512;

  private static final Staging LAST_INPUTS = Staging.ofFloats();
  private static final Staging LAST_RESULTS = Staging.ofFloats();

  /** Multiplies native float32 matrices on the calling thread. */
  interface Library {
    void multiply(Term term, boolean accumulate, Matrix c);
  }

  /**
   * All that the library sees of a call but the values. Every row begins at a line of the cache.
   */
  private record Shape(
      int inner,
      int columns,
      Transpose transpose,
      float scale,
      boolean accumulate,
      int strideA,
      int strideB,
      int strideC) {}

  private final Library library;
  private final Map<Shape, Boolean> passed = new ConcurrentHashMap<>();

  FixedRows(Library library) {
    this.library = library;
  }

  /** The first factor must not be transposed. */
  void multiply(Term term, boolean accumulate, Matrix c) {
    Matrix a = term.a();
    Shape shape =
        new Shape(
            term.inner(),
            c.columns,
            term.transpose(),
            term.scale(),
            accumulate,
            a.stride,
            term.b().stride,
            c.stride);
    if (!a.hasAlignedRows() || !c.hasAlignedRows() || !passed.computeIfAbsent(shape, this::trial)) {
      KernelMatmul.multiply(term, accumulate, c);
      return;
    }
    int rest = c.rows % ROWS;
    for (int row = 0; row < c.rows - rest; row += ROWS) {
      library.multiply(term.rows(row, ROWS), accumulate, c.rows(row, ROWS));
    }
    if (rest > 0) {
      Matrix last = c.rows(c.rows - rest, rest);
      Matrix results = padded(last, LAST_RESULTS);
      Matrix inputs = padded(a.rows(c.rows - rest, rest), LAST_INPUTS);
      library.multiply(
          new Term(inputs, term.b(), term.transpose(), term.scale()), accumulate, results);
      last.assign(results);
    }
  }

  private static Matrix padded(Matrix some, Staging memory) {
    Matrix all = memory.take(ROWS, some.columns, some.stride);
    all.rows(0, some.rows).assign(some);
    all.rows(some.rows, ROWS - some.rows).clear();
    return all;
  }

  /** Whether equal rows of random numbers give equal bits at every place of a call. */
  private boolean trial(Shape shape) {
    boolean transposed = shape.transpose == Transpose.SECOND;
    Matrix a = allocate(ROWS, shape.inner, shape.strideA);
    Matrix b =
        allocate(
            transposed ? shape.columns : shape.inner,
            transposed ? shape.inner : shape.columns,
            shape.strideB);
    Matrix c = allocate(ROWS, shape.columns, shape.strideC);
    SplittableRandom random = new SplittableRandom(1);
    try {
      for (int row = 0; row < b.rows; row++) {
        b.put(row, draw(b.columns, random));
      }
      for (int compared = 0; compared < TRIAL_VALUES; compared += c.columns) {
        library.multiply(
            new Term(a.fill(draw(a.columns, random)), b, shape.transpose, shape.scale),
            shape.accumulate,
            c.fill(draw(c.columns, random)));
        float[] first = c.row(0);
        if (!Stream.of(c.toRows()).allMatch(row -> Arrays.equals(row, first))) {
          return false;
        }
      }
      return true;
    } finally {
      Stream.of(a, b, c).forEach(Matrix::free);
    }
  }

  private static Matrix allocate(int rows, int columns, int stride) {
    return Matrix.allocate(1, rows * stride).shaped(rows, columns, stride);
  }

  private static float[] draw(int count, SplittableRandom random) {
    float[] values = new float[count];
    for (int i = 0; i < count; i++) {
      values[i] = (float) (random.nextDouble() - 0.5);
    }
    return values;
  }
}
