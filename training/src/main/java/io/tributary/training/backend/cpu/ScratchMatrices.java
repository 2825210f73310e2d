package io.tributary.training.backend.cpu;

import java.util.HashMap;
import java.util.Map;

/** The named matrices that one engine uses again in each micro-batch. */
final class ScratchMatrices {
  /** They grow in steps, so that lengths which creep up do not fragment the memory. */
  private static final int ROW_STEP = 64;

  private final Map<String, Matrix> byName = new HashMap<>();

  /**
   * A matrix that is valid until its name is asked for again. All rows are aligned alike, so a
   * library computes a sequence alike wherever it lies.
   */
  Matrix take(String name, int rows, int columns) {
    Matrix known = byName.get(name);
    if (known == null || known.rows < rows || known.columns < columns) {
      if (known != null) {
        byName.remove(name);
        known.free();
      }
      known = Matrix.allocate((rows + ROW_STEP - 1) / ROW_STEP * ROW_STEP, Vectors.padded(columns));
      byName.put(name, known);
    }
    return known.rows(0, rows).columns(0, columns);
  }

  void free() {
    byName.values().forEach(Matrix::free);
    byName.clear();
  }
}
