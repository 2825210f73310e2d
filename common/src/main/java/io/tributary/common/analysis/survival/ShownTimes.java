package io.tributary.common.analysis.survival;

import io.tributary.common.model.AnalysisRules.Grid;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The times of a grid at which a reader looks for figures. They do not depend on the data.
 *
 * <p>A job does not state its unit of time, so the length of a year is inferred from the grid. A
 * wrong guess only shows other true figures.
 *
 * @param ticks evenly spaced, for the table of numbers at risk
 * @param preferred where a thinned curve has a point if the rules allow it, the most wanted first
 */
record ShownTimes(List<Double> ticks, List<Double> preferred) {
  private static final int MAX_TICKS = 8;
  private static final int MAX_YEARLY_TICKS = 10;
  private static final int MAX_YEARS = 50;
  private static final int MONTHS = 12;
  private static final List<Integer> QUOTED_YEARS = List.of(5, 1, 3, 10, 2);

  static ShownTimes of(Grid grid) {
    List<Double> points = DoubleStream.of(grid.points()).boxed().toList();
    double end = grid.end();
    // The end tells months from days, since a fine grid of either has the time 12.
    List<Double> years =
        Stream.of(end % MONTHS == 0 ? MONTHS : Double.NaN, 365.25, 365.0, 1.0)
            .filter(year -> points.contains(year) && end <= MAX_YEARS * year)
            .toList();
    List<Double> ticks =
        years.stream()
            .filter(year -> end >= 3 * year)
            .findFirst()
            .map(year -> spaced(grid, points.indexOf(year) + 1, MAX_YEARLY_TICKS))
            .orElseGet(() -> roundSteps(grid));
    return new ShownTimes(
        ticks,
        Stream.concat(
                years.stream().flatMap(year -> QUOTED_YEARS.stream().map(count -> count * year)),
                ticks.stream())
            .filter(points::contains)
            .distinct()
            .toList());
  }

  /** A few times that are a round number of steps apart. */
  static List<Double> roundSteps(Grid grid) {
    return spaced(grid, 1, MAX_TICKS);
  }

  private static List<Double> spaced(Grid grid, int unitSteps, int maxCount) {
    double[] points = grid.points();
    int every =
        IntStream.iterate(unitSteps, power -> 10 * power)
            .flatMap(power -> IntStream.of(power, 2 * power, 5 * power))
            .filter(steps -> points.length / steps <= maxCount)
            .findFirst()
            .orElseThrow();
    return IntStream.rangeClosed(1, points.length / every)
        .mapToObj(i -> points[i * every - 1])
        .toList();
  }
}
