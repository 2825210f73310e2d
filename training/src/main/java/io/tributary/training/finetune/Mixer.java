package io.tributary.training.finetune;

import java.util.List;

/**
 * What stands between the two linear layers of a {@link Sublayer}: attention, or an activation
 * function.
 */
sealed interface Mixer permits Attention, Activation {
  /** Writes y. It may change x, which must then stay as it is. */
  void forward(List<Sequence> sequences, Matrix x, Matrix y);

  /**
   * Writes the gradient of x. An activation function writes y again, which is cheaper than keeping
   * it.
   */
  void backward(List<Sequence> sequences, Matrix x, Matrix y, Matrix byY, Matrix byX);
}
