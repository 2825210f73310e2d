package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.nd4j.Kernels.Function;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.nd4j.linalg.api.buffer.DataType;

/**
 * The float32 arithmetic of this back end. Each operation writes its last argument, which may also
 * be an input, and those of two tensors broadcast the second.
 */
final class Ops {
  final Kernels kernels;
  private final Device device;
  private final Buffers buffers;
  private final Transfers transfers;
  private final Map<Float, Nd4jTensor> constants = new HashMap<>();
  private long knownOnes;

  Ops(Device device, Buffers buffers, Transfers transfers) {
    this.kernels = new Kernels(device);
    this.device = device;
    this.buffers = buffers;
    this.transfers = transfers;
  }

  /** Copies a matrix between any strides and types. */
  void copy(Nd4jTensor from, Nd4jTensor into) {
    if (from.dataType() == into.dataType() && Arrays.equals(from.shape(), into.shape())) {
      device.copy(from, into);
    } else {
      apply(Function.CONVERT, from, into);
    }
  }

  /** A dense copy of a matrix in a named buffer. */
  Nd4jTensor converted(String name, Nd4jTensor matrix, DataType type) {
    Nd4jTensor copy = buffers.take(name, type, matrix.shape());
    copy(matrix, copy);
    return copy;
  }

  void move(RowMoves moves, Nd4jTensor from, Nd4jTensor into) {
    kernels.move(moves, from, into);
  }

  void apply(Function function, Nd4jTensor x, Nd4jTensor result) {
    withScalar(function, x, x, result);
  }

  /** Fills a dense tensor. */
  void fill(double value, Nd4jTensor result) {
    device.zero(result);
    if (value != 0) {
      add(result, value, result);
    }
  }

  void add(Nd4jTensor a, Nd4jTensor b, Nd4jTensor result) {
    pairwise(Function.ADD, a, b, result);
  }

  void add(Nd4jTensor a, double b, Nd4jTensor result) {
    withScalar(Function.ADD_SCALAR, a, constant(b), result);
  }

  void subtract(Nd4jTensor a, Nd4jTensor b, Nd4jTensor result) {
    pairwise(Function.SUBTRACT, a, b, result);
  }

  void oneMinus(Nd4jTensor x, Nd4jTensor result) {
    withScalar(Function.SUBTRACT_FROM_SCALAR, x, constant(1), result);
  }

  void multiply(Nd4jTensor a, Nd4jTensor b, Nd4jTensor result) {
    pairwise(Function.MULTIPLY, a, b, result);
  }

  void multiply(Nd4jTensor a, double b, Nd4jTensor result) {
    withScalar(Function.MULTIPLY_BY_SCALAR, a, constant(b), result);
  }

  /** Multiplies in place by a number that changes from batch to batch, and so is not kept. */
  void scale(Nd4jTensor x, float factor) {
    withScalar(
        Function.MULTIPLY_BY_SCALAR, x, transfers.upload("factor", new float[] {factor}, 1), x);
  }

  void divide(Nd4jTensor a, Nd4jTensor b, Nd4jTensor result) {
    pairwise(Function.DIVIDE, a, b, result);
  }

  /** max(x, 0). */
  void relu(Nd4jTensor x, Nd4jTensor result) {
    withScalar(Function.MAX_WITH_SCALAR, x, constant(0), result);
  }

  /** Writes or adds scale · a · b. */
  void matmul(
      Nd4jTensor a,
      Nd4jTensor b,
      Transpose transpose,
      double scale,
      boolean accumulate,
      Nd4jTensor c) {
    device.multiply(new Gemm(a, b, transpose, (float) scale, accumulate, c));
  }

  /** Writes scale · the sum of each row of (m, n) into (m, 1). */
  void rowSums(Nd4jTensor x, double scale, Nd4jTensor result) {
    matmul(x, ones(x.size(1)), Transpose.NEITHER, scale, false, result);
  }

  /** Adds the sum of each column of (m, n) to (1, n). */
  void addColumnSums(Nd4jTensor x, Nd4jTensor result) {
    matmul(ones(x.size(0)), x, Transpose.FIRST, 1, true, result);
  }

  /**
   * (count, 1). Sums are matmuls with ones, because ND4J's reductions wait and keep their shapes.
   */
  Nd4jTensor ones(long count) {
    if (knownOnes < count) {
      knownOnes = 0; // a full device may fail the next line, after the old ones are freed
      fill(1, buffers.take("ones", count, 1));
      knownOnes = count;
    }
    return buffers.take("ones", count, 1);
  }

  /** Writes the largest value of each row of (m, n) into (m, 1). */
  void rowMaxima(Nd4jTensor x, Nd4jTensor result) {
    FewShapes.rowwise(x, result, (rows, into) -> kernels.alongRows("reduce_max", rows, into));
  }

  /** Writes the softmax of each row of a dense matrix into another. */
  void softmax(Nd4jTensor x, Nd4jTensor result) {
    FewShapes.rowwise(x, result, (rows, into) -> kernels.alongRows("softmax", rows, into));
  }

  private void pairwise(Function function, Nd4jTensor a, Nd4jTensor b, Nd4jTensor result) {
    FewShapes.elementwise(
        List.of(a.broadcast(result.shape()), b.broadcast(result.shape()), result),
        part -> kernels.elementwise(function, part.get(0), part.get(1), part.get(2)));
  }

  private void withScalar(Function function, Nd4jTensor x, Nd4jTensor scalar, Nd4jTensor result) {
    FewShapes.elementwise(
        List.of(x.broadcast(result.shape()), result),
        part -> kernels.elementwise(function, part.get(0), scalar, part.get(1)));
  }

  /** A number on the device, which is uploaded once. */
  private Nd4jTensor constant(double value) {
    return constants.computeIfAbsent(
        (float) value, number -> transfers.upload("constant " + number, new float[] {number}, 1));
  }

  /** Must be called when the buffers are freed. */
  void forgetConstants() {
    constants.clear();
    knownOnes = 0;
  }

  void close() {
    kernels.close();
  }
}
