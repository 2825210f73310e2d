package io.tributary.training.backend;

import io.tributary.common.model.TransformerConfig;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The key-value cache of one text. It grows with the text, because few texts fill a context of
 * thousands.
 */
public final class KeyValueCache {
  /** Positions by which it grows. */
  public static final int GROWTH = 64;

  private final Backend backend;
  private final Tensor[] layers; // each (capacity, 2K · s), or null before its first use
  private final int columns;

  /** Positions that it holds. */
  public int length;

  /** Whether it is the beginning of several texts, which read it and add nothing. */
  public boolean isShared;

  public KeyValueCache(TransformerConfig config, Backend backend) {
    this.backend = backend;
    this.layers = new Tensor[config.layers()];
    this.columns = 2 * config.keyValueHeads() * config.headWidth();
  }

  /** Writes keys and values from a position on, and returns all up to their end. */
  public Tensor append(int layer, int position, Tensor more) {
    int end = position + more.rows();
    Tensor old = layers[layer];
    if (old == null || old.rows() < end) {
      layers[layer] = backend.allocateCache(end + GROWTH, columns);
      if (old != null) {
        if (position > 0) {
          backend.copy(old.rows(0, position), layers[layer].rows(0, position));
        }
        old.free();
      }
    }
    backend.copy(more, layers[layer].rows(position, more.rows()));
    return layers[layer].rows(0, end);
  }

  /** The keys and values that it holds. */
  public Tensor held(int layer) {
    return layers[layer].rows(0, length);
  }

  /** Becomes a copy of another text's first positions. */
  public void assign(KeyValueCache other, int positions) {
    length = positions;
    for (int layer = 0; length > 0 && layer < layers.length; layer++) {
      append(layer, 0, other.layers[layer].rows(0, length));
    }
  }

  public long bytes() {
    return Stream.of(layers)
        .filter(Objects::nonNull)
        .mapToLong(each -> (long) each.rows() * columns * Float.BYTES)
        .sum();
  }

  public void free() {
    Stream.of(layers).filter(Objects::nonNull).forEach(Tensor::free);
  }
}
