package io.tributary.training.backend.cpu;

/**
 * Native memory in which one thread lays out a block for a library. It is freed with its thread.
 */
final class Staging {
  private final boolean bfloat16;
  private final boolean dense;

  @SuppressWarnings("ThreadLocalUsage") // all instances are constants
  private final ThreadLocal<Matrix> memory = new ThreadLocal<>();

  private Staging(boolean bfloat16, boolean dense) {
    this.bfloat16 = bfloat16;
    this.dense = dense;
  }

  /** For float32 blocks, whose rows are spaced for the cache. */
  static Staging ofFloats() {
    return new Staging(/* bfloat16= */ false, /* dense= */ false);
  }

  /** For blocks without any gap between their rows. */
  static Staging dense(boolean bfloat16) {
    return new Staging(bfloat16, /* dense= */ true);
  }

  /** Valid until this thread's next call; its values are undefined. */
  Matrix take(int rows, int columns) {
    return take(rows, columns, dense ? columns : Matrix.stride(columns));
  }

  Matrix take(int rows, int columns, int stride) {
    Matrix known = memory.get();
    if (known == null || known.columns < rows * stride) {
      Matrix larger = Matrix.allocate(1, rows * stride, bfloat16);
      memory.set(larger);
      if (known != null) {
        known.free();
      }
      known = larger;
    }
    return known.shaped(rows, columns, stride);
  }

  Matrix copy(Matrix block) {
    return take(block.rows, block.columns).assign(block);
  }
}
