package io.tributary.training.table;

/**
 * Rows as a model of tables reads them: a scaled number or the index of a category for each
 * feature, and then the label in the same way.
 */
public record ScaledRows(int count, Source source) {
  /** Where rows come from. */
  @FunctionalInterface
  public interface Source {
    /** Writes one row into an array. */
    void read(int row, float[] into);

    /** Writes several rows, each into its array. */
    default void read(int[] rows, float[][] into) {
      for (int r = 0; r < rows.length; r++) {
        read(rows[r], into[r]);
      }
    }
  }

  /** These rows, and then others. */
  public ScaledRows plus(ScaledRows other) {
    return new ScaledRows(
        count + other.count,
        (row, into) -> {
          if (row < count) {
            source.read(row, into);
          } else {
            other.source.read(row - count, into);
          }
        });
  }
}
