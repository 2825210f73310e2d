package io.tributary.training.kernels;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/**
 * The second factor of a matmul, as {@link Kernels#multiply} reads it from front to back. A panel
 * has {@link #WIDTH} outputs, and for each input their weights lie side by side, in little-endian
 * order.
 *
 * @param memory begins with the first panel's first input
 * @param step bytes from a panel to the next
 * @param depth the number of inputs
 */
public record Panels(MemorySegment memory, Type type, long step, int count, int depth) {
  /** Two vectors of floats. */
  public static final int WIDTH = 2 * Simd.KERNELS.lanes();

  /** How a weight is stored. */
  public enum Type {
    FLOAT32(Float.BYTES),
    BFLOAT16(Short.BYTES),
    INT8(Byte.BYTES);

    public final int bytes;

    Type(int bytes) {
      this.bytes = bytes;
    }

    /**
     * The place of an output among a panel's weights of one input. In bfloat16, a word has one
     * value of each vector, so that a shift and a mask widen them.
     */
    public int place(int output) {
      return this != BFLOAT16 ? output : output < WIDTH / 2 ? 2 * output : 2 * output - WIDTH + 1;
    }

    /** The weight that begins at a byte. */
    public float read(ByteBuffer bytes, int at) {
      return switch (this) {
        case FLOAT32 -> bytes.getFloat(at);
        case BFLOAT16 -> PlainKernels.widened(bytes.getShort(at));
        case INT8 -> bytes.get(at);
      };
    }
  }

  /** Bytes from an input's weights to those of the next. */
  public long inputBytes() {
    return (long) WIDTH * type.bytes;
  }
}
