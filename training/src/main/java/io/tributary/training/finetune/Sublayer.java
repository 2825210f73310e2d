package io.tributary.training.finetune;

import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.BlockTensors;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.Patches;
import io.tributary.training.backend.AttentionOps;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Weight;
import java.util.List;

/**
 * Half of a transformer's block on (N, d): x + f(norm(x)), or as in BERT norm(x + f(x)), where f is
 * a {@link Mixer} between two linear layers. Some families scale or normalize the output of f.
 */
final class Sublayer {
  private final Workspace space;
  private final Backend backend;
  private final int layer;
  private final String role;
  private final boolean preNorm;
  private final Norm norm;
  private final Linear first;
  private final Mixer mixer;
  private final Linear second;
  private final LayerScale scale; // or null
  private final Norm outputNorm;
  private final int mixedWidth;

  private Tensor projected; // (N, first.outputs)
  private Tensor mixed; // (N, mixedWidth)
  private int[] kept;

  Sublayer(Workspace space, int layer, Mixer mixer) {
    BlockTensors names = ModelTensors.layer(layer);
    boolean attends = mixer instanceof SelfAttention;
    this.space = space;
    this.backend = space.backend;
    this.layer = layer;
    this.mixer = mixer;
    this.role = attends ? "attention" : "feedforward";
    this.preNorm = space.config.norm().before();
    this.norm = new Norm(space, layer, attends ? names.attentionNorm() : names.feedForwardNorm());
    this.first =
        new Linear(
            space,
            attends ? names.attentionInput() : names.feedForwardInput(),
            /* inBlock= */ true);
    String output = attends ? names.attentionOutput() : names.feedForwardOutput();
    this.second = new Linear(space, output, /* inBlock= */ true);
    this.outputNorm =
        new Norm(
            space, layer, attends ? names.attentionOutputNorm() : names.feedForwardOutputNorm());
    Tensor fixed = space.factors(BaseVariant.Decoder::residualScale);
    Weight factors =
        fixed == null ? space.weight(Patches.layerScale(output)) : new Weight(fixed, null, false);
    this.scale = factors == null ? null : new LayerScale(space, layer, role, factors);
    this.mixedWidth = attends ? space.config.attentionWidth() : space.config.feedForwardWidth();
  }

  /**
   * In place where the norm comes first.
   *
   * @param rows those of the output that are needed, or null for all
   */
  Tensor forward(AttentionOps attention, Tensor x, int[] rows) {
    kept = rows;
    projected =
        first.forward(
            preNorm ? norm.forward(x) : x,
            false,
            space.saved(layer, role + ".projected", x.rows(), first.outputs));
    mixed =
        space.saved(
            mixer instanceof SelfAttention && second.needsInput() ? layer : 0,
            role + ".mixed",
            x.rows(),
            mixedWidth);
    mixer.forward(attention, projected, mixed);
    Tensor sum = kept != null ? gather(x, "kept.sum") : preNorm ? x : copy(x);
    Tensor input = kept == null ? mixed : gather(mixed, "kept.mixed");
    if (outputNorm.isPresent()) {
      Tensor output = space.scratch("unnormed", sum.rows(), sum.columns());
      backend.add(outputNorm.forward(second.forward(input, false, output), output), sum);
    } else if (scale == null) {
      second.forward(input, true, sum);
    } else {
      scale.add(second, input, sum);
    }
    return preNorm ? sum : norm.forward(sum);
  }

  /**
   * Turns the output's gradient into that of x, if that is needed.
   *
   * @param owners of all rows of the micro-batch
   */
  Tensor backward(
      AttentionOps attention, Tensor gradOutput, List<Workspace.Owner> owners, boolean needed) {
    Tensor gradient = preNorm ? gradOutput : norm.backward(gradOutput);
    Tensor gradSecond =
        outputNorm.isPresent()
            ? outputNorm.backward(copy(gradient))
            : scale == null ? gradient : scale.backward(gradient);
    Tensor gradMixed =
        second.inputGradient(
            gradSecond, false, space.scratch(role + ".grad-mixed", gradient.rows(), mixedWidth));
    Tensor gradProjected = space.scratch(role + ".grad-projected", projected.rows(), first.outputs);
    mixer.backward(
        attention,
        projected,
        mixed,
        kept == null ? gradMixed : scatter(gradMixed, "all.grad-mixed"),
        gradProjected);
    second.addWeightGradients(gradSecond);
    if (kept != null) {
      gradient = scatter(gradient, "all.grad-sum");
      space.owners = owners;
    }
    if (preNorm && needed) {
      Tensor gradNormed = space.scratch("sum", projected.rows(), gradient.columns());
      backend.add(norm.backward(first.backward(gradProjected, false, gradNormed)), gradient);
    } else {
      first.backward(gradProjected, true, needed ? gradient : null);
    }
    return gradient;
  }

  private Tensor copy(Tensor x) {
    Tensor copy = space.scratch("sum", x.rows(), x.columns());
    backend.copy(x, copy);
    return copy;
  }

  /** From N rows to the A that are kept. */
  private Tensor gather(Tensor all, String name) {
    Tensor some = space.scratch(name, kept.length, all.columns());
    backend.gatherRows(all, kept, false, some);
    return some;
  }

  /** From A rows to all N; the others are zero. */
  private Tensor scatter(Tensor some, String name) {
    Tensor all = space.scratch(name, projected.rows(), some.columns());
    backend.clear(all);
    backend.scatterAddRows(some, kept, all);
    return all;
  }
}
