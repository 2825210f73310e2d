package io.tributary.training.finetune;

import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.ComputeThreads;
import java.util.List;

/** GELU, or SwiGLU: SiLU(gate) · up, where x has the gate's columns first. */
final class Activation implements Mixer {
  private final Gelu gelu; // null for SwiGLU
  private final int width;

  Activation(TransformerConfig config) {
    this.width = config.feedForwardWidth();
    this.gelu =
        config.feedForward().gated()
            ? null
            : config.feedForward().kind() == FeedForwardRules.Kind.GELU
                ? Gelu.BY_TANH
                : Gelu.BY_ERF;
  }

  @Override
  public void forward(List<Sequence> sequences, Matrix x, Matrix y) {
    if (gelu != null) {
      gelu(x, y, null, null);
      return;
    }
    Matrix gates = x.columns(0, width);
    Matrix ups = x.columns(width, width);
    ComputeThreads.splitRows(
        x.rows,
        width,
        (from, to) -> {
          float[] product = new float[width];
          float[] factor = new float[width];
          for (int row = from; row < to; row++) {
            gates.get(row, product);
            Vectors.sigmoid(product);
            gates.get(row, factor);
            Vectors.multiply(product, factor, width);
            ups.get(row, factor);
            Vectors.multiply(product, factor, width);
            y.put(row, product);
          }
        });
  }

  @Override
  public void backward(List<Sequence> sequences, Matrix x, Matrix y, Matrix byY, Matrix byX) {
    if (gelu != null) {
      gelu(x, y, byY, byX);
      return;
    }
    Matrix gates = x.columns(0, width);
    Matrix ups = x.columns(width, width);
    ComputeThreads.splitRows(
        x.rows,
        width,
        (from, to) -> {
          float[] gate = new float[width];
          float[] sigmoid = new float[width];
          float[] up = new float[width];
          float[] g = new float[width];
          for (int row = from; row < to; row++) {
            gates.get(row, gate);
            gates.get(row, sigmoid);
            ups.get(row, up);
            byY.get(row, g);
            Vectors.sigmoid(sigmoid);
            Vectors.multiply(g, sigmoid, width);
            byGate(up, g, gate, sigmoid);
            byX.columns(0, width).put(row, up);
            Vectors.multiply(g, gate, width);
            byX.columns(width, width).put(row, g);
            ups.get(row, up);
            Vectors.multiply(sigmoid, gate, width);
            Vectors.multiply(sigmoid, up, width);
            y.put(row, sigmoid);
          }
        });
  }

  /** SiLU's slope is σ · (1 + gate · (1 − σ)); g has the first σ already. */
  private static void byGate(float[] up, float[] g, float[] gate, float[] sigmoid) {
    for (int i = 0; i < up.length; i++) {
      up[i] *= g[i] * (1 + gate[i] * (1 - sigmoid[i]));
    }
  }

  /** Writes y, and with a gradient of y that of x. */
  private void gelu(Matrix x, Matrix y, Matrix byY, Matrix byX) {
    ComputeThreads.splitRows(
        x.rows,
        width,
        (from, to) -> {
          float[] values = new float[width];
          float[] gates = new float[width];
          float[] slopes = new float[width];
          for (int row = from; row < to; row++) {
            x.get(row, values);
            gelu.at(values, gates, slopes);
            Vectors.multiply(gates, values, width);
            y.put(row, gates);
            if (byY != null) {
              byY.get(row, values);
              Vectors.multiply(slopes, values, width);
              byX.put(row, slopes);
            }
          }
        });
  }
}
