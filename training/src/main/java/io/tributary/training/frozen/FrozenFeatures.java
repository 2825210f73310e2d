package io.tributary.training.frozen;

import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.Examples;

/**
 * The vectors that a frozen encoder makes of records. Each record is encoded alone, so its vector
 * has the same bits in any batch, whether it was cached or not. An instance belongs to one thread.
 */
interface FrozenFeatures extends AutoCloseable {
  /** Takes a task's flat vector, which may hold the encoder's weights and may change afterwards. */
  default void use(float[] parameters) {}

  /** May encode these records ahead, on so many threads. */
  default void prepare(Examples examples, int threads, Runnable checkNotCancelled) {}

  /**
   * Returns the input of the last layer, which nobody may change. If the parameters are a change of
   * a base model, the base's logits follow it.
   */
  float[] of(TokenBatch batch, int sequence);

  /**
   * Returns the mean loss, and writes its gradient. Texts and images round it differently, and
   * stored jobs depend on those bits.
   */
  double loss(float[] logits, TokenBatch batch, float[] gradLogits);

  @Override
  void close();
}
