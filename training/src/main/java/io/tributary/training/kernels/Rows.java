package io.tributary.training.kernels;

import java.util.Arrays;

/**
 * Reusable rows, each an array of its own, with spare ones and spare columns for a kernel's last
 * tile. For one thread.
 */
public final class Rows {
  private static final int COLUMN_STEP = 32;
  private float[][] rows = new float[0][];
  private int columns;

  /** Room for a matrix of this size; its values are undefined. */
  public float[][] take(int count, int width) {
    if (count + Kernels.TILE_ROWS > rows.length || width > columns) {
      grow(count + Kernels.TILE_ROWS, width);
    }
    return rows;
  }

  /** The same, with zeros. */
  public float[][] zeros(int count, int width) {
    float[][] taken = take(count, width);
    for (int row = 0; row < count; row++) {
      Arrays.fill(taken[row], 0, width, 0);
    }
    return taken;
  }

  private void grow(int count, int width) {
    int kept = width > columns ? 0 : rows.length;
    columns = Math.max(columns, (width + COLUMN_STEP - 1) & -COLUMN_STEP);
    rows = Arrays.copyOf(rows, Math.max(count, rows.length));
    for (int row = kept; row < rows.length; row++) {
      rows[row] = new float[columns];
    }
  }
}
