package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.cpu.Matmuls.Term;
import io.tributary.training.kernels.Panels;
import io.tributary.training.kernels.Rows;

/**
 * A matmul by our own kernels, with one thread's copies of its blocks. Each value is one chain of
 * fused multiply-adds, so its bits depend on no other row.
 */
final class KernelMatmul {
  private static final int MAX_ROWS = 516;
  private static final int MAX_COLUMNS = 768;
  private static final int MAX_INNER = 576;
  private static final ThreadLocal<KernelMatmul> OWN = ThreadLocal.withInitial(KernelMatmul::new);

  private final Rows left = new Rows();
  private final Rows results = new Rows();
  private final Rows passing = new Rows();
  private final Panels right = new Panels();

  private KernelMatmul() {}

  static void multiply(Term term, boolean accumulate, Matrix c) {
    c.inBlocks(
        MAX_ROWS,
        MAX_COLUMNS,
        (row, column, block) ->
            OWN.get()
                .sum(term.rows(row, block.rows).columns(column, block.columns), accumulate, block));
  }

  private void sum(Term term, boolean accumulate, Matrix c) {
    float[][] sums = accumulate ? read(c, results) : results.zeros(c.rows, c.columns);
    int step = Matmuls.evenly(term.inner(), MAX_INNER);
    for (int first = 0; first < term.inner(); first += step) {
      Term part = term.part(first, Math.min(step, term.inner() - first));
      pack(part);
      right.multiply(
          part.transpose() == Transpose.FIRST ? columnsOf(part.a()) : read(part.a(), left),
          c.rows,
          sums);
    }
    c.put(sums);
  }

  private void pack(Term term) {
    Matrix b = term.b();
    boolean transposed = term.transpose() == Transpose.SECOND;
    float[][] values = passing.take(Panels.COLUMNS, b.columns);
    right.reset(term.inner(), transposed ? b.rows : b.columns);
    for (int row = 0; row < b.rows; row++) {
      int place = transposed ? row % Panels.COLUMNS : 0;
      b.get(row, values[place]);
      if (term.scale() != 1) {
        Vectors.shiftAndScale(values[place], 0, term.scale(), b.columns);
      }
      if (!transposed) {
        right.putRow(row, values[0]);
      } else if (place == Panels.COLUMNS - 1 || row == b.rows - 1) {
        right.putColumns(row - place, values);
      }
    }
  }

  private float[][] columnsOf(Matrix matrix) {
    float[][] columns = left.take(matrix.columns, matrix.rows);
    for (int row = 0; row < matrix.rows; row++) {
      float[] values = matrix.row(row);
      for (int column = 0; column < matrix.columns; column++) {
        columns[column][row] = values[column];
      }
    }
    return columns;
  }

  private static float[][] read(Matrix matrix, Rows into) {
    float[][] values = into.take(matrix.rows, matrix.columns);
    for (int row = 0; row < matrix.rows; row++) {
      matrix.get(row, values[row]);
    }
    return values;
  }
}
