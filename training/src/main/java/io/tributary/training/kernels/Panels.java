package io.tributary.training.kernels;

/**
 * The second factor of a product, cut into narrow panels that a kernel reads from front to back.
 * All rows that it is given come from {@link Rows}. For one thread.
 */
public final class Panels {
  /** Columns that {@link #putColumns} takes at once. */
  public static final int COLUMNS = 8;

  private static final int WIDTH = Simd.KERNELS.panelWidth();

  /** Values that stay in the second-level cache while all rows pass them. */
  private static final int CACHED = 40 * 1024;

  private final Rows memory = new Rows();
  private float[][] panels = new float[0][];
  private int depth;
  private int count;

  /** Begins a matrix of this size. */
  public void reset(int rows, int columns) {
    depth = rows;
    count = (columns + WIDTH - 1) / WIDTH;
    panels = memory.take(count, (rows + 1) * WIDTH);
  }

  /** Sets a row. */
  public void putRow(int row, float[] values) {
    Simd.KERNELS.spread(values, panels, count, row);
  }

  /** Sets {@link #COLUMNS} columns, from a multiple of that number on. */
  public void putColumns(int first, float[][] values) {
    float[] panel = panels[first / WIDTH];
    int at = first % WIDTH;
    interleave(values[0], values[1], values[2], values[3], panel, at, depth);
    interleave(values[4], values[5], values[6], values[7], panel, at + 4, depth);
  }

  private static void interleave(
      float[] a, float[] b, float[] c, float[] d, float[] panel, int at, int n) {
    for (int k = 0; k < n; k++) {
      panel[k * WIDTH + at] = a[k];
      panel[k * WIDTH + at + 1] = b[k];
      panel[k * WIDTH + at + 2] = c[k];
      panel[k * WIDTH + at + 3] = d[k];
    }
  }

  /** Adds a · this to so many rows of c. */
  public void multiply(float[][] a, int rows, float[][] c) {
    int atOnce = Math.max(1, CACHED / (depth * WIDTH));
    for (int first = 0; first < count; first += atOnce) {
      int end = Math.min(count, first + atOnce);
      for (int row = 0; row < rows; row += Kernels.TILE_ROWS) {
        for (int p = first; p < end; p++) {
          Simd.KERNELS.tile(a, row, panels[p], depth, c, p * WIDTH);
        }
      }
    }
  }
}
