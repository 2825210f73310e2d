package io.tributary.training.backend.nd4j;

import static io.tributary.training.backend.nd4j.Nd4jTensor.array;

import io.tributary.training.backend.Normalization;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.nd4j.Kernels.Function;

/**
 * LayerNorm and RMSNorm in ND4J. Every array here is dense and (rows, width), where a row is a
 * token or one head of a token.
 */
final class Nd4jNorms {
  private final Buffers buffers;
  private final Ops ops;

  Nd4jNorms(Buffers buffers, Ops ops) {
    this.buffers = buffers;
    this.ops = ops;
  }

  /** The output may be the input. */
  void forward(Normalization norm, Nd4jTensor input, Nd4jTensor output) {
    Nd4jTensor normalized = shaped(norm.normalized(), input.size(0));
    Nd4jTensor inverseRms = shaped(norm.inverseRms(), input.size(0)); // (rows, 1)
    Nd4jTensor centered = input;
    if (norm.centered()) {
      ops.subtract(input, rowMeans(input), normalized);
      centered = normalized;
    }
    Nd4jTensor squares = buffers.take("norm.products", input.shape());
    ops.multiply(centered, centered, squares);
    ops.add(rowMeans(squares), norm.epsilon(), inverseRms);
    ops.apply(Function.RSQRT, inverseRms, inverseRms);
    ops.multiply(centered, inverseRms, normalized);
    ops.multiply(normalized, array(norm.gain().value()), output);
    if (norm.bias() != null) {
      ops.add(output, array(norm.bias().value()), output);
    }
  }

  /** With n the normalized row and g its gradient: inverseRms · (g − mean(g) − n · mean(g · n)). */
  void backward(Normalization norm, Nd4jTensor gradient) {
    Nd4jTensor normalized = shaped(norm.normalized(), gradient.size(0));
    Nd4jTensor products = buffers.take("norm.products", gradient.shape());
    if (norm.bias() != null && norm.bias().gradient() != null) {
      ops.addColumnSums(gradient, array(norm.bias().gradient()));
    }
    if (norm.gain().gradient() != null) {
      ops.multiply(gradient, normalized, products);
      ops.addColumnSums(products, array(norm.gain().gradient()));
    }
    ops.multiply(gradient, array(norm.gain().value()), gradient);
    ops.multiply(gradient, normalized, products);
    ops.multiply(normalized, rowMeans(products), products);
    if (norm.centered()) {
      ops.subtract(gradient, rowMeans(gradient), gradient);
    }
    ops.subtract(gradient, products, gradient);
    ops.multiply(gradient, shaped(norm.inverseRms(), gradient.size(0)), gradient);
  }

  /** Applies a pass to a dense copy of (N, heads · s) in the shape (N · heads, s). */
  void byHead(Normalization norm, Nd4jTensor heads, boolean backward) {
    int width = norm.gain().value().columns();
    Nd4jTensor dense = buffers.take("norm.heads", heads.shape());
    Nd4jTensor rows = buffers.take("norm.heads", heads.length() / width, width);
    ops.copy(heads, dense);
    if (backward) {
      backward(norm, rows);
    } else {
      forward(norm, rows, rows);
    }
    ops.copy(dense, heads);
  }

  /** (rows, 1), valid until the next call. */
  private Nd4jTensor rowMeans(Nd4jTensor x) {
    Nd4jTensor means = buffers.take("norm.means", x.size(0), 1);
    ops.rowSums(x, 1.0 / x.size(1), means);
    return means;
  }

  private static Nd4jTensor shaped(Tensor dense, long rows) {
    Nd4jTensor array = array(dense);
    return dense.rows() == rows ? array : array.reshape(rows, array.length() / rows);
  }
}
