package io.tributary.training.finetune;

import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.Activation;
import io.tributary.training.backend.Tensor;

/**
 * The hidden layer of an encoder's head, from (rows, d) to (rows, d): a pooler with tanh or ReLU,
 * or for masked tokens and in ModernBERT a layer with GELU or SiLU, and a norm.
 */
final class HeadLayer {
  private final Workspace space;
  private final Linear linear;
  private final Activation activation;
  private final Norm norm;
  private Tensor projected;

  private HeadLayer(Workspace space, String name) {
    this.space = space;
    this.linear = new Linear(space, name);
    this.activation = activation(space.config);
    this.norm =
        new Norm(
            space,
            0,
            space.config.head().languageModel()
                ? ModelTensors.HEAD_NORM
                : ModelTensors.POOLER_NORM);
  }

  /** Null if the model's head has none. */
  static HeadLayer of(Workspace space) {
    String name =
        space.config.head().languageModel() ? ModelTensors.HEAD_TRANSFORM : ModelTensors.POOLER;
    return space.weight(ModelTensors.weight(name)) == null ? null : new HeadLayer(space, name);
  }

  /** For masked tokens it is the GELU of the blocks, but RoBERTa's is always the exact one. */
  private static Activation activation(TransformerConfig config) {
    BaseVariant.ModernBert modern = config.variant().modernBert();
    if (modern != null) {
      return Boolean.TRUE.equals(modern.siluHead()) ? Activation.SILU : Activation.GELU_ERF;
    }
    if (!config.head().languageModel()) {
      return config.variant().reluPooler() ? Activation.RELU : Activation.TANH;
    }
    return config.feedForward().kind() == FeedForwardRules.Kind.GELU
            && config.variant().paddingPosition() == null
        ? Activation.GELU_TANH
        : Activation.GELU_ERF;
  }

  Tensor forward(Tensor x) {
    projected = linear.forward(x, false, like(x, "head.projected"));
    Tensor activated = like(x, "head.activated");
    space.backend.headActivation(activation, projected, activated);
    return norm.isPresent() ? norm.forward(activated) : activated;
  }

  /** The gradient of x; the given one is overwritten. */
  Tensor backward(Tensor gradient) {
    space.backend.headActivationBackward(activation, projected, norm.backward(gradient));
    return linear.backward(gradient, false, like(projected, "head.grad-input"));
  }

  private Tensor like(Tensor other, String name) {
    return space.scratch(name, other.rows(), other.columns());
  }
}
