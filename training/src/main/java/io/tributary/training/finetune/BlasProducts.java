package io.tributary.training.finetune;

/**
 * Products by a BLAS. What is not float32 in native memory is laid out so, in blocks that stay in
 * the cache.
 */
final class BlasProducts implements Products {
  private static final int BLOCK_ROWS = 192;
  private static final int BLOCK_COLUMNS = 2_048;
  private static final int NARROW = 64;
  private static final Staging FIRST = new Staging(false);
  private static final Staging SECOND = new Staging(false);
  private static final Staging RESULT = new Staging(false);
  private final Blas blas;

  BlasProducts(Blas blas) {
    this.blas = blas;
  }

  @Override
  public void large(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c) {
    new Term(a, b, turn, scale)
        .split(c, (term, block) -> small(term.a(), term.b(), turn, scale, adds, block));
  }

  @Override
  public void small(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c) {
    Term term = new Term(a.isNativeFloat() ? a : FIRST.copy(a), b, turn, scale);
    term.requireFitting(c);
    if (c.isNativeFloat()) {
      intoNative(term, adds, c);
      return;
    }
    inBlocks(
        c,
        (row, column, block) -> {
          Matrix staged = adds ? RESULT.copy(block) : RESULT.take(block.rows, block.columns);
          intoNative(term.rows(row, block.rows).columns(column, block.columns), adds, staged);
          block.assign(staged);
        });
  }

  private void intoNative(Term term, boolean adds, Matrix c) {
    boolean turned = term.turn() == Turn.SECOND;
    if (term.b().isNativeFloat()
        && (!turned || blas == Blas.OPEN_BLAS || term.b().rows <= BLOCK_ROWS)) {
      blas.multiply(term, adds, c);
      return;
    }
    inBlocks(
        term.b(),
        (row, column, block) -> {
          int inner = turned ? column : row;
          Matrix a = term.part(inner, turned ? block.columns : block.rows).a();
          blas.multiply(
              new Term(
                  a, block.isNativeFloat() ? block : SECOND.copy(block), term.turn(), term.scale()),
              adds || inner > 0,
              turned ? c.columns(row, block.rows) : c.columns(column, block.columns));
        });
  }

  private static void inBlocks(Matrix matrix, Matrix.BlockWork work) {
    matrix.inBlocks(matrix.columns <= NARROW ? BLOCK_COLUMNS : BLOCK_ROWS, BLOCK_COLUMNS, work);
  }
}
