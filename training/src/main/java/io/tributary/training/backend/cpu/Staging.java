package io.tributary.training.backend.cpu;

/**
 * Native memory in which one thread lays out a block for a library. It is freed with its thread.
 */
final class Staging {
  private final boolean bfloat16;

  @SuppressWarnings("ThreadLocalUsage") // all instances are constants
  private final ThreadLocal<Matrix> memory = new ThreadLocal<>();

  Staging(boolean bfloat16) {
    this.bfloat16 = bfloat16;
  }

  /** Valid until this thread's next call; its values are undefined. */
  Matrix take(int rows, int columns) {
    Matrix known = memory.get();
    int size = rows * Matrix.stride(columns);
    if (known == null || known.columns < size) {
      Matrix larger = Matrix.allocate(1, size, bfloat16);
      memory.set(larger);
      if (known != null) {
        known.free();
      }
      known = larger;
    }
    return known.shaped(rows, columns);
  }

  Matrix copy(Matrix block) {
    return take(block.rows, block.columns).assign(block);
  }
}
