package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Transpose;
import io.tributary.training.kernels.Simd;

/**
 * Matmuls for generation. With few rows the time is that of fetching the weights, so these are read
 * only once, in their stored type.
 */
final class DecodingMatmuls implements Matmuls {
  private static final int FEW_ROWS = 4;
  private final Matmuls library;

  DecodingMatmuls(Matmuls library) {
    this.library = library;
  }

  static Matmuls open() {
    return Processor.usesKernels() ? new DecodingMatmuls(Matmuls.open()) : Matmuls.open();
  }

  @Override
  public void large(
      Matrix a, Matrix b, Transpose transpose, float scale, boolean accumulate, Matrix c) {
    if (c.rows > FEW_ROWS || transpose != Transpose.SECOND) {
      library.large(a, b, transpose, scale, accumulate, c);
    } else {
      new Term(a, b, transpose, scale)
          .split(
              c,
              (term, part) ->
                  part.inBlocks(
                      part.rows,
                      NativeWindows.STEP / b.stride,
                      (row, column, block) ->
                          dots(term.columns(column, block.columns), accumulate, block)));
    }
  }

  private static void dots(Term term, boolean accumulate, Matrix c) {
    float[][] y = new float[c.rows][c.columns];
    Simd.KERNELS.dots(term.a().toRows(), term.b().inPlace(), y);
    for (int row = 0; row < c.rows; row++) {
      float[] sum = accumulate ? c.row(row) : new float[c.columns];
      Vectors.addScaled(sum, term.scale(), y[row]);
      c.put(row, sum);
    }
  }

  @Override
  public void small(
      Matrix a, Matrix b, Transpose transpose, float scale, boolean accumulate, Matrix c) {
    library.small(a, b, transpose, scale, accumulate, c);
  }
}
