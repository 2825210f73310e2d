package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.cpu.Matmuls.Term;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.OpenBlas;

/** The libraries that multiply float32 matrices in native memory, on the calling thread. */
enum Blas {
  /** On any processor. */
  OPEN_BLAS {
    @Override
    void multiply(Term term, boolean accumulate, Matrix c) {
      ComputeThreads.useOneBlasThread();
      Matrix a = term.a();
      Matrix b = term.b();
      boolean transposeA = term.transpose() == Transpose.FIRST;
      boolean transposeB = term.transpose() == Transpose.SECOND;
      if (c.rows == 1 && !transposeA) { // a generated token: gemm would copy all the weights first
        OpenBlas.gemv(
            !transposeB,
            b.rows,
            b.columns,
            term.scale(),
            b.pointer(),
            b.stride,
            a.pointer(),
            (accumulate ? c : c.clear()).pointer());
      } else {
        OpenBlas.gemm(
            transposeA,
            transposeB,
            c.rows,
            c.columns,
            term.inner(),
            term.scale(),
            a.pointer(),
            a.stride,
            b.pointer(),
            b.stride,
            accumulate ? 1 : 0,
            c.pointer(),
            c.stride);
      }
    }
  },
  /** Our own kernels, for a service that has neither library. */
  KERNELS {
    @Override
    void multiply(Term term, boolean accumulate, Matrix c) {
      KernelMatmul.multiply(term, accumulate, c);
    }
  },

  /** Up to 256 rows it reads the factors where they lie, which saves a fifth of the time. */
  ONE_DNN {
    @Override
    void multiply(Term term, boolean accumulate, Matrix c) {
      int step = c.columns <= 256 ? c.rows : Matmuls.evenly(c.rows, 256);
      for (int row = 0; row < c.rows; row += step) {
        int count = Math.min(step, c.rows - row);
        OneDnn.sgemm(term.rows(row, count), accumulate, c.rows(row, count));
      }
    }
  },

  /** No row's result depends on the other rows, or on its place among them. */
  ONE_DNN_BY_FIXED_ROWS {
    @Override
    void multiply(Term term, boolean accumulate, Matrix c) {
      FIXED_ROWS.multiply(term, accumulate, c);
    }
  };

  /** A method reference would load oneDNN's classes, which a build may have left out. */
  private static final FixedRows FIXED_ROWS =
      new FixedRows((term, accumulate, c) -> OneDnn.sgemm(term, accumulate, c));

  abstract void multiply(Term term, boolean accumulate, Matrix c);
}
