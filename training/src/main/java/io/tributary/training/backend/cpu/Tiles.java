package io.tributary.training.backend.cpu;

/**
 * A weight, packed into square tiles that each lie in one piece. A matmul takes a tile at a time:
 * the memory streams it, and widened to float32 it stays in the second-level cache while all tokens
 * pass. One packing serves the forward and the backward pass, so the base is held once.
 *
 * <p>Tiles follow each other band by band. Those at the edges are smaller, so nothing is padded.
 *
 * @param packed the memory
 * @param start where the first tile begins in it
 */
record Tiles(Storage packed, int start, int rows, int columns) implements Storage {
  /** Divisible by the rows and columns that oneDNN's kernels take, with AVX2 and with AVX-512. */
  static final int EDGE = 288;

  /** Where a value lies in the memory. */
  int place(int row, int column) {
    int top = row - row % EDGE;
    int left = column - column % EDGE;
    return start
        + top * columns
        + left * Math.min(EDGE, rows - top)
        + (row - top) * width(column)
        + (column - left);
  }

  /** The width of the tiles that contain this column. */
  int width(int column) {
    return Math.min(EDGE, columns - (column - column % EDGE));
  }

  @Override
  public void get(int first, float[] into, int at, int count) {
    for (int done = 0; done < count; ) {
      int column = (first + done) % columns;
      int n = Math.min(count - done, width(column) - column % EDGE);
      packed.get(place((first + done) / columns, column), into, at + done, n);
      done += n;
    }
  }

  @Override
  public void put(int first, float[] from, int at, int count) {
    for (int done = 0; done < count; ) {
      int column = (first + done) % columns;
      int n = Math.min(count - done, width(column) - column % EDGE);
      packed.put(place((first + done) / columns, column), from, at + done, n);
      done += n;
    }
  }

  @Override
  public void free() {
    packed.free();
  }
}
