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
    /** A smaller block would spend its time on the call. */
    private static final long MIN_BLOCK_PRODUCTS = 1 << 24;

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

    /**
     * A library's order of additions follows from a call's shape. So the blocks follow from the
     * thread count alone, and are small enough for idle cores to take some.
     */
    void split(Matrix c, Matrix.BlockWork work) {
      requireFitting(c);
      long products = (long) c.rows * inner() * c.columns;
      if (products < 1 << 18) {
        work.accept(0, 0, c);
        return;
      }
      boolean byColumns = cutsColumns(c);
      int[] edges = edges(byColumns ? c.columns : c.rows, products);
      ComputeThreads.split(
          0,
          edges.length - 1,
          (from, to) -> {
            for (int block = from; block < to; block++) {
              int first = edges[block];
              int count = edges[block + 1] - first;
              if (count > 0 && byColumns) {
                work.accept(0, first, c.columns(first, count));
              } else if (count > 0) {
                work.accept(first, 0, c.rows(first, count));
              }
            }
          });
    }

    static boolean cutsColumns(Matrix c) {
      return 2 * c.columns >= c.rows;
    }

    /** Each thread has an equal share in as many blocks, which end where a weight's tiles do. */
    private static int[] edges(int size, long products) {
      int lines = (size + Matrix.LINE - 1) / Matrix.LINE;
      int threads = Math.min(ComputeThreads.count(), lines);
      int blocks =
          (int) Math.max(1, Math.min(products / MIN_BLOCK_PRODUCTS, size / Tiles.EDGE) / threads);
      int[] edges = new int[threads * blocks + 1];
      for (int thread = 0; thread < threads; thread++) {
        int first = (int) ((long) lines * thread / threads) * Matrix.LINE;
        int end = Math.min(size, (int) ((long) lines * (thread + 1) / threads) * Matrix.LINE);
        for (int block = 1; block < blocks; block++) {
          long even = first + (long) (end - first) * block / blocks;
          edges[thread * blocks + block] =
              (int) ((even + Tiles.EDGE / 2) / Tiles.EDGE * Tiles.EDGE);
        }
        edges[(thread + 1) * blocks] = end;
      }
      return edges;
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
