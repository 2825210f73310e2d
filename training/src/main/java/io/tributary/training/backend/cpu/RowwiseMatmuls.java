package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Transpose;
import io.tributary.training.kernels.Panels;
import io.tributary.training.kernels.Rows;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Matmuls in which a row of the result has the same bits whatever the other rows are, and however
 * many. DP-SGD needs that to pack records, and no BLAS promises it. Attention and the sums over
 * rows take one record at a time, and are left to the library.
 */
final class RowwiseMatmuls implements Matmuls {
  private static final int MOST_ROWS = 516;
  private static final int MOST_COLUMNS = 768;
  private static final int MOST_INNER = 576;
  private static final ThreadLocal<Blocks> OWN = ThreadLocal.withInitial(Blocks::new);
  private final Matmuls library;

  RowwiseMatmuls(Matmuls library) {
    this.library = library;
  }

  @Override
  public void large(
      Matrix a, Matrix b, Transpose transpose, float scale, boolean accumulate, Matrix c) {
    if (transpose == Transpose.FIRST) {
      library.large(a, b, transpose, scale, accumulate, c);
    } else {
      layer(List.of(new Term(a, b, transpose, scale)), accumulate ? c : null, c);
    }
  }

  @Override
  public void small(
      Matrix a, Matrix b, Transpose transpose, float scale, boolean accumulate, Matrix c) {
    library.small(a, b, transpose, scale, accumulate, c);
  }

  @Override
  public void layer(List<Term> terms, @Nullable Matrix start, Matrix c) {
    if (terms.get(0).transpose() == Transpose.FIRST) {
      Matmuls.super.layer(terms, start, c);
      return;
    }
    terms
        .get(0)
        .split(
            c,
            (top, left, part) ->
                part.inBlocks(
                    MOST_ROWS,
                    MOST_COLUMNS,
                    (row, column, block) ->
                        OWN.get()
                            .sum(
                                terms,
                                top + row,
                                left + column,
                                start == c
                                    ? block
                                    : start == null
                                        ? null
                                        : start.columns(left + column, block.columns),
                                block)));
  }

  static void onThisThread(Term term, boolean accumulate, Matrix c) {
    c.inBlocks(
        MOST_ROWS,
        MOST_COLUMNS,
        (row, column, block) ->
            OWN.get().sum(List.of(term), row, column, accumulate ? block : null, block));
  }

  /** One thread's copies of the blocks that the kernels multiply. */
  private static final class Blocks {
    private final Rows left = new Rows();
    private final Rows results = new Rows();
    private final Rows passing = new Rows();
    private final Panels right = new Panels();

    void sum(List<Term> terms, int row, int column, @Nullable Matrix start, Matrix c) {
      float[][] sums =
          start == null ? results.zeros(c.rows, c.columns) : read(start, c.rows, results);
      for (Term term : terms) {
        int step = Matmuls.evenly(term.inner(), MOST_INNER);
        for (int first = 0; first < term.inner(); first += step) {
          Term part =
              term.rows(row, c.rows)
                  .columns(column, c.columns)
                  .part(first, Math.min(step, term.inner() - first));
          pack(part);
          right.multiply(
              part.transpose() == Transpose.FIRST
                  ? columnsOf(part.a())
                  : read(part.a(), c.rows, left),
              c.rows,
              sums);
        }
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

    /** The rows of a matrix; a single one is repeated. */
    private static float[][] read(Matrix matrix, int rows, Rows into) {
      float[][] values = into.take(rows, matrix.columns);
      for (int row = 0; row < rows; row++) {
        matrix.get(matrix.rows == 1 ? 0 : row, values[row]);
      }
      return values;
    }
  }
}
