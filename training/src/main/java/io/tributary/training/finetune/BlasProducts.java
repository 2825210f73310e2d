package io.tributary.training.finetune;

import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.OpenBlas;

/** Products on a CPU. Each thread takes a block of the result's longer side. */
final class BlasProducts implements Products {
  /** Multiplications below which another thread costs more than it saves. */
  private static final long WORTH_SPLITTING = 1 << 18;

  @Override
  public void large(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c) {
    if ((long) a.rows * a.columns * c.columns < WORTH_SPLITTING) {
      small(a, b, turn, scale, adds, c);
    } else if (c.columns >= c.rows) {
      ComputeThreads.split(
          0,
          c.columns,
          (from, to) ->
              small(
                  a,
                  turn == Turn.SECOND ? b.rows(from, to - from) : b.columns(from, to - from),
                  turn,
                  scale,
                  adds,
                  c.columns(from, to - from)));
    } else {
      ComputeThreads.split(
          0,
          c.rows,
          (from, to) ->
              small(
                  turn == Turn.FIRST ? a.columns(from, to - from) : a.rows(from, to - from),
                  b,
                  turn,
                  scale,
                  adds,
                  c.rows(from, to - from)));
    }
  }

  @Override
  public void small(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c) {
    boolean turnA = turn == Turn.FIRST;
    boolean turnB = turn == Turn.SECOND;
    int inner = turnA ? a.rows : a.columns;
    if (inner != (turnB ? b.columns : b.rows)
        || c.rows != (turnA ? a.columns : a.rows)
        || c.columns != (turnB ? b.rows : b.columns)) {
      throw new IllegalArgumentException(
          "the shapes of a product do not fit"); // native code would not notice
    }
    if (c.rows == 1 && !turnA) { // a generated token: gemm would copy all the weights first
      OpenBlas.gemv(
          !turnB,
          b.rows,
          b.columns,
          scale,
          b.pointer(),
          b.stride,
          a.pointer(),
          (adds ? c : c.clear()).pointer());
    } else {
      OpenBlas.gemm(
          turnA,
          turnB,
          c.rows,
          c.columns,
          inner,
          scale,
          a.pointer(),
          a.stride,
          b.pointer(),
          b.stride,
          adds ? 1 : 0,
          c.pointer(),
          c.stride);
    }
  }
}
