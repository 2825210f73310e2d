package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.Activation;
import io.tributary.training.backend.nd4j.Kernels.Function;
import io.tributary.training.engine.GeluTable;

/**
 * The activation functions in ND4J. They are built from elementary functions, because ND4J's own
 * GELU is a coarser approximation than the checkpoints were trained with.
 */
final class Nd4jActivations {
  private final Buffers buffers;
  private final Ops ops;

  Nd4jActivations(Buffers buffers, Ops ops) {
    this.buffers = buffers;
    this.ops = ops;
  }

  /** The output is (N, width), and so is the input unless it has a gate. */
  void forward(Activation kind, Nd4jTensor input, Nd4jTensor output) {
    switch (kind) {
      case SWIGLU -> {
        Nd4jTensor gate = half(input, 0);
        ops.apply(Function.SIGMOID, gate, output);
        ops.multiply(output, gate, output);
        ops.multiply(output, half(input, 1), output);
      }
      case GELU_ERF, GELU_TANH, SILU -> {
        cumulative(kind, input, output);
        ops.multiply(output, input, output);
      }
      case GEGLU, GEGLU_TANH -> {
        forward(ofGate(kind), half(input, 0), output);
        ops.multiply(output, half(input, 1), output);
      }
      case TANH -> ops.apply(Function.TANH, input, output);
      case RELU -> ops.relu(input, output);
    }
  }

  /** Writes the output and the input's gradient, which may be the output's unless it is wider. */
  void backward(
      Activation kind,
      Nd4jTensor x,
      Nd4jTensor output,
      Nd4jTensor gradOutput,
      Nd4jTensor gradInput) {
    Nd4jTensor derivative = buffers.take("activation.derivative", output.shape());
    switch (kind) {
      case SWIGLU -> {
        swigluBackward(x, output, gradOutput, gradInput, derivative);
        return;
      }
      case GEGLU, GEGLU_TANH -> {
        Nd4jTensor gradGelu = half(gradInput, 0);
        ops.multiply(gradOutput, half(x, 1), gradGelu);
        backward(ofGate(kind), half(x, 0), output, gradGelu, gradGelu);
        ops.multiply(gradOutput, output, half(gradInput, 1));
        ops.multiply(output, half(x, 1), output);
        return;
      }
      case GELU_ERF, GELU_TANH, SILU -> { // Φ + x · Φ′
        cumulative(kind, x, output);
        density(kind, x, output, derivative);
        ops.multiply(derivative, x, derivative);
        ops.add(derivative, output, derivative);
        ops.multiply(output, x, output);
      }
      case TANH -> { // 1 − tanh²
        forward(kind, x, output);
        ops.multiply(output, output, derivative);
        ops.oneMinus(derivative, derivative);
      }
      case RELU -> {
        forward(kind, x, output);
        ops.apply(Function.SIGN, output, derivative);
      }
    }
    ops.multiply(gradOutput, derivative, gradInput);
  }

  private static Activation ofGate(Activation geglu) {
    return geglu == Activation.GEGLU ? Activation.GELU_ERF : Activation.GELU_TANH;
  }

  /** SiLU's derivative is σ + SiLU · (1 − σ). */
  private void swigluBackward(
      Nd4jTensor input,
      Nd4jTensor output,
      Nd4jTensor gradOutput,
      Nd4jTensor gradInput,
      Nd4jTensor derivative) {
    Nd4jTensor gate = half(input, 0);
    Nd4jTensor up = half(input, 1);
    Nd4jTensor sigmoid = buffers.take("activation.term", output.shape());
    ops.apply(Function.SIGMOID, gate, sigmoid);
    ops.multiply(sigmoid, gate, output); // SiLU
    ops.multiply(gradOutput, output, half(gradInput, 1));
    ops.oneMinus(sigmoid, derivative);
    ops.multiply(derivative, output, derivative);
    ops.add(derivative, sigmoid, derivative);
    ops.multiply(derivative, up, derivative);
    ops.multiply(derivative, gradOutput, half(gradInput, 0));
    ops.multiply(output, up, output);
  }

  /**
   * Φ of GELU = x · Φ(x). In the form with tanh, (1 + tanh u) / 2 is the sigmoid of 2u. For SiLU, Φ
   * is the sigmoid of x.
   */
  private void cumulative(Activation kind, Nd4jTensor x, Nd4jTensor result) {
    if (kind == Activation.GELU_ERF) {
      ops.multiply(x, Math.sqrt(0.5), result);
      ops.apply(Function.ERF, result, result);
      ops.add(result, 1, result);
      ops.multiply(result, 0.5, result);
    } else if (kind == Activation.SILU) {
      ops.apply(Function.SIGMOID, x, result);
    } else {
      quadratic(x, GeluTable.CUBIC, result);
      ops.multiply(result, x, result);
      ops.apply(Function.SIGMOID, result, result);
    }
  }

  /** Φ′. */
  private void density(Activation kind, Nd4jTensor x, Nd4jTensor cumulative, Nd4jTensor result) {
    if (kind == Activation.GELU_ERF) {
      ops.multiply(x, x, result);
      ops.multiply(result, -0.5, result);
      ops.apply(Function.EXP, result, result);
      ops.multiply(result, 1 / Math.sqrt(2 * Math.PI), result);
    } else if (kind == Activation.SILU) {
      ops.oneMinus(cumulative, result);
      ops.multiply(result, cumulative, result);
    } else { // Φ · (1 − Φ) · 2u′
      Nd4jTensor slope = buffers.take("activation.term", x.shape());
      quadratic(x, 3 * GeluTable.CUBIC, slope);
      ops.oneMinus(cumulative, result);
      ops.multiply(result, cumulative, result);
      ops.multiply(result, slope, result);
    }
  }

  /** 2 · √(2/π) · (1 + factor · x²). */
  private void quadratic(Nd4jTensor x, double factor, Nd4jTensor result) {
    ops.multiply(x, x, result);
    ops.multiply(result, 2 * GeluTable.SCALE * factor, result);
    ops.add(result, 2 * GeluTable.SCALE, result);
  }

  /** The gate's columns, or the others. */
  private static Nd4jTensor half(Nd4jTensor both, int which) {
    int width = both.columns() / 2;
    return both.columns(which * width, width);
  }
}
