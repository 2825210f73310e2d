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

  final BytePointer values;
  final float[] scales;

  // What INPUT_ZERO adds to a sum over each row, and over each column.
  final int[] rowOffsets;
  final int[] columnOffsets;

  Int8Weight(Matrix exact) {
    values = new BytePointer((long) exact.rows * exact.columns);
    scales = new float[exact.rows];
    ByteBuffer memory = values.asByteBuffer();
    ComputeThreads.splitRows(
        exact.rows,
        exact.columns,
        (from, to) -> {
          Int8Row row = new Int8Row(exact.columns);
          for (int i = from; i < to; i++) {
            exact.get(i, row.values);
            row.rotate();
            scales[i] = row.quantize(LIMIT, 0);
            memory.put(i * exact.columns, row.bytes);
          }
        });
    rowOffsets = offsets(true, exact.columns, exact.rows);
    columnOffsets = offsets(false, exact.rows, exact.columns);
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
