package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Transpose;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Matmuls by a BLAS. What is not float32 in native memory is laid out so, in blocks that stay in
 * the cache.
 */
final class BlasMatmuls implements Matmuls {
  private static final int BLOCK_ROWS = 192;
  private static final int BLOCK_COLUMNS = 2_048;
  private static final int NARROW = 64;
  private static final Staging FIRST = Staging.ofFloats();
  private static final Staging SECOND = Staging.ofFloats();
  private static final Staging RESULT = Staging.ofFloats();
  private final Blas blas;

  BlasMatmuls(Blas blas) {
    this.blas = blas;
  }

  /** With a packed weight, a block of the result gets all its terms while it is in the cache. */
  @Override
  public void layer(List<Term> terms, @Nullable Matrix start, Matrix c) {
    if (terms.isEmpty() || !terms.get(0).b().isPacked()) {
      Matmuls.super.layer(terms, start, c);
      return;
    }
    terms.forEach(term -> term.requireFitting(c));
    terms.get(0).split(c, (row, column, part) -> sum(terms, start, c, row, column, part));
  }

  /** Computes the part of a {@link #layer} that begins at this row and column, on this thread. */
  void sum(List<Term> terms, @Nullable Matrix start, Matrix c, int row, int column, Matrix part) {
    for (int left = column, end = column + part.columns; left < end; ) {
      int width = Math.min(end - left, Tiles.EDGE - left % Tiles.EDGE);
      Matrix block = part.columns(left - column, width);
      if (start != null && start != c) {
        block.fill(start.columns(left, width).row(0));
      }
      boolean accumulate = start != null;
      for (Term whole : terms) {
        Term term = whole.rows(row, part.rows).columns(left, width);
        small(term.a(), term.b(), term.transpose(), term.scale(), accumulate, block);
        accumulate = true;
      }
      left += width;
    }
  }

  @Override
  public void large(
      Matrix a, Matrix b, Transpose transpose, float scale, boolean accumulate, Matrix c) {
    new Term(a, b, transpose, scale)
        .split(c, (term, block) -> small(term.a(), term.b(), transpose, scale, accumulate, block));
  }

  @Override
  public void small(
      Matrix a, Matrix b, Transpose transpose, float scale, boolean accumulate, Matrix c) {
    Term term = new Term(a.isNativeFloat() ? a : FIRST.copy(a), b, transpose, scale);
    term.requireFitting(c);
    if (c.isNativeFloat()) {
      intoNative(term, accumulate, c);
      return;
    }
    inBlocks(
        c,
        (row, column, block) -> {
          Matrix staged = accumulate ? RESULT.copy(block) : RESULT.take(block.rows, block.columns);
          intoNative(term.rows(row, block.rows).columns(column, block.columns), accumulate, staged);
          block.assign(staged);
        });
  }

  private void intoNative(Term term, boolean accumulate, Matrix c) {
    boolean transposed = term.transpose() == Transpose.SECOND;
    if (term.b().isNativeFloat()
        && (!transposed || blas == Blas.OPEN_BLAS || term.b().rows <= BLOCK_ROWS)) {
      blas.multiply(term, accumulate, c);
      return;
    }
    inBlocks(
        term.b(),
        (row, column, block) -> {
          int inner = transposed ? column : row;
          Matrix a = term.part(inner, transposed ? block.columns : block.rows).a();
          blas.multiply(
              new Term(
                  a,
                  block.isNativeFloat() ? block : SECOND.copy(block),
                  term.transpose(),
                  term.scale()),
              accumulate || inner > 0,
              transposed ? c.columns(row, block.rows) : c.columns(column, block.columns));
        });
  }

  private static void inBlocks(Matrix matrix, Matrix.BlockWork work) {
    if (matrix.isPacked()) {
      matrix.inTiles(work);
    } else {
      matrix.inBlocks(matrix.columns <= NARROW ? BLOCK_COLUMNS : BLOCK_ROWS, BLOCK_COLUMNS, work);
    }
  }
}
