package io.tributary.training.finetune;

import io.tributary.common.model.FeedForwardRules;
import io.tributary.training.backend.Activation;
import io.tributary.training.backend.AttentionOps;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.Tensor;

/** GELU on (N, feed-forward width), or SwiGLU or GeGLU from twice that width. */
final class FeedForwardActivation implements Mixer {
  private final Backend backend;
  private final Activation kind;

  FeedForwardActivation(Workspace space) {
    FeedForwardRules rules = space.config.feedForward();
    this.backend = space.backend;
    this.kind =
        switch (rules.kind()) {
          case GELU -> Activation.GELU_TANH;
          case GELU_ERF -> Activation.GELU_ERF;
          case GEGLU ->
              space.config.variant().hasGemmaBlocks() ? Activation.GEGLU_TANH : Activation.GEGLU;
          case SWIGLU, EXPERTS -> Activation.SWIGLU;
        };
  }

  @Override
  public void forward(AttentionOps attention, Tensor input, Tensor output) {
    backend.activation(kind, input, output);
  }

  @Override
  public void backward(
      AttentionOps attention, Tensor input, Tensor output, Tensor gradOutput, Tensor gradInput) {
    backend.activationBackward(kind, input, output, gradOutput, gradInput);
  }
}
