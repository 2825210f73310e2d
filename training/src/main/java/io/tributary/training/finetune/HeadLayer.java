package io.tributary.training.finetune;

import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.training.engine.GeluTable;

/**
 * The hidden layer of an encoder's head: a pooler with tanh or ReLU, or for masked tokens a layer
 * with GELU and a norm.
 */
final class HeadLayer {
  private final Workspace space;
  private final Linear linear;
  private final Norm norm; // null in a pooler
  private Matrix sums;

  private HeadLayer(Workspace space, String name) {
    this.space = space;
    this.linear = new Linear(space, name);
    this.norm =
        space.config.head().languageModel() ? new Norm(space, 0, ModelTensors.HEAD_NORM) : null;
  }

  /** Null if the model's head has none. */
  static HeadLayer of(Workspace space) {
    String name =
        space.config.head().languageModel() ? ModelTensors.HEAD_TRANSFORM : ModelTensors.POOLER;
    return space.weight(ModelTensors.bias(name)) == null ? null : new HeadLayer(space, name);
  }

  Matrix forward(Matrix x) {
    sums = linear.forward(x, false, space.scratch("head.sums", x.rows, x.columns));
    Matrix y = space.scratch("head.activated", x.rows, x.columns).assign(sums);
    activate(false, y);
    return norm == null ? y : norm.forward(y);
  }

  /** The gradient of x; the given one is overwritten. */
  Matrix backward(Matrix gradient) {
    activate(true, norm == null ? gradient : norm.backward(gradient));
    return linear.backward(gradient, false, space.scratch("by-chosen", sums.rows, sums.columns));
  }

  /** Applies the function to a copy of the sums, or multiplies a gradient by its slope. */
  private void activate(boolean bySlope, Matrix values) {
    int width = sums.columns;
    for (int row = 0; row < sums.rows; row++) {
      float[] x = sums.row(row);
      float[] y = values.row(row);
      if (norm != null) {
        gelu().multiply(bySlope, x, new float[width], new float[width], y, width);
      } else if (space.config.variant().reluPooler()) {
        for (int i = 0; i < width; i++) {
          y[i] = x[i] > 0 ? y[i] : 0;
        }
      } else {
        for (int i = 0; i < width; i++) {
          float tanh = (float) StrictMath.tanh(x[i]);
          y[i] = bySlope ? y[i] * (1 - tanh * tanh) : tanh;
        }
      }
      values.put(row, y);
    }
  }

  /** That of the blocks, but RoBERTa's head always has the exact one. */
  private GeluTable gelu() {
    return space.config.feedForward().kind() == FeedForwardRules.Kind.GELU
            && space.config.variant().paddingPosition() == null
        ? GeluTable.BY_TANH
        : GeluTable.BY_ERF;
  }
}
