package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.Matmul;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.Weight;
import java.util.ArrayList;
import java.util.List;

/**
 * output = input · W + bias + (alpha ÷ r) · input · A · B, as far as the model has these tensors.
 * The input is (N, in), W is (in, out) or its transpose, LoRA's A is (in, r), and its B is (r,
 * out).
 */
final class Linear {
  final int outputs;

  private final Workspace space;
  private final Backend backend;
  private final String name;
  private final Weight weight;
  private final Weight bias;
  private final Weight loraA;
  private final Weight loraB;
  private final float loraScale;

  /** Whether W is stored (out, in), as the token embedding is. */
  private final boolean transposed;

  /**
   * A head stays exact: the gradient of its logits has a few large values among many small ones.
   */
  private final boolean frozenInBlock;

  private Tensor input;
  private Tensor lowRank; // (N, r): the scale times input · A
  private Tensor gradLowRank; // (N, r): the gradient of input · A

  Linear(Workspace space, String name) {
    this(space, name, false);
  }

  Linear(Workspace space, String name, boolean inBlock) {
    this.space = space;
    this.backend = space.backend;
    this.name = name;
    boolean tied = name.equals(ModelTensors.HEAD) && space.config.head().tied();
    this.weight = space.weight(tied ? ModelTensors.TOKEN_EMBEDDING : ModelTensors.weight(name));
    this.bias = space.weight(ModelTensors.bias(name));
    this.loraA = space.weight(ModelTensors.loraDown(name));
    this.loraB = space.weight(ModelTensors.loraUp(name));
    this.loraScale =
        loraA == null ? 0 : (float) (space.config.tuning().alpha() / space.config.tuning().rank());
    this.transposed = tied || weight.transposed();
    this.frozenInBlock =
        inBlock && weight.transposed() == backend.transposesFrozen() && weight.gradient() == null;
    this.outputs = transposed ? weight.value().rows() : weight.value().columns();
  }

  /** Whether {@link #backward} reads the input. */
  boolean needsInput() {
    return weight.gradient() != null || (loraA != null && loraA.gradient() != null);
  }

  /** Writes the output, or adds to it. The input must stay as it is until {@link #backward}. */
  Tensor forward(Tensor input, boolean accumulate, Tensor output) {
    this.input = input;
    List<Matmul> terms = new ArrayList<>();
    terms.add(
        new Matmul(input, weight.value(), transposed ? Transpose.SECOND : Transpose.NEITHER, 1));
    if (loraA != null) {
      lowRank = space.scratch(name + ".low-rank", input.rows(), loraB.value().rows());
      backend.matmul(
          new Matmul(input, loraA.value(), Transpose.NEITHER, loraScale), false, lowRank);
      terms.add(new Matmul(lowRank, loraB.value(), Transpose.NEITHER, 1));
    }
    if (bias != null && accumulate) {
      backend.add(bias.value(), output);
    }
    multiply(terms, accumulate ? output : bias == null ? null : bias.value(), output);
    return output;
  }

  /**
   * Adds to the gradients of what is trained, and writes that of the input, or adds to it.
   *
   * @param gradInput null if nobody needs it
   */
  Tensor backward(Tensor gradOutput, boolean accumulate, Tensor gradInput) {
    inputGradient(gradOutput, accumulate, gradInput);
    addWeightGradients(gradOutput);
    return gradInput;
  }

  /** The first half of {@link #backward}, which does not read the input. */
  Tensor inputGradient(Tensor gradOutput, boolean accumulate, Tensor gradInput) {
    List<Matmul> terms = new ArrayList<>();
    terms.add(
        new Matmul(
            gradOutput, weight.value(), transposed ? Transpose.NEITHER : Transpose.SECOND, 1));
    if (loraA != null) {
      gradLowRank = space.scratch("grad-low-rank", lowRank.rows(), lowRank.columns());
      backend.matmul(
          new Matmul(gradOutput, loraB.value(), Transpose.SECOND, loraScale), false, gradLowRank);
      terms.add(new Matmul(gradLowRank, loraA.value(), Transpose.SECOND, 1));
    }
    if (gradInput != null) {
      multiply(terms, accumulate ? gradInput : null, gradInput);
    }
    return gradInput;
  }

  /** Passes that keep no activations give what is reported, so they use the true base. */
  private void multiply(List<Matmul> terms, Tensor start, Tensor result) {
    if (frozenInBlock && space.kept != KeptActivations.NONE) {
      backend.frozenLinear(terms, start, space.keepsInt8Copy, result);
    } else {
      backend.linear(terms, start, result);
    }
  }

  /** The second half; no other layer may come between. */
  void addWeightGradients(Tensor gradOutput) {
    if (space.owners.isEmpty()) {
      addWeightGradients(gradOutput, 0, gradOutput.rows());
    }
    for (Workspace.Owner owner : space.owners) {
      backend.recordPacking().orElseThrow().addGradientsTo(owner.gradient());
      addWeightGradients(gradOutput, owner.firstRow(), owner.rows());
    }
  }

  private void addWeightGradients(Tensor gradOutput, int firstRow, int rows) {
    Tensor x = input.rows(firstRow, rows);
    Tensor g = gradOutput.rows(firstRow, rows);
    if (weight.gradient() != null) {
      backend.linear(
          List.of(new Matmul(transposed ? g : x, transposed ? x : g, Transpose.FIRST, 1)),
          weight.gradient(),
          weight.gradient());
    }
    if (bias != null && bias.gradient() != null) {
      backend.add(g, bias.gradient());
    }
    if (loraB != null) {
      backend.matmul(
          new Matmul(lowRank.rows(firstRow, rows), g, Transpose.FIRST, 1), true, loraB.gradient());
    }
    if (loraA != null && loraA.gradient() != null) {
      backend.matmul(
          new Matmul(x, gradLowRank.rows(firstRow, rows), Transpose.FIRST, 1),
          true,
          loraA.gradient());
    }
  }
}
