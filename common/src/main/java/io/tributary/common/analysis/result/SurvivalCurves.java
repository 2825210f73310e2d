package io.tributary.common.analysis.result;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Kaplan–Meier curves on a time grid.
 *
 * @param times the grid after small cells were merged
 * @param logRank on the grid; null without two groups to compare, as the next
 * @param stratifiedLogRank by site, at exact times up to the grid's end
 */
public record SurvivalCurves(
    String formula,
    RowCounts rows,
    int leastCell,
    List<Double> times,
    List<Curve> curves,
    @Nullable ChiSquaredTest logRank,
    @Nullable ChiSquaredTest stratifiedLogRank,
    List<String> warnings)
    implements Findings {
  /**
   * The curve of one group, which is {@code all} if the job has none.
   *
   * @param expected events under the log-rank test's hypothesis
   * @param median null if it is not reached, as the ends of its interval
   * @param points one for each time at which somebody is at risk
   */
  public record Curve(
      String group,
      long rows,
      long events,
      double expected,
      @Nullable Double median,
      @Nullable Double medianLower,
      @Nullable Double medianUpper,
      List<Point> points) {}

  /**
   * The end of one interval.
   *
   * @param atRisk when the interval began
   * @param standardError Greenwood's; null where survival is 0, as the interval on the log scale
   */
  public record Point(
      double time,
      long atRisk,
      long events,
      long censored,
      double survival,
      @Nullable Double standardError,
      @Nullable Double lower,
      @Nullable Double upper) {}
}
