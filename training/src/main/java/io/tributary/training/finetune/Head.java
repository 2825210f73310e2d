package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;

/**
 * From some of the backbone's vectors to logits: by the vocabulary's matrix, by a decoder's
 * classifier, or by BERT's pooler, tanh and classifier.
 */
final class Head {
  private final Workspace space;
  private final Linear pooler; // null but in BERT
  private final Linear last;

  private int[] rows;
  private Matrix pooled;

  Head(Workspace space) {
    this.space = space;
    this.pooler = space.config.causal() ? null : new Linear(space, ModelTensors.POOLER);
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
    if (pooler != null) {
      pooled = pooler.forward(x, false, space.scratch("pooled", x.rows, x.columns));
      for (int row = 0; row < x.rows; row++) {
        float[] values = pooled.row(row);
        for (int i = 0; i < values.length; i++) {
          values[i] = (float) StrictMath.tanh(values[i]);
        }
        pooled.put(row, values);
      }
    }
    return last.forward(
        pooler == null ? x : pooled, false, space.scratch("logits", x.rows, answers()));
  }

  /** Writes the gradient of the rows that were chosen last. */
  void backward(Matrix byLogits, Matrix byVectors) {
    Matrix gradient =
        last.backward(byLogits, false, space.scratch("by-pooled", rows.length, byVectors.columns));
    if (pooler != null) {
      for (int row = 0; row < rows.length; row++) {
        float[] tanh = pooled.row(row);
        float[] g = gradient.row(row);
        for (int i = 0; i < g.length; i++) {
          g[i] *= 1 - tanh[i] * tanh[i];
        }
        gradient.put(row, g);
      }
      gradient =
          pooler.backward(
              gradient, false, space.scratch("by-chosen", rows.length, byVectors.columns));
    }
    for (int i = 0; i < rows.length; i++) {
      byVectors.rows(rows[i], 1).assign(gradient.rows(i, 1));
    }
  }
}
