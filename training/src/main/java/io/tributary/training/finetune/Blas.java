package io.tributary.training.finetune;

import io.tributary.training.engine.OpenBlas;
import io.tributary.training.finetune.Products.Term;
import io.tributary.training.finetune.Products.Turn;

/** The libraries that multiply float32 matrices in native memory, on the calling thread. */
enum Blas {
  /** On any processor. */
  OPEN_BLAS {
    @Override
    void multiply(Term term, boolean adds, Matrix c) {
      Matrix a = term.a();
      Matrix b = term.b();
      boolean turnA = term.turn() == Turn.FIRST;
      boolean turnB = term.turn() == Turn.SECOND;
      if (c.rows == 1 && !turnA) { // a generated token: gemm would copy all the weights first
        OpenBlas.gemv(
            !turnB,
            b.rows,
            b.columns,
            term.scale(),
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
            term.inner(),
            term.scale(),
            a.pointer(),
            a.stride,
            b.pointer(),
            b.stride,
            adds ? 1 : 0,
            c.pointer(),
            c.stride);
      }
    }
  },
  /** Up to 256 rows it reads the factors where they lie, which saves a fifth of the time. */
  ONE_DNN {
    @Override
    void multiply(Term term, boolean adds, Matrix c) {
      int step = c.columns <= 256 ? c.rows : Products.evenly(c.rows, 256);
      for (int row = 0; row < c.rows; row += step) {
        int count = Math.min(step, c.rows - row);
        OneDnn.sgemm(term.rows(row, count), adds, c.rows(row, count));
      }
    }
  };

  abstract void multiply(Term term, boolean adds, Matrix c);
}
