package io.tributary.client.data;

import io.tributary.client.data.internal.files.MemoryBounds;
import io.tributary.common.config.Kinds;

/**
 * Every bound on what a site reads, in one place. What is counted is bounded before it is held.
 *
 * @param maxBytes of all texts together, as UTF-8
 * @param heapBytes of which a quarter may be texts
 * @param maxFiles that they are spread over
 * @param maxDepth of directories in directories
 * @param maxFileBytes of one file with columns or JSON lines; other columns need not be held
 * @param maxRows in all files
 * @param maxRowChars of one row, all columns together
 * @param maxColumns of one row
 * @param maxLabels different labels: more are no labels but another column
 * @param maxLabelChars of one label
 * @param maxProblems that are kept, others are counted
 */
public record DataLimits(
    long maxBytes,
    long heapBytes,
    int maxFiles,
    int maxDepth,
    long maxFileBytes,
    int maxRows,
    int maxRowChars,
    int maxColumns,
    int maxLabels,
    int maxLabelChars,
    int maxProblems) {

  /** For a heap of this size. */
  public static DataLimits forHeap(long heapBytes) {
    return new DataLimits(
        1L << 30,
        heapBytes,
        100_000,
        32,
        4L << 30,
        2_000_000,
        4 << 20,
        MemoryBounds.MAX_COLUMNS,
        10_000,
        200,
        100);
  }

  /** For the heap of this process. */
  public static DataLimits standard() {
    return forHeap(Runtime.getRuntime().maxMemory());
  }

  /** For data that is read while as much is held already. */
  DataLimits besideOthers() {
    return Kinds.with(this, "heap-bytes", heapBytes / 2);
  }

  /** Most rows of a table: its cells may lie on disk, but lists of its rows are held. */
  long maxTableRows() {
    return Math.min(1 << 30, heapBytes / 48);
  }
}
