package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.NormRules;
import io.tributary.training.backend.Normalization;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Weight;

/** LayerNorm or RMSNorm of (N, d). One that the model lacks copies its input. */
final class Norm {
  private final Workspace space;
  private final int layer;
  private final String role;
  private final Weight gain;
  private final Weight bias; // or null

  private Normalization last;

  Norm(Workspace space, int layer, String name) {
    this.space = space;
    this.layer = layer;
    this.role = name.replaceFirst("[0-9]+", "");
    this.gain = space.weight(ModelTensors.gain(name));
    this.bias = space.weight(ModelTensors.bias(name));
  }

  boolean isPresent() {
    return gain != null;
  }

  /** The input is not needed afterwards. */
  Tensor forward(Tensor input) {
    return forward(input, space.saved(layer, role, input.rows(), input.columns()));
  }

  /** The output may be the input. */
  Tensor forward(Tensor input, Tensor output) {
    NormRules rules = space.config.norm();
    if (!isPresent()) {
      space.backend.copy(input, output);
      return output;
    }
    last =
        new Normalization(
            rules.kind() == NormRules.Kind.LAYER_NORM,
            rules.epsilon(),
            gain,
            bias,
            space.saved(layer, role + ".normalized", input.rows(), input.columns()),
            space.saved(layer, role + ".inverse-rms", input.rows(), 1));
    space.backend.norm(last, input, output);
    return output;
  }

  /** Turns the output's gradient into the input's, in place. */
  Tensor backward(Tensor gradient) {
    if (isPresent()) {
      space.backend.normBackward(last, gradient);
    }
    return gradient;
  }
}
