package io.tributary.common.analysis;

import io.tributary.common.model.AnalysisRules;
import java.util.Comparator;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * A site's rows from the longest follow-up to the shortest, so that each risk set grows out of the
 * last.
 */
public final class FollowUp {
  /** As in R's package survival, times that differ by rounding alone are tied. */
  private static final double TIED = 0x1p-26;

  private final SiteRows rows;
  private final int[] ends;

  /** Sorts complete cases by this column. */
  public FollowUp(SiteRows complete, String time) {
    double[] given = complete.column(time);
    rows =
        complete.select(
            IntStream.range(0, given.length)
                .boxed()
                .sorted(Comparator.comparingDouble(row -> -given[row]))
                .mapToInt(row -> row)
                .toArray());
    double[] sorted = rows.column(time);
    double near = TIED * Moments.meanOf(sorted);
    ends =
        IntStream.rangeClosed(1, sorted.length)
            .filter(end -> end == sorted.length || sorted[end - 1] - sorted[end] > near)
            .toArray();
  }

  /** Whether a time lies after a point of a grid by more than rounding. */
  public static boolean isAfter(double time, double point, AnalysisRules.Grid grid) {
    return time - point > TIED * Math.max(point, grid.step());
  }

  /** The rule that no time is negative. */
  public static Verdict verdict(SiteRows complete, String time) {
    double rounding = TIED * Moments.meanOf(complete.column(time));
    return Verdict.of(
        time + " is never negative",
        DoubleStream.of(complete.column(time)).allMatch(value -> value >= -rounding),
        "mend these rows, or list the code of a missing value in the site's file");
  }

  /** The sorted rows. */
  public SiteRows rows() {
    return rows;
  }

  /** For each time, the number of rows at risk then; never to be changed. */
  public int[] ends() {
    return ends;
  }
}
