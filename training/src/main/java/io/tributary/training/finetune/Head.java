package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;

/**
 * From some of the backbone's vectors to logits: by the vocabulary's matrix or a classifier, in
 * some heads after a hidden layer.
 */
final class Head {
  private final Workspace space;
  private final HeadLayer hidden; // or null
  private final Linear last;

  Head(Workspace space) {
    this.space = space;
    this.hidden = HeadLayer.of(space);
    this.last =
        new Linear(
            space,
            space.config.head().languageModel() ? ModelTensors.HEAD : ModelTensors.CLASSIFIER);
  }

  int answers() {
    return last.outputs;
  }

  /** The logits of these rows, valid until the next call. */
  Matrix forward(Matrix x) {
    return last.forward(
        hidden == null ? x : hidden.forward(x), false, space.scratch("logits", x.rows, answers()));
  }

  /** Writes the gradient of the rows that were given last. */
  void backward(Matrix byLogits, Matrix byX) {
    last.backward(byLogits, false, byX);
    if (hidden != null) {
      byX.assign(hidden.backward(byX));
    }
  }
}
