package io.tributary.training.finetune;

import io.tributary.training.backend.AttentionOps;
import io.tributary.training.backend.Tensor;

/**
 * What stands between the two linear layers of a {@link Sublayer}: attention, or an activation
 * function.
 */
sealed interface Mixer permits SelfAttention, FeedForwardActivation {
  /** Writes the output. It may change the input, which must then stay as it is. */
  void forward(AttentionOps attention, Tensor input, Tensor output);

  /**
   * Writes the input's gradient. An activation function writes its output again, which is cheaper
   * than keeping it.
   */
  void backward(
      AttentionOps attention, Tensor input, Tensor output, Tensor gradOutput, Tensor gradInput);
}
