package io.tributary.common.analysis.result;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Kaplan–Meier curves on a time grid. Every number is computed on the whole grid; the disclosure
 * rules only decide which are shown.
 *
 * @param times those at which some curve has a point
 * @param logRank on the grid; null if it is withheld, or without two groups to compare
 * @param stratifiedLogRank by site, at exact times up to the grid's end; null likewise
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
   * @param events null if withheld
   * @param expected events under the log-rank test's hypothesis; null if withheld
   * @param median null if it is not reached or withheld, as are the ends of its interval
   * @param medianWithheld whether such a null means withheld
   * @param thinned whether times between the points are left out, so that the curve may fall there.
   *     Its estimates are then rounded
   * @param numbersAtRisk at a few round times, which are the same for all curves
   */
  public record Curve(
      String group,
      long rows,
      @Nullable Long events,
      @Nullable Double expected,
      @Nullable Double median,
      @Nullable Double medianLower,
      @Nullable Double medianUpper,
      boolean medianWithheld,
      boolean thinned,
      List<Point> points,
      List<AtRisk> numbersAtRisk) {}

  /**
   * A curve at one time. The estimates are those of R's {@code summary(fit, times)}.
   *
   * @param atRisk the rows that are followed beyond this time, or at 0 all rows; null if withheld
   * @param events since the point before
   * @param censored since the point before; null if withheld
   * @param survival null only where format 1 has merged intervals
   * @param standardError Greenwood's; null where survival is 0, as is the interval on the log scale
   */
  public record Point(
      double time,
      @Nullable Long atRisk,
      long events,
      @Nullable Long censored,
      @Nullable Double survival,
      @Nullable Double standardError,
      @Nullable Double lower,
      @Nullable Double upper) {}

  /** The rows that are followed beyond a time, or at 0 all rows; the count is null if withheld. */
  public record AtRisk(double time, @Nullable Long count) {}
}
