package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Activation;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.GeluTable;
import io.tributary.training.kernels.Simd;
import org.jspecify.annotations.Nullable;

/** The activation functions of the CPU back end, a row at a time. */
final class CpuActivations {
  private CpuActivations() {}

  static void forward(Activation kind, Matrix input, Matrix output) {
    if (kind != Activation.SWIGLU) {
      gelu(kind, input, output, null, null);
      return;
    }
    int width = output.columns;
    Matrix gates = input.columns(0, width);
    Matrix ups = input.columns(width, width);
    ComputeThreads.splitRows(
        input.rows,
        width,
        (from, to) -> {
          float[] gate = new float[width];
          float[] up = new float[width];
          float[] exponential = new float[width];
          for (int row = from; row < to; row++) {
            gates.get(row, gate);
            ups.get(row, up);
            expOfNegative(gate, exponential);
            swiglu(gate, up, exponential);
            output.put(row, up);
          }
        });
  }

  static void backward(
      Activation kind, Matrix input, Matrix output, Matrix gradOutput, Matrix gradInput) {
    if (kind != Activation.SWIGLU) {
      gelu(kind, input, output, gradOutput, gradInput);
      return;
    }
    int width = output.columns;
    Matrix gates = input.columns(0, width);
    Matrix ups = input.columns(width, width);
    Matrix gradGates = gradInput.columns(0, width);
    Matrix gradUps = gradInput.columns(width, width);
    ComputeThreads.splitRows(
        input.rows,
        width,
        (from, to) -> {
          float[] gate = new float[width];
          float[] sigmoid = new float[width];
          float[] up = new float[width];
          float[] g = new float[width];
          float[] gradGate = new float[width];
          for (int row = from; row < to; row++) {
            gates.get(row, gate);
            ups.get(row, up);
            gradOutput.get(row, g);
            expOfNegative(gate, sigmoid);
            swigluBackward(gate, up, sigmoid, g, gradGate);
            gradGates.put(row, gradGate);
            gradUps.put(row, g);
            output.put(row, up);
          }
        });
  }

  private static void expOfNegative(float[] x, float[] into) {
    System.arraycopy(x, 0, into, 0, x.length);
    Simd.KERNELS.exp(into, 0, -1, x.length);
  }

  /** Turns up into SiLU(gate) · up. */
  private static void swiglu(float[] gate, float[] up, float[] exponential) {
    for (int i = 0; i < up.length; i++) {
      up[i] *= 1 / (1 + exponential[i]) * gate[i];
    }
  }

  /**
   * Turns e^−gate into σ, the output's gradient g into that of up, and up into the output. SiLU's
   * derivative is σ · (1 + gate · (1 − σ)). Java computes only short loops with vectors.
   */
  private static void swigluBackward(
      float[] gate, float[] up, float[] sigmoid, float[] g, float[] gradGate) {
    for (int i = 0; i < up.length; i++) {
      sigmoid[i] = 1 / (1 + sigmoid[i]);
      g[i] *= sigmoid[i];
    }
    for (int i = 0; i < up.length; i++) {
      gradGate[i] = up[i] * (g[i] * (1 + gate[i] * (1 - sigmoid[i])));
    }
    for (int i = 0; i < up.length; i++) {
      g[i] *= gate[i];
      up[i] *= sigmoid[i] * gate[i];
    }
  }

  /** Writes the output, and with the output's gradient that of the input. */
  private static void gelu(
      Activation kind,
      Matrix input,
      Matrix output,
      @Nullable Matrix gradOutput,
      @Nullable Matrix gradInput) {
    Gelu gelu =
        kind == Activation.GELU_TANH || kind == Activation.GEGLU_TANH ? Gelu.BY_TANH : Gelu.BY_ERF;
    int width = output.columns;
    Matrix arguments = input.columns(0, width);
    Matrix ups =
        kind == Activation.GEGLU || kind == Activation.GEGLU_TANH
            ? input.columns(width, width)
            : null;
    Matrix gradArguments = gradInput == null ? null : gradInput.columns(0, width);
    Matrix gradUps = gradInput == null || ups == null ? null : gradInput.columns(width, width);
    ComputeThreads.splitRows(
        input.rows,
        width,
        (from, to) -> {
          float[] values = new float[width];
          float[] gates = new float[width];
          float[] slopes = new float[width];
          for (int row = from; row < to; row++) {
            arguments.get(row, values);
            gelu.at(values, gates, slopes);
            Vectors.multiply(gates, values, width);
            if (gradOutput != null) {
              gradOutput.get(row, values);
              Vectors.multiply(slopes, values, width);
            }
            if (gradUps != null) {
              Vectors.multiply(values, gates, width);
              gradUps.put(row, values);
            }
            if (ups != null) {
              ups.get(row, values);
              Vectors.multiply(gates, values, width);
              Vectors.multiply(slopes, values, width);
            }
            output.put(row, gates);
            if (gradArguments != null) {
              gradArguments.put(row, slopes);
            }
          }
        });
  }

  /** Applies a head's activation to a copy of its input, or multiplies a gradient by its slope. */
  static void inHead(Activation kind, boolean bySlope, Matrix input, Matrix values) {
    int width = input.columns;
    for (int row = 0; row < input.rows; row++) {
      float[] x = input.row(row);
      float[] y = values.row(row);
      switch (kind) {
        case RELU -> {
          for (int i = 0; i < width; i++) {
            y[i] = x[i] > 0 ? y[i] : 0;
          }
        }
        case TANH -> {
          for (int i = 0; i < width; i++) {
            float tanh = (float) StrictMath.tanh(x[i]);
            y[i] = bySlope ? y[i] * (1 - tanh * tanh) : tanh;
          }
        }
        case SILU -> {
          for (int i = 0; i < width; i++) {
            float sigmoid = (float) (1 / (1 + StrictMath.exp(-x[i])));
            y[i] *= bySlope ? sigmoid * (1 + x[i] * (1 - sigmoid)) : sigmoid;
          }
        }
        case GELU_ERF, GELU_TANH ->
            (kind == Activation.GELU_TANH ? GeluTable.BY_TANH : GeluTable.BY_ERF)
                .multiply(bySlope, x, new float[width], new float[width], y, width);
        case SWIGLU, GEGLU, GEGLU_TANH -> throw new IllegalArgumentException("no head has a gate");
      }
      values.put(row, y);
    }
  }
}
