package io.tributary.common.analysis.survival;

import io.tributary.common.analysis.Distributions;
import io.tributary.common.analysis.result.SurvivalCurves.Point;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The estimator of Kaplan and Meier, with the intervals and medians of R's survfit. */
final class ProductLimit {
  private static final double NEAR = 0x1p-26;

  private ProductLimit() {}

  /** A group's point at each of these first times of a table, while somebody is at risk. */
  static List<Point> points(LifeTable table, int group, List<Double> times, double confidence) {
    double width = Distributions.normalWidth(confidence);
    List<Point> points = new ArrayList<>();
    double survival = 1;
    double greenwood = 0;
    for (int i = 0; i < times.size() && table.atRisk(i, group) > 0; i++) {
      long atRisk = table.atRisk(i, group);
      long events = table.events(i, i + 1, group);
      long censored = table.censored(i, i + 1, group);
      survival *= (double) (atRisk - events) / atRisk;
      greenwood += (double) events / atRisk / (atRisk - events);
      double factor = StrictMath.exp(width * Math.sqrt(greenwood));
      points.add(
          survival == 0
              ? new Point(times.get(i), atRisk, events, censored, 0.0, null, null, null)
              : new Point(
                  times.get(i),
                  atRisk,
                  events,
                  censored,
                  survival,
                  survival * Math.sqrt(greenwood),
                  survival / factor,
                  Math.min(1, survival * factor)));
    }
    return points;
  }

  /**
   * The time at which a curve reaches one half, or null. Where it stays at exactly one half, this
   * is the middle of that stretch, or its start if it lasts to the end, as R prints it.
   *
   * @param whole whether the points go to the end of follow-up
   */
  static @Nullable Double median(
      List<Point> points, Function<Point, @Nullable Double> curve, boolean whole) {
    Double reached = null;
    for (Point point : points) {
      Double value = curve.apply(point);
      if (value != null && value < 0.5 + NEAR) {
        reached = reached == null ? point.time() : reached;
        if (value < 0.5 - NEAR) {
          return (reached + point.time()) / 2;
        }
      }
    }
    return whole ? reached : null;
  }

  /** The index of the first point with a survival of exactly one half. */
  static OptionalInt atOneHalf(List<Point> points) {
    return IntStream.range(0, points.size())
        .filter(i -> Math.abs(Objects.requireNonNull(points.get(i).survival()) - 0.5) < NEAR)
        .findFirst();
  }
}
