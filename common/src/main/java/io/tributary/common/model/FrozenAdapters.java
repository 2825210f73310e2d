package io.tributary.common.model;

import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.util.Arrays;

/**
 * The frozen A matrices of a model with a base ({@code tuning.freeze-a}). They are neither in the
 * base nor among the parameters: each follows from its name and shape, with the same bits on every
 * JVM, so none is ever sent or stored.
 */
public final class FrozenAdapters {
  /** Stored models depend on it. */
  private static final long SEED = 0;

  private FrozenAdapters() {}

  /** Whether a tensor of the model's whole layout is one of them. */
  public static boolean includes(TensorSpec tensor) {
    return !tensor.trainable() && tensor.name().endsWith(ModelTensors.loraDown(""));
  }

  /** The values of one, (in, r). */
  public static float[] values(TensorSpec tensor) {
    return InitialWeights.create(append(Layout.builder(), tensor).build(), SEED);
  }

  /** The model's parameters, and behind them its frozen A matrices: all that the base lacks. */
  public static Layout completed(TransformerConfig model) {
    Layout.Builder all = Layout.builder();
    model.layout().tensors().forEach(tensor -> append(all, tensor));
    model.wholeLayout().tensors().stream()
        .filter(FrozenAdapters::includes)
        .forEach(tensor -> append(all, tensor));
    return all.build();
  }

  /** The values of such a layout; the parameters themselves if nothing is frozen. */
  public static float[] completed(Layout completed, float[] parameters) {
    if (completed.parameterCount() == parameters.length) {
      return parameters;
    }
    float[] all = Arrays.copyOf(parameters, completed.parameterCount());
    for (TensorSpec tensor : completed.tensors()) {
      if (includes(tensor)) {
        System.arraycopy(values(tensor), 0, all, (int) tensor.offset(), tensor.size());
      }
    }
    return all;
  }

  private static Layout.Builder append(Layout.Builder layout, TensorSpec tensor) {
    return layout.add(
        tensor.name(),
        tensor.initializer(),
        tensor.trainable(),
        tensor.shape().toArray(Integer[]::new));
  }
}
