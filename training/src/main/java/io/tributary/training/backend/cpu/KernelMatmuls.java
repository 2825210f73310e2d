package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Transpose;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.kernels.Kernels;
import io.tributary.training.kernels.Panels;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The matmuls of generation, all by {@link KernelMatmul}. So a text's logits have the same bits
 * alone, in any batch, behind a cached beginning, with a draft, and on any number of threads.
 */
final class KernelMatmuls implements Matmuls {
  /** With fewer rows for each thread, fetching the weights takes the time, so they share that. */
  private static final int ROWS_OF_A_THREAD = 64;

  /** Fewer products are done before another thread would have begun. */
  private static final long WORTH_SPLITTING = 1 << 16;

  @Override
  public void large(
      Matrix a, Matrix b, Transpose transpose, float scale, boolean accumulate, Matrix c) {
    layer(List.of(new Term(a, b, transpose, scale)), accumulate ? c : null, c);
  }

  @Override
  public void small(
      Matrix a, Matrix b, Transpose transpose, float scale, boolean accumulate, Matrix c) {
    Term term = new Term(a, b, transpose, scale);
    term.requireFitting(c);
    KernelMatmul.multiply(term, accumulate, c);
  }

  @Override
  public void layer(List<Term> terms, @Nullable Matrix start, Matrix c) {
    for (Term term : terms) {
      term.requireFitting(c);
    }
    if ((long) c.rows * c.columns * terms.getFirst().inner() < WORTH_SPLITTING) {
      KernelMatmul.sum(terms, start, c);
      return;
    }
    boolean byRows =
        c.columns <= Panels.WIDTH || c.rows >= ROWS_OF_A_THREAD * ComputeThreads.available();
    int unit = byRows ? 4 * Kernels.MAX_TILE_ROWS : 4 * Panels.WIDTH;
    int size = byRows ? c.rows : c.columns;
    ComputeThreads.share(
        Math.ceilDiv(size, unit),
        (from, to) -> {
          int first = from * unit;
          int count = Math.min(size, to * unit) - first;
          if (byRows) {
            KernelMatmul.sum(
                terms.stream().map(term -> term.rows(first, count)).toList(),
                start == null || start.rows == 1 ? start : start.rows(first, count),
                c.rows(first, count));
          } else {
            KernelMatmul.sum(
                terms.stream().map(term -> term.columns(first, count)).toList(),
                start == null ? null : start.columns(first, count),
                c.columns(first, count));
          }
        });
  }
}
