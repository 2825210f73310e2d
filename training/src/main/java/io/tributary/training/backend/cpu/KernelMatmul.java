package io.tributary.training.backend.cpu;

import static io.tributary.training.kernels.Kernels.STRIDE;

import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.cpu.Matmuls.Term;
import io.tributary.training.kernels.Kernels;
import io.tributary.training.kernels.Panels;
import io.tributary.training.kernels.Simd;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A sum of matmuls by our own kernel, on the calling thread. Each value is one chain of fused
 * multiply-adds, so its bits depend on no other row or column.
 */
final class KernelMatmul {
  /** So many rows of inputs and of sums stay in the second-level cache while the panels pass. */
  private static final int MAX_ROWS = 64;

  /** The edge of a second factor's block, if that must first be laid out in panels. */
  private static final int STAGED = 256;

  private static final ThreadLocal<KernelMatmul> OWN = ThreadLocal.withInitial(KernelMatmul::new);

  private final float[] inputs = new float[MAX_ROWS * STRIDE];
  private final float[] sums = new float[(MAX_ROWS + Kernels.MAX_TILE_ROWS) * STRIDE];
  private float[] unscaled = {}; // the sums over int8
  private @Nullable Matrix staged; // freed with its thread

  private KernelMatmul() {}

  static void multiply(Term term, boolean accumulate, Matrix c) {
    sum(List.of(term), accumulate ? c : null, c);
  }

  /**
   * Computes c = start + the terms.
   *
   * @param start of c's shape, one row for all, or null for zeros
   */
  static void sum(List<Term> terms, @Nullable Matrix start, Matrix c) {
    KernelMatmul own = OWN.get();
    for (int row = 0; row < c.rows; row += MAX_ROWS) {
      int height = Math.min(MAX_ROWS, c.rows - row);
      for (int column = 0; column < c.columns; column += Kernels.MAX_LENGTH) {
        int width = Math.min(Kernels.MAX_LENGTH, c.columns - column);
        own.begin(start == null ? null : start.columns(column, width), row, height, width);
        for (Term term : terms) {
          own.add(term.rows(row, height).columns(column, width), height, width);
        }
        own.finish(c.rows(row, height).columns(column, width));
      }
    }
  }

  private void begin(@Nullable Matrix start, int first, int height, int width) {
    for (int row = 0; row < height; row++) {
      if (start == null) {
        Arrays.fill(sums, row * STRIDE, row * STRIDE + width, 0);
      } else {
        start.get(start.rows == 1 ? 0 : first + row, sums, row * STRIDE);
      }
    }
  }

  private void finish(Matrix block) {
    for (int row = 0; row < block.rows; row++) {
      block.put(row, sums, row * STRIDE);
    }
  }

  private void add(Term term, int height, int width) {
    Panels whole = term.b().panels(term.transpose() == Transpose.SECOND);
    if (whole == null || whole.type() != Panels.Type.INT8) {
      add(term, whole != null, height, width, sums);
      return;
    }
    if (unscaled.length == 0) {
      unscaled = new float[sums.length];
    }
    float[] scales = term.b().scales();
    Arrays.fill(unscaled, 0, height * STRIDE, 0);
    add(term, /* inPlace= */ true, height, width, unscaled);
    for (int row = 0; row < height; row++) {
      for (int column = 0; column < width; column++) {
        sums[row * STRIDE + column] += unscaled[row * STRIDE + column] * scales[column];
      }
    }
  }

  private void add(Term term, boolean inPlace, int height, int width, float[] into) {
    boolean transposed = term.transpose() == Transpose.SECOND;
    int step = inPlace ? Kernels.MAX_LENGTH : STAGED;
    for (int first = 0; first < term.inner(); first += step) {
      Term part = term.part(first, Math.min(step, term.inner() - first));
      readInputs(part, height);
      for (int column = 0; column < width; column += step) {
        Matrix b = part.columns(column, Math.min(step, width - column)).b();
        Panels panels = (inPlace ? b : stage(b, transposed)).panels(transposed);
        Simd.KERNELS.multiply(inputs, height, Objects.requireNonNull(panels), into, column);
      }
    }
  }

  private void readInputs(Term term, int height) {
    float[][] columns = term.transpose() == Transpose.FIRST ? term.a().toColumns() : null;
    int depth = term.inner();
    for (int row = 0; row < height; row++) {
      if (columns == null) {
        term.a().get(row, inputs, row * STRIDE);
      } else {
        System.arraycopy(columns[row], 0, inputs, row * STRIDE, depth);
      }
      if (term.scale() != 1) {
        scale(row * STRIDE, depth, term.scale());
      }
    }
  }

  private void scale(int at, int n, float factor) {
    for (int i = at; i < at + n; i++) {
      inputs[i] *= factor;
    }
  }

  private Matrix stage(Matrix b, boolean transposed) {
    if (staged == null) {
      staged = Matrix.inPanels(STAGED, 2 * STAGED, STAGED, Panels.Type.FLOAT32);
    }
    return staged.rows(0, b.rows).columns(transposed ? 0 : STAGED, b.columns).assign(b);
  }
}
