package io.tributary.training.backend.cpu;

import io.tributary.common.config.UserErrorException;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.Transpose;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.natives.PlatformSupport;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Matrix multiplication on the CPU: {@code c = scale · a · b}, written or added, with either factor
 * transposed.
 */
interface Matmuls {
  /** One product of a sum. */
  record Term(Matrix a, Matrix b, Transpose transpose, float scale) {
    int inner() {
      return transpose == Transpose.FIRST ? a.rows : a.columns;
    }

    /** What gives some rows of the result. */
    Term rows(int first, int count) {
      return new Term(
          transpose == Transpose.FIRST ? a.columns(first, count) : a.rows(first, count),
          b,
          transpose,
          scale);
    }

    /** What gives some of its columns. */
    Term columns(int first, int count) {
      return new Term(
          a,
          transpose == Transpose.SECOND ? b.rows(first, count) : b.columns(first, count),
          transpose,
          scale);
    }

    /** A stretch of the inner dimension; the results of all stretches add up. */
    Term part(int first, int count) {
      return new Term(
          transpose == Transpose.FIRST ? a.rows(first, count) : a.columns(first, count),
          transpose == Transpose.SECOND ? b.columns(first, count) : b.rows(first, count),
          transpose,
          scale);
    }

    /** Native code and kernels would not notice. */
    void requireFitting(Matrix c) {
      if (inner() != (transpose == Transpose.SECOND ? b.columns : b.rows)
          || c.rows != (transpose == Transpose.FIRST ? a.columns : a.rows)
          || c.columns != (transpose == Transpose.SECOND ? b.rows : b.columns)) {
        throw new IllegalArgumentException("the shapes of a product do not fit");
      }
    }

    /** Gives each thread a block of the result, unless that costs more than it saves. */
    void split(Matrix c, BiConsumer<Term, Matrix> work) {
      split(
          c,
          (row, column, block) ->
              work.accept(rows(row, block.rows).columns(column, block.columns), block));
    }

    void split(Matrix c, Matrix.BlockWork work) {
      requireFitting(c);
      if ((long) c.rows * inner() * c.columns < 1 << 18) {
        work.accept(0, 0, c);
        return;
      }
      boolean byColumns = 2 * c.columns >= c.rows;
      int size = byColumns ? c.columns : c.rows;
      ComputeThreads.split(
          0,
          (size + Matrix.LINE - 1) / Matrix.LINE,
          (from, to) -> {
            int first = from * Matrix.LINE;
            int count = Math.min(size, to * Matrix.LINE) - first;
            if (byColumns) {
              work.accept(0, first, c.columns(first, count));
            } else {
              work.accept(first, 0, c.rows(first, count));
            }
          });
    }
  }

  /** The fastest of this installation, in float32. */
  static Matmuls open() {
    if (Processor.hasOneDnn()) {
      return new BlasMatmuls(Blas.ONE_DNN);
    }
    if (BackendKind.builtForCuda()) {
      throw UserErrorException.failed(
          "in a CUDA build the back end cpu needs oneDNN, on Linux with AVX2: choose the back end"
              + " nd4j, or build without -Pcuda");
    }
    if (!PlatformSupport.hasNd4j()) {
      return new BlasMatmuls(Blas.KERNELS);
    }
    ComputeThreads.use(ComputeThreads.count());
    return new BlasMatmuls(Blas.OPEN_BLAS);
  }

  /** The size of the fewest equal pieces within a bound. */
  static int evenly(int size, int most) {
    int pieces = Math.max(1, (size + most - 1) / most);
    return (size + pieces - 1) / pieces;
  }

  /** With all threads; for the engine's thread. */
  void large(Matrix a, Matrix b, Transpose transpose, float scale, boolean accumulate, Matrix c);

  /** On the calling thread, which may be any. */
  void small(Matrix a, Matrix b, Transpose transpose, float scale, boolean accumulate, Matrix c);

  /**
   * A linear layer's product: c = start + the terms, with all threads.
   *
   * @param terms that with the layer's matrix, whose scale is 1, and perhaps an adapter's
   * @param start c itself, one row for all, or null for zeros
   */
  default void layer(List<Term> terms, @Nullable Matrix start, Matrix c) {
    boolean accumulate = start != null;
    if (start != null && start != c) {
      c.fill(start.row(0));
    }
    for (Term term : terms) {
      large(term.a(), term.b(), term.transpose(), term.scale(), accumulate, c);
      accumulate = true;
    }
  }
}
