package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Transpose;
import io.tributary.training.engine.ComputeThreads;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Matmuls in which a row of the result has the same bits whatever the other rows are, and however
 * many. DP-SGD needs that to pack records, and no BLAS promises it for any shape. Attention and the
 * sums over rows take one record at a time, and are left to the library.
 */
final class RowwiseMatmuls implements Matmuls {
  private final Matmuls library;
  private final BlasMatmuls rowwise =
      new BlasMatmuls(Processor.hasOneDnn() ? Blas.ONE_DNN_BY_FIXED_ROWS : Blas.KERNELS);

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
    terms.forEach(term -> term.requireFitting(c));
    // The threads meet at edges where the calls are cut anyway, so this choice changes no bit.
    boolean byColumns = c.columns / Tiles.EDGE > c.rows / FixedRows.ROWS;
    int step = byColumns ? Tiles.EDGE : FixedRows.ROWS;
    int size = byColumns ? c.columns : c.rows;
    ComputeThreads.split(
        0,
        (size + step - 1) / step,
        (from, to) -> {
          int first = from * step;
          int count = Math.min(size, to * step) - first;
          if (byColumns) {
            rowwise.sum(terms, start, c, 0, first, c.columns(first, count));
          } else {
            rowwise.sum(terms, start, c, first, 0, c.rows(first, count));
          }
        });
  }
}
