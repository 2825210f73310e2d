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

  private int[] rows;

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
  Matrix forward(Matrix vectors, int[] chosen) {
    rows = chosen;
    Matrix x = space.scratch("chosen", rows.length, vectors.columns);
    for (int i = 0; i < rows.length; i++) {
      x.rows(i, 1).assign(vectors.rows(rows[i], 1));
    }

    return last.forward(
        hidden == null ? x : hidden.forward(x), false, space.scratch("logits", x.rows, answers()));
  }

  /** Writes the gradient of the rows that were chosen last. */
  void backward(Matrix byLogits, Matrix byVectors) {
    Matrix gradient =
        last.backward(byLogits, false, space.scratch("by-pooled", rows.length, byVectors.columns));
    if (hidden != null) {
      gradient = hidden.backward(gradient);
    }
    for (int i = 0; i < rows.length; i++) {
      byVectors.rows(rows[i], 1).assign(gradient.rows(i, 1));
    }
  }
}
