package io.tributary.training.finetune;

import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Weight;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * DINOv2's factor for each column of a sublayer's output (Touvron et al., 2021), or Granite's for
 * all columns.
 */
@NullMarked
final class LayerScale {
  private final Workspace space;
  private final int layer;
  private final String role;
  private final Weight factors; // (1, d)
  private @Nullable Tensor unscaled;

  LayerScale(Workspace space, int layer, String role, Weight factors) {
    this.space = space;
    this.layer = layer;
    this.role = role;
    this.factors = factors;
  }

  /** Adds the scaled output of a linear layer to the residual stream (N, d). */
  void add(Linear linear, Tensor input, Tensor sum) {
    Tensor scaled = like(sum, "scaled");
    unscaled =
        linear.forward(
            input,
            false,
            factors.gradient() == null
                ? scaled
                : space.saved(layer, role + ".unscaled", sum.rows(), sum.columns()));
    space.backend.multiply(unscaled, factors.value(), scaled);
    space.backend.add(scaled, sum);
  }

  /** From the gradient of the sum, which stays, to that of the linear layer's output. */
  Tensor backward(Tensor gradSum) {
    Tensor gradient = like(gradSum, "grad-unscaled");
    if (factors.gradient() != null) {
      space.backend.multiply(gradSum, Objects.requireNonNull(unscaled), gradient);
      space.backend.add(gradient, factors.gradient());
    }
    space.backend.multiply(gradSum, factors.value(), gradient);
    return gradient;
  }

  private Tensor like(Tensor other, String name) {
    return space.scratch(name, other.rows(), other.columns());
  }
}
