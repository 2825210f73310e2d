package io.tributary.training.finetune;

import io.tributary.training.kernels.Simd;

/**
 * Products for generation. With few rows the time is that of fetching the weights, so these are
 * read where they lie, in their stored type.
 */
final class DecodingProducts implements Products {
  private static final int FEW_ROWS = 4;
  private final Products library;

  DecodingProducts(Products library) {
    this.library = library;
  }

  static Products open() {
    return Processor.usesKernels() ? new DecodingProducts(Products.open()) : Products.open();
  }

  @Override
  public void large(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c) {
    if (c.rows > FEW_ROWS || turn != Turn.SECOND) {
      library.large(a, b, turn, scale, adds, c);
    } else {
      new Term(a, b, turn, scale).split(c, (term, block) -> dots(term, adds, block));
    }
  }

  private static void dots(Term term, boolean adds, Matrix c) {
    float[] y = new float[c.columns];
    for (int row = 0; row < c.rows; row++) {
      Simd.KERNELS.dots(term.a().row(row), term.b().inPlace(), y);
      float[] sum = adds ? c.row(row) : new float[c.columns];
      Vectors.addScaled(sum, term.scale(), y);
      c.put(row, sum);
    }
  }

  @Override
  public void small(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c) {
    library.small(a, b, turn, scale, adds, c);
  }
}
