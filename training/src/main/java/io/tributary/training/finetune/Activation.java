package io.tributary.training.finetune;

import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.GeluTable;
import java.util.List;

/** GELU, or SwiGLU: SiLU(gate) · up, where x has the gate's columns first. */
final class Activation implements Mixer {
  private final GeluTable gelu; // null for SwiGLU
  private final int width;

  Activation(TransformerConfig config) {
    this.width = config.feedForwardWidth();
    this.gelu =
        config.feedForward().gated()
            ? null
            : config.feedForward().kind() == FeedForwardRules.Kind.GELU
                ? GeluTable.BY_TANH
                : GeluTable.BY_ERF;
  }

  @Override
  public void forward(List<Sequence> sequences, Matrix x, Matrix y) {
    if (gelu != null) {
      gelu(false, x, x, y);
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
  public void backward(List<Sequence> sequences, Matrix x, Matrix byY, Matrix byX) {
    if (gelu != null) {
      gelu(true, x, byY, byX);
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
          }
        });
  }

  /** SiLU's slope is σ · (1 + gate · (1 − σ)); g has the first σ already. */
  private static void byGate(float[] up, float[] g, float[] gate, float[] sigmoid) {
    for (int i = 0; i < up.length; i++) {
      up[i] *= g[i] * (1 + gate[i] * (1 - sigmoid[i]));
    }
  }

  private void gelu(boolean bySlope, Matrix x, Matrix factors, Matrix out) {
    ComputeThreads.splitRows(
        x.rows,
        width,
        (from, to) -> {
          float[] values = new float[width];
          float[] factor = new float[width];
          float[] below = new float[width];
          float[] above = new float[width];
          for (int row = from; row < to; row++) {
            x.get(row, values);
            factors.get(row, factor);
            gelu.multiply(bySlope, values, below, above, factor, width);
            out.put(row, factor);
          }
        });
  }
}
