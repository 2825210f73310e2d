package io.tributary.training.backend.cpu;

import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.kernels.Simd;
import java.nio.ByteBuffer;
import org.bytedeco.javacpp.BytePointer;
import org.bytedeco.javacpp.IntPointer;
import org.jspecify.annotations.Nullable;

/**
 * One engine's matmuls with an {@link Int8Weight}. Each token has its own scale, and integer sums
 * are exact. So a token's result depends neither on the other tokens nor on the number of threads.
 */
final class Int8Matmuls {
  private static final int INPUT_LIMIT = 127;

  /** Tokens that are multiplied at once, which bounds the memory of their integers. */
  private static final int MAX_ROWS = 512;

  private BytePointer inputs = new BytePointer(1L);
  private final ScratchMatrices scratch = new ScratchMatrices();
  private final float[] scales = new float[MAX_ROWS];

  /**
   * c = start + a · weightᵀ in the forward pass, and start + a · weight in the backward pass.
   *
   * @param start c itself, one row for all, or null for zeros
   */
  void multiply(Matrix a, Int8Weight weight, boolean forward, @Nullable Matrix start, Matrix c) {
    reserve(a.columns);
    int step = Matmuls.evenly(c.rows, MAX_ROWS);
    for (int first = 0; first < c.rows; first += step) {
      int count = Math.min(step, c.rows - first);
      Matrix tokens = a.rows(first, count);
      Matrix result = c.rows(first, count);
      // An integer is as long as a float, so the sums can lie where the result will, which spares
      // the cache.
      Matrix sums = start == c ? scratch.take("sums", count, c.columns) : result;
      ComputeThreads.splitRows(
          count, a.columns, (from, to) -> quantize(tokens, weight, forward, from, to));
      ComputeThreads.split(
          0,
          (c.columns + Matrix.LINE - 1) / Matrix.LINE,
          (from, to) ->
              sum(
                  tokens,
                  weight,
                  forward,
                  from * Matrix.LINE,
                  Math.min(c.columns, to * Matrix.LINE),
                  sums));
      ComputeThreads.splitRows(
          count,
          c.columns,
          (from, to) ->
              dequantize(sums, weight, forward, start == c ? result : start, result, from, to));
    }
  }

  private void reserve(int inner) {
    if (inputs.capacity() < (long) MAX_ROWS * inner) {
      BytePointer larger = new BytePointer((long) MAX_ROWS * inner);
      inputs.close();
      inputs = larger;
    }
  }

  // The rotation belongs to the layer's input side, and the weight's scales to its output side.

  private void quantize(Matrix tokens, Int8Weight weight, boolean forward, int from, int to) {
    Int8Row row = new Int8Row(tokens.columns);
    ByteBuffer memory = new BytePointer(inputs).asByteBuffer();
    for (int i = from; i < to; i++) {
      tokens.get(i, row.values);
      if (forward) {
        row.rotate();
      } else {
        Vectors.multiply(row.values, weight.scales, tokens.columns);
      }
      scales[i] = row.quantize(INPUT_LIMIT, Int8Weight.INPUT_ZERO);
      memory.put(i * tokens.columns, row.bytes);
    }
  }

  private void sum(
      Matrix tokens, Int8Weight weight, boolean forward, int from, int to, Matrix sums) {
    BytePointer part =
        new BytePointer(weight.values).position(forward ? (long) from * tokens.columns : from);
    OneDnn.integerGemm(
        tokens.rows,
        to - from,
        tokens.columns,
        inputs,
        part,
        forward,
        weight.columnOffsets.length,
        new IntPointer(sums.columns(from, to - from).pointer()),
        sums.stride);
  }

  private void dequantize(
      Matrix sums,
      Int8Weight weight,
      boolean forward,
      @Nullable Matrix start,
      Matrix c,
      int from,
      int to) {
    Int8Row row = new Int8Row(c.columns);
    float[] addend = new float[c.columns];
    for (int i = from; i < to; i++) {
      sums.get(i, row.values);
      Simd.KERNELS.dequantize(
          row.values, forward ? weight.rowOffsets : weight.columnOffsets, scales[i], c.columns);
      if (forward) {
        Vectors.multiply(row.values, weight.scales, c.columns);
      } else {
        row.rotate();
      }
      if (start != null) {
        if (start == c || i == from) {
          start.get(start == c ? i : 0, addend);
        }
        Vectors.add(row.values, addend);
      }
      c.put(i, row.values);
    }
  }

  void free() {
    inputs.close();
    scratch.free();
  }
}
