package io.tributary.common.analysis.result;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The description of the patients. Every number is true; null is one that is withheld, or that too
 * few values leave undefined.
 *
 * @param sites empty unless the job describes each site
 * @param groups one for each value of the job's group
 * @param standardisedDifferences between the groups, by column; those that are withheld or
 *     undefined are absent
 */
public record TableOne(
    RowCounts rows,
    int leastCell,
    Part all,
    List<Part> sites,
    List<Part> groups,
    Map<String, Double> standardisedDifferences,
    List<String> warnings)
    implements Findings {
  /** One site, one group, or all together. */
  public record Part(String name, long rows, List<Summary> columns) {}

  /**
   * One column.
   *
   * @param count rows with a value
   * @param levels of a category; empty for a number
   */
  public record Summary(
      String name,
      long count,
      long missing,
      @Nullable Double mean,
      @Nullable Double standardDeviation,
      @Nullable Quantile lowerQuartile,
      @Nullable Quantile median,
      @Nullable Quantile upperQuartile,
      List<Level> levels) {
    /** Whether its mean, or the count of a level, is withheld. */
    public boolean withholds() {
      return levels.isEmpty()
          ? count > 0 && mean == null
          : levels.stream().anyMatch(level -> level.count() == null);
    }
  }

  /** A quantile of R's type 7 lies between these two. They are equal where it is known exactly. */
  public record Quantile(double least, double most) {}

  /** One value of a category. */
  public record Level(String value, @Nullable Long count) {}
}
