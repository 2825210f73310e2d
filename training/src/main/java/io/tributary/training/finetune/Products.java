package io.tributary.training.finetune;

import io.tributary.training.engine.ComputeThreads;
import java.util.List;
import java.util.function.BiConsumer;
import org.nd4j.linalg.factory.Nd4j;

/**
 * Matrix products on a processor or a GPU: {@code c = scale · a · b}, written or added, with either
 * factor transposed.
 */
interface Products extends AutoCloseable {
  /** Which factor is transposed. */
  enum Turn {
    NEITHER,
    FIRST,
    SECOND
  }

  /** One product of a sum. */
  record Term(Matrix a, Matrix b, Turn turn, float scale) {
    int inner() {
      return turn == Turn.FIRST ? a.rows : a.columns;
    }

    /** What gives some rows of the result. */
    Term rows(int first, int count) {
      return new Term(
          turn == Turn.FIRST ? a.columns(first, count) : a.rows(first, count), b, turn, scale);
    }

    /** What gives some of its columns. */
    Term columns(int first, int count) {
      return new Term(
          a, turn == Turn.SECOND ? b.rows(first, count) : b.columns(first, count), turn, scale);
    }

    /** A stretch of the inner dimension; the results of all stretches add up. */
    Term part(int first, int count) {
      return new Term(
          turn == Turn.FIRST ? a.rows(first, count) : a.columns(first, count),
          turn == Turn.SECOND ? b.columns(first, count) : b.rows(first, count),
          turn,
          scale);
    }

    /** Native code and kernels would not notice. */
    void requireFitting(Matrix c) {
      if (inner() != (turn == Turn.SECOND ? b.columns : b.rows)
          || c.rows != (turn == Turn.FIRST ? a.columns : a.rows)
          || c.columns != (turn == Turn.SECOND ? b.rows : b.columns)) {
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
  static Products open() {
    if (Processor.hasOneDnn()) {
      return new BlasProducts(Blas.ONE_DNN);
    }
    ComputeThreads.use(ComputeThreads.count());
    return Nd4j.getEnvironment().isCPU() ? new BlasProducts(Blas.OPEN_BLAS) : new DeviceProducts();
  }

  /** The size of the fewest equal pieces within a bound. */
  static int evenly(int size, int most) {
    int pieces = Math.max(1, (size + most - 1) / most);
    return (size + pieces - 1) / pieces;
  }

  /** With all threads, or on the GPU; for the engine's thread. */
  void large(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c);

  /** On the calling thread, which may be any. */
  void small(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c);

  /**
   * A linear layer's product: c = start + the terms, with all threads.
   *
   * @param terms that with the layer's matrix, whose scale is 1, and perhaps an adapter's
   * @param start c itself, one row for all, or null for zeros
   */
  default void layer(List<Term> terms, Matrix start, Matrix c) {
    boolean adds = start != null;
    if (adds && start != c) {
      c.fill(start.row(0));
    }
    for (Term term : terms) {
      large(term.a(), term.b(), term.turn(), term.scale(), adds, c);
      adds = true;
    }
  }

  /** Says that a matrix never changes, so that a GPU may keep it. */
  default void frozen(Matrix weights) {}

  @Override
  default void close() {}
}
