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
  private Matrix mixed;
  private int[] kept;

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

  /**
   * In place where the norm comes first.
   *
   * @param rows those of the result that are needed, or null for all
   */
  Matrix forward(List<Sequence> sequences, Matrix x, int[] rows) {
    boolean before = space.config.norm().before();
    kept = rows;
    wide =
        first.forward(
            before ? norm.forward(x) : x,
            false,
            space.saved(layer, role + ".wide", x.rows, first.outputs));
    mixed =
        space.saved(
            mixer instanceof Attention && second.needsInput() ? layer : 0,
            role + ".mixed",
            x.rows,
            mixedWidth);
    mixer.forward(sequences, wide, mixed);
    Matrix input = kept == null ? mixed : gather(mixed, "kept.mixed");
    Matrix sum =
        kept != null
            ? gather(x, "kept.sum")
            : before ? x : space.scratch("sum", x.rows, x.columns).assign(x);
    second.forward(input, true, sum);
    return before ? sum : norm.forward(sum);
  }

  /**
   * Turns the gradient of the result into that of x, if that is needed.
   *
   * @param owners of all rows of the micro-batch
   */
  Matrix backward(
      List<Sequence> sequences, Matrix byResult, List<Workspace.Owner> owners, boolean needed) {
    boolean before = space.config.norm().before();
    Matrix gradient = before ? byResult : norm.backward(byResult);
    Matrix byMixed =
        second.inputGradient(
            gradient, false, space.scratch(role + ".by-mixed", gradient.rows, mixedWidth));
    Matrix byWide = space.scratch(role + ".by-wide", wide.rows, first.outputs);
    mixer.backward(
        sequences, wide, mixed, kept == null ? byMixed : scatter(byMixed, "all.by-mixed"), byWide);
    second.addGradients(gradient);
    if (kept != null) {
      gradient = scatter(gradient, "all.by-sum");
      space.owners = owners;
    }
    if (before && needed) {
      gradient.add(
          norm.backward(
              first.backward(byWide, false, space.scratch("sum", wide.rows, gradient.columns))));
    } else {
      first.backward(byWide, true, needed ? gradient : null);
    }
    return gradient;
  }

  private Matrix gather(Matrix all, String name) {
    Matrix some = space.scratch(name, kept.length, all.columns);
    for (int i = 0; i < kept.length; i++) {
      some.put(i, all.row(kept[i]));
    }
    return some;
  }

  private Matrix scatter(Matrix some, String name) {
    Matrix all = space.scratch(name, wide.rows, some.columns).clear();
    for (int i = 0; i < kept.length; i++) {
      all.put(kept[i], some.row(i));
    }
    return all;
  }
}
