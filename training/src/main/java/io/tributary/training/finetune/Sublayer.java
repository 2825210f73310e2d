package io.tributary.training.finetune;

import io.tributary.common.model.BlockTensors;
import io.tributary.common.model.ModelTensors;
import java.util.List;

/**
 * Half of a transformer's block: x + f(norm(x)), or as in BERT norm(x + f(x)), where f is a {@link
 * Mixer} between two linear layers.
 */
final class Sublayer {
  private final Workspace space;
  private final int layer;
  private final String role;
  private final Norm norm;
  private final Linear first;
  private final Mixer mixer;
  private final Linear second;
  private final int mixedWidth;

  private Matrix wide;

  Sublayer(Workspace space, int layer, Mixer mixer) {
    BlockTensors names = ModelTensors.layer(layer);
    boolean attends = mixer instanceof Attention;
    this.space = space;
    this.layer = layer;
    this.mixer = mixer;
    this.role = attends ? "attention" : "feedforward";
    this.norm = new Norm(space, layer, attends ? names.attentionNorm() : names.feedForwardNorm());
    this.first = new Linear(space, attends ? names.attentionInput() : names.feedForwardInput());
    this.second = new Linear(space, attends ? names.attentionOutput() : names.feedForwardOutput());
    this.mixedWidth = attends ? space.config.attentionWidth() : space.config.feedForwardWidth();
  }

  /** (N, d) to (N, d); in place where the norm comes first. */
  Matrix forward(List<Sequence> sequences, Matrix x) {
    boolean before = space.config.norm().before();
    wide =
        first.forward(
            before ? norm.forward(x) : x,
            false,
            space.saved(layer, role + ".wide", x.rows, first.outputs));
    Matrix mixed = space.saved(layer, role + ".mixed", x.rows, mixedWidth);
    mixer.forward(sequences, wide, mixed);
    return before
        ? second.forward(mixed, true, x)
        : norm.forward(
            second.forward(mixed, true, space.scratch("sum", x.rows, x.columns).assign(x)));
  }

  /** Turns the gradient of the result into that of x, in place. */
  void backward(List<Sequence> sequences, Matrix gradient) {
    boolean before = space.config.norm().before();
    int rows = gradient.rows;
    Matrix byMixed =
        second.backward(
            before ? gradient : norm.backward(gradient),
            false,
            space.scratch(role + ".by-mixed", rows, mixedWidth));
    Matrix byWide = space.scratch(role + ".by-wide", rows, first.outputs);
    mixer.backward(sequences, wide, byMixed, byWide);
    if (before) {
      gradient.add(
          norm.backward(
              first.backward(byWide, false, space.scratch("sum", rows, gradient.columns))));
    } else {
      first.backward(byWide, true, gradient);
    }
  }
}
