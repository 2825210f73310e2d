package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.training.finetune.Products.Term;
import io.tributary.training.finetune.Products.Turn;
import io.tributary.training.finetune.Workspace.Weight;
import java.util.ArrayList;
import java.util.List;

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

  /** Whether W is stored (out, in), as the token embedding is. */
  private final boolean turned;

  private Matrix input;
  private Matrix narrow;
  private Matrix byNarrow;

  Linear(Workspace space, String name) {
    this.space = space;
    this.name = name;
    boolean tied = name.equals(ModelTensors.HEAD) && space.config.head().tied();
    this.weight = space.weight(tied ? ModelTensors.TOKEN_EMBEDDING : ModelTensors.weight(name));
    this.bias = space.weight(ModelTensors.bias(name));
    this.down = space.weight(ModelTensors.loraDown(name));
    this.up = space.weight(ModelTensors.loraUp(name));
    this.scale =
        down == null ? 0 : (float) (space.config.tuning().alpha() / space.config.tuning().rank());
    this.turned = tied || weight.turned();
    this.outputs = turned ? weight.value().rows : weight.value().columns;
  }

  /** Whether {@link #backward} reads x. */
  boolean needsInput() {
    return weight.gradient() != null || (down != null && down.gradient() != null);
  }

  /** Writes y, or adds to it. x must stay as it is until {@link #backward}. */
  Matrix forward(Matrix x, boolean adds, Matrix y) {
    input = x;
    List<Term> terms = new ArrayList<>();
    terms.add(new Term(x, weight.value(), turned ? Turn.SECOND : Turn.NEITHER, 1));
    if (down != null) {
      narrow = space.scratch(name + ".narrow", x.rows, up.value().rows);
      space.products.large(x, down.value(), Turn.NEITHER, scale, false, narrow);
      terms.add(new Term(narrow, up.value(), Turn.NEITHER, 1));
    }
    if (bias != null && adds) {
      y.add(bias.value());
    }
    space.products.layer(terms, adds ? y : bias == null ? null : bias.value(), y);
    return y;
  }

  /**
   * Adds to the gradients of what is trained, and writes that of x, or adds to it.
   *
   * @param byX null if nobody needs it
   */
  Matrix backward(Matrix byY, boolean adds, Matrix byX) {
    inputGradient(byY, adds, byX);
    addGradients(byY);
    return byX;
  }

  /** The first half of {@link #backward}, which does not read x. */
  Matrix inputGradient(Matrix byY, boolean adds, Matrix byX) {
    List<Term> terms = new ArrayList<>();
    terms.add(new Term(byY, weight.value(), turned ? Turn.NEITHER : Turn.SECOND, 1));
    byNarrow = down == null ? null : space.scratch("by-narrow", narrow.rows, narrow.columns);
    if (down != null) {
      space.products.large(byY, up.value(), Turn.SECOND, scale, false, byNarrow);
      terms.add(new Term(byNarrow, down.value(), Turn.SECOND, 1));
    }
    if (byX != null) {
      space.products.layer(terms, adds ? byX : null, byX);
    }
    return byX;
  }

  /** The second half; no other layer may come between. */
  void addGradients(Matrix byY) {
    if (space.owners.isEmpty()) {
      addGradients(byY, 0, byY.rows);
    }
    for (Workspace.Owner owner : space.owners) {
      space.addTo(owner.gradient());
      addGradients(byY, owner.firstRow(), owner.rows());
    }
  }

  private void addGradients(Matrix byY, int first, int count) {
    Products products = space.products;
    Matrix x = input.rows(first, count);
    Matrix g = byY.rows(first, count);
    if (weight.gradient() != null) {
      products.layer(
          List.of(new Term(turned ? g : x, turned ? x : g, Turn.FIRST, 1)),
          weight.gradient(),
          weight.gradient());
    }
    if (bias != null && bias.gradient() != null) {
      bias.gradient().add(g);
    }
    if (up != null) {
      products.large(narrow.rows(first, count), g, Turn.FIRST, 1, true, up.gradient());
    }
    if (down != null && down.gradient() != null) {
      products.large(x, byNarrow.rows(first, count), Turn.FIRST, 1, true, down.gradient());
    }
  }
}
