package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.NormRules;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.finetune.Workspace.Weight;

/**
 * LayerNorm or RMSNorm: y = gain · n + bias, where n = r · c, c is the row less its mean (RMSNorm:
 * the row), and r = 1 / √(mean(c²) + ε).
 */
final class Norm {
  private final Workspace space;
  private final int layer;
  private final String role;
  private final Weight gain;
  private final Weight bias;
  private final boolean centered;
  private final int width;

  private Matrix normalized;
  private float[] inverseRoots;

  Norm(Workspace space, int layer, String name) {
    this.space = space;
    this.layer = layer;
    this.role = name.replaceFirst("[0-9]+", "");
    this.gain = space.weight(ModelTensors.gain(name));
    this.bias = space.weight(ModelTensors.bias(name));
    this.centered = space.config.norm().kind() == NormRules.Kind.LAYER_NORM;
    this.width = space.config.width();
  }

  /** x is not needed afterwards. */
  Matrix forward(Matrix x) {
    Matrix y = space.saved(layer, role, x.rows, width);
    normalized = space.saved(layer, role + ".normalized", x.rows, width);
    inverseRoots = new float[x.rows];
    float[] gains = gain.value().row(0);
    float[] biases = bias == null ? new float[width] : bias.value().row(0);
    ComputeThreads.splitRows(
        x.rows,
        width,
        (from, to) -> {
          float[] values = new float[width];
          for (int row = from; row < to; row++) {
            x.get(row, values);
            Vectors.shiftAndScale(values, mean(values), 1, width);
            inverseRoots[row] =
                (float)
                    (1
                        / Math.sqrt(
                            Vectors.dot(values, values, width) / width
                                + space.config.norm().epsilon()));
            Vectors.shiftAndScale(values, 0, inverseRoots[row], width);
            normalized.put(row, values);
            Vectors.multiply(values, gains, width);
            Vectors.add(values, biases);
            y.put(row, values);
          }
        });
    return y;
  }

  /**
   * Turns the gradient of y into that of x, in place: r · (g − mean(g) − n · mean(g·n)), where g is
   * that of n.
   */
  Matrix backward(Matrix gradient) {
    if (bias != null && bias.gradient() != null) {
      bias.gradient().add(gradient);
    }
    if (gain.gradient() != null) {
      float[] sum = gain.gradient().row(0);
      for (int row = 0; row < gradient.rows; row++) {
        Vectors.addProducts(sum, gradient.row(row), normalized.row(row));
      }
      gain.gradient().put(0, sum);
    }
    float[] gains = gain.value().row(0);
    ComputeThreads.splitRows(
        gradient.rows,
        width,
        (from, to) -> {
          float[] g = new float[width];
          float[] n = new float[width];
          for (int row = from; row < to; row++) {
            gradient.get(row, g);
            normalized.get(row, n);
            Vectors.multiply(g, gains, width);
            float mean = mean(g);
            Vectors.addScaled(g, -Vectors.dot(g, n, width) / width, n);
            Vectors.shiftAndScale(g, mean, inverseRoots[row], width);
            gradient.put(row, g);
          }
        });
    return gradient;
  }

  private float mean(float[] values) {
    return centered ? (float) (Vectors.sum(values, width) / width) : 0;
  }
}
