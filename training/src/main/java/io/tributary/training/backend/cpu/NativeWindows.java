package io.tributary.training.backend.cpu;

import java.nio.ByteBuffer;
import org.bytedeco.javacpp.BytePointer;
import org.bytedeco.javacpp.Pointer;

/**
 * Buffers over native memory of any size. A buffer counts its bytes in an int, which is too few for
 * a large embedding, so they overlap: a stretch of up to {@link #STEP} values lies whole in the
 * window in which it begins.
 */
final class NativeWindows {
  private static final int STEP_BITS = 27;

  /** Values from the start of one window to that of the next. */
  static final int STEP = 1 << STEP_BITS;

  private NativeWindows() {}

  static ByteBuffer[] over(Pointer memory, long values, int valueBytes) {
    ByteBuffer[] windows = new ByteBuffer[(int) (values >> STEP_BITS) + 1];
    for (int i = 0; i < windows.length; i++) {
      long first = (long) i * STEP;
      long bytes = Math.max(1, Math.min(2L * STEP, values - first)) * valueBytes;
      windows[i] =
          new BytePointer(memory)
              .getPointer(first * valueBytes)
              .capacity(bytes)
              .limit(bytes)
              .asByteBuffer();
    }
    return windows;
  }

  /** The window in which a value's stretch lies. */
  static int window(int value) {
    return value >>> STEP_BITS;
  }

  /** That value's index there. */
  static int index(int value) {
    return value & (STEP - 1);
  }
}
