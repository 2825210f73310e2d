package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.training.finetune.Products.Turn;
import io.tributary.training.finetune.Workspace.Weight;

/** y = x·W + b + (alpha ÷ rank) · x·down·up, as far as the model has these tensors. */
final class Linear {
  final int outputs;

  private final Workspace space;
  private final String name;
  private final Weight weight;
  private final Weight bias;
  private final Weight down;
  private final Weight up;
  private final float scale;

  /** Whether W is the token embedding, which is stored (out, in). */
  private final boolean tied;

  private Matrix input;
  private Matrix narrow;

  Linear(Workspace space, String name) {
    this.space = space;
    this.name = name;
    this.tied = name.equals(ModelTensors.HEAD) && space.config.head().tied();
    this.weight = space.weight(tied ? ModelTensors.TOKEN_EMBEDDING : ModelTensors.weight(name));
    this.bias = space.weight(ModelTensors.bias(name));
    this.down = space.weight(ModelTensors.loraDown(name));
    this.up = space.weight(ModelTensors.loraUp(name));
    this.scale =
        down == null ? 0 : (float) (space.config.tuning().alpha() / space.config.tuning().rank());
    this.outputs = tied ? weight.value().rows : weight.value().columns;
  }

  /** Writes y, or adds to it. x must stay as it is until {@link #backward}. */
  Matrix forward(Matrix x, boolean adds, Matrix y) {
    input = x;
    if (bias != null && adds) {
      y.add(bias.value());
    } else if (bias != null) {
      y.fill(bias.value().row(0));
    }
    space.products.large(
        x, weight.value(), tied ? Turn.SECOND : Turn.NEITHER, 1, adds || bias != null, y);
    if (down != null) {
      narrow = space.scratch(name + ".narrow", x.rows, up.value().rows);
      space.products.large(x, down.value(), Turn.NEITHER, scale, false, narrow);
      space.products.large(narrow, up.value(), Turn.NEITHER, 1, true, y);
    }
    return y;
  }

  /** Adds to the gradients of what is trained, and writes that of x, or adds to it. */
  Matrix backward(Matrix byY, boolean adds, Matrix byX) {
    Products products = space.products;
    products.large(byY, weight.value(), tied ? Turn.NEITHER : Turn.SECOND, 1, adds, byX);
    if (weight.gradient() != null) {
      products.large(
          tied ? byY : input, tied ? input : byY, Turn.FIRST, 1, true, weight.gradient());
    }
    if (bias != null && bias.gradient() != null) {
      bias.gradient().add(byY);
    }
    if (down != null) {
      products.large(narrow, byY, Turn.FIRST, 1, true, up.gradient());
      products.large(
          byY, up.value(), Turn.SECOND, scale, false, narrow); // from here on its gradient
      if (down.gradient() != null) {
        products.large(input, narrow, Turn.FIRST, 1, true, down.gradient());
      }
      products.large(narrow, down.value(), Turn.SECOND, 1, true, byX);
    }
    return byX;
  }
}
