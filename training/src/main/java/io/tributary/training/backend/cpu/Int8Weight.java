package io.tributary.training.backend.cpu;

import io.tributary.training.engine.ComputeThreads;
import java.nio.ByteBuffer;
import org.bytedeco.javacpp.BytePointer;
import org.bytedeco.javacpp.IntPointer;

/**
 * A frozen matrix (out, in) whose rows are rotated and rounded to integers, each with its own
 * scale. This one copy serves the forward and the backward pass.
 */
final class Int8Weight {
  /**
   * Without VNNI, oneDNN adds pairs of products in 16 bits, and saturates silently. 2 · 255 · 63
   * still fits.
   */
  static final int LIMIT = 63;

  /** oneDNN takes unsigned inputs, so this is added to each. */
  static final int INPUT_ZERO = 128;

  /** Outputs whose weights are read at once. */
  private static final int BLOCK = 96;

  final BytePointer values;
  final float[] scales;

  // What INPUT_ZERO adds to a sum over each row, and over each column.
  final int[] rowOffsets;
  final int[] columnOffsets;

  /** Rounds a matrix that lies (out, in) if it is transposed, and else (in, out). */
  Int8Weight(Matrix exact, boolean transposed) {
    int outputs = transposed ? exact.rows : exact.columns;
    int inputs = transposed ? exact.columns : exact.rows;
    values = new BytePointer((long) outputs * inputs);
    scales = new float[outputs];
    ByteBuffer memory = values.asByteBuffer();
    ComputeThreads.splitRows(
        outputs,
        inputs,
        (from, to) -> {
          Int8Row row = new Int8Row(inputs);
          for (int first = from; first < to; first += BLOCK) {
            int count = Math.min(BLOCK, to - first);
            float[][] block =
                transposed
                    ? exact.rows(first, count).toRows()
                    : exact.columns(first, count).toColumns();
            for (int i = 0; i < count; i++) {
              row.values = block[i];
              row.rotate();
              scales[first + i] = row.quantize(LIMIT, 0);
              memory.put((first + i) * inputs, row.bytes);
            }
          }
        });
    rowOffsets = offsets(true, inputs, outputs);
    columnOffsets = offsets(false, outputs, inputs);
  }

  private int[] offsets(boolean transposed, int inner, int count) {
    try (BytePointer zeros = new BytePointer(inner).fill(INPUT_ZERO);
        IntPointer sums = new IntPointer((long) count)) {
      OneDnn.integerGemm(
          1, count, inner, zeros, values, transposed, transposed ? inner : count, sums, count);
      int[] offsets = new int[count];
      sums.get(offsets);
      return offsets;
    }
  }

  void free() {
    values.close();
  }
}
