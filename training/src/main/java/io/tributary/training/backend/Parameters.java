package io.tributary.training.backend;

import io.tributary.common.tensor.TensorSpec;
import org.jspecify.annotations.Nullable;

/**
 * Connects the trained tensors with the caller's flat vectors of parameters and of their gradient.
 * A back end on a device moves each vector in one transfer.
 */
public interface Parameters {
  /**
   * Declares a tensor of the flat vector, before the first {@link #load}.
   *
   * @param base the base model's tensor if the flat vector holds a change of it, else null
   */
  Weight declare(TensorSpec tensor, @Nullable Tensor base);

  /** Gives the tensors their values. The vector must stay as it is until {@link #release}. */
  void load(float[] values);

  /** Sets the gradient to zero. The vector holds it after {@link #finishGradient}. */
  void startGradient(float[] gradient);

  /** Completes the vector of {@link #startGradient}. */
  void finishGradient();

  /** Lets go of the caller's vectors, which may be as large as the base. */
  void release();
}
