package io.tributary.training.finetune;

import org.nd4j.linalg.factory.Nd4j;

/**
 * Matrix products on ND4J's backend: {@code c = scale · a · b}, written or added, with either
 * factor transposed.
 */
interface Products extends AutoCloseable {
  /** Which factor is transposed. */
  enum Turn {
    NEITHER,
    FIRST,
    SECOND
  }

  /** Those of this installation. Loads ND4J. */
  static Products open() {
    return Nd4j.getEnvironment().isCPU() ? new BlasProducts() : new DeviceProducts();
  }

  /** With all threads, or on the GPU; for the engine's thread. */
  void large(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c);

  /** On the calling thread, which may be any. */
  void small(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c);

  /** Says that a matrix never changes, so that a GPU may keep it. */
  default void frozen(Matrix weights) {}

  @Override
  default void close() {}
}
