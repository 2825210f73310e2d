package io.tributary.training.finetune;

import io.tributary.common.model.TransformerConfig;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The key-value cache of one text. It grows with the text, because few texts fill a context of
 * thousands.
 */
final class PastKeys {
  private final Matrix[] layers;
  private final int columns;

  /** Positions that it holds. */
  int length;

  PastKeys(TransformerConfig config) {
    this.layers = new Matrix[config.layers()];
    this.columns = 2 * config.keyValueHeads() * config.headWidth();
  }

  /** Writes keys and values from a position on, and returns all up to their end. */
  Matrix append(int layer, int position, Matrix more) {
    int end = position + more.rows;
    Matrix old = layers[layer];
    if (old == null || old.rows < end) {
      layers[layer] = Matrix.allocate(end + MemoryNeed.ROW_STEP, columns);
      if (old != null) {
        layers[layer].rows(0, position).assign(old);
        old.free();
      }
    }
    layers[layer].rows(position, more.rows).assign(more);
    return layers[layer].rows(0, end);
  }

  void assign(PastKeys other) {
    length = other.length;
    for (int layer = 0; length > 0 && layer < layers.length; layer++) {
      append(layer, 0, other.layers[layer].rows(0, length));
    }
  }

  long bytes() {
    return Stream.of(layers)
        .filter(Objects::nonNull)
        .mapToLong(each -> (long) each.rows * columns * Float.BYTES)
        .sum();
  }

  void free() {
    Stream.of(layers).filter(Objects::nonNull).forEach(Matrix::free);
  }
}
