package io.tributary.client.data;

import io.tributary.common.config.Kinds;

/**
 * Every bound on what a site reads, in one place. What is counted is bounded before it is held.
 *
 * @param maxBytes of all texts together, as UTF-8
 * @param heapBytes of which a quarter may hold rows, or the places of texts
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

  /** More than there are human genes. */
  private static final int MAX_COLUMNS = 100_000;

  /** For a heap of this size. */
  public static DataLimits forHeap(long heapBytes) {
    return new DataLimits(
        32L << 30,
        heapBytes,
        2_000_000,
        32,
        64L << 30,
        20_000_000,
        4 << 20,
        MAX_COLUMNS,
        10_000,
        200,
        100);
  }

  /** For the heap of this process. */
  public static DataLimits standard() {
    return forHeap(Runtime.getRuntime().maxMemory());
  }

  /** For data that is read while as much is held already. */
  public DataLimits besideOthers() {
    return Kinds.with(this, "heap-bytes", heapBytes / 2);
  }

  /** Most rows of a table: its cells may lie on disk, but lists of its rows are held. */
  public long maxTableRows() {
    return Math.min(1 << 30, heapBytes / 48);
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link DataLimits} by name. It starts from {@link DataLimits#standard}.
   */
  public static final class Builder {
    private final DataLimits defaults = standard();
    private long maxBytes = defaults.maxBytes();
    private long heapBytes = defaults.heapBytes();
    private int maxFiles = defaults.maxFiles();
    private int maxDepth = defaults.maxDepth();
    private long maxFileBytes = defaults.maxFileBytes();
    private int maxRows = defaults.maxRows();
    private int maxRowChars = defaults.maxRowChars();
    private int maxColumns = defaults.maxColumns();
    private int maxLabels = defaults.maxLabels();
    private int maxLabelChars = defaults.maxLabelChars();
    private int maxProblems = defaults.maxProblems();

    private Builder() {}

    public Builder maxBytes(long maxBytes) {
      this.maxBytes = maxBytes;
      return this;
    }

    public Builder heapBytes(long heapBytes) {
      this.heapBytes = heapBytes;
      return this;
    }

    public Builder maxFiles(int maxFiles) {
      this.maxFiles = maxFiles;
      return this;
    }

    public Builder maxDepth(int maxDepth) {
      this.maxDepth = maxDepth;
      return this;
    }

    public Builder maxFileBytes(long maxFileBytes) {
      this.maxFileBytes = maxFileBytes;
      return this;
    }

    public Builder maxRows(int maxRows) {
      this.maxRows = maxRows;
      return this;
    }

    public Builder maxRowChars(int maxRowChars) {
      this.maxRowChars = maxRowChars;
      return this;
    }

    public Builder maxColumns(int maxColumns) {
      this.maxColumns = maxColumns;
      return this;
    }

    public Builder maxLabels(int maxLabels) {
      this.maxLabels = maxLabels;
      return this;
    }

    public Builder maxLabelChars(int maxLabelChars) {
      this.maxLabelChars = maxLabelChars;
      return this;
    }

    public Builder maxProblems(int maxProblems) {
      this.maxProblems = maxProblems;
      return this;
    }

    /** Makes the record. */
    public DataLimits build() {
      return new DataLimits(
          maxBytes,
          heapBytes,
          maxFiles,
          maxDepth,
          maxFileBytes,
          maxRows,
          maxRowChars,
          maxColumns,
          maxLabels,
          maxLabelChars,
          maxProblems);
    }
  }
}
