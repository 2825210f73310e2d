package io.tributary.common.analysis.survival;

import io.tributary.common.analysis.Distributions;
import io.tributary.common.analysis.result.SurvivalCurves;
import io.tributary.common.analysis.result.SurvivalCurves.Point;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** The estimator of Kaplan and Meier, with the intervals and medians of R's survfit. */
final class ProductLimit {
  private static final double NEAR = 0x1p-26;

  private ProductLimit() {}

  static List<Point> points(LifeTable table, int group, List<Double> times, double confidence) {
    double width = Distributions.normalWidth(confidence);
    List<Point> points = new ArrayList<>();
    double survival = 1;
    double greenwood = 0;
    for (int i = 0; i < times.size() && table.atRisk(i)[group] > 0; i++) {
      long atRisk = table.atRisk(i)[group];
      long events = table.events(i)[group];
      long censored = atRisk - events - table.atRisk(i + 1)[group];
      survival *= (double) (atRisk - events) / atRisk;
      greenwood += (double) events / atRisk / (atRisk - events);
      double factor = StrictMath.exp(width * Math.sqrt(greenwood));
      points.add(
          survival == 0
              ? new Point(times.get(i), atRisk, events, censored, 0, null, null, null)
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

  static SurvivalCurves.Curve curve(String group, List<Point> points, double excess) {
    long events = points.stream().mapToLong(Point::events).sum();
    List<Point> banded = points.stream().filter(point -> point.survival() > 0).toList();
    return new SurvivalCurves.Curve(
        group,
        points.get(0).atRisk(),
        events,
        events - excess,
        median(points, Point::survival),
        median(banded, point -> Objects.requireNonNull(point.lower())),
        median(banded, point -> Objects.requireNonNull(point.upper())),
        points);
  }

  /** Where a curve stays at exactly one half, the middle of that stretch. */
  private static @Nullable Double median(List<Point> points, ToDoubleFunction<Point> curve) {
    return points.stream()
        .filter(point -> curve.applyAsDouble(point) < 0.5 + NEAR)
        .findFirst()
        .map(
            reached ->
                (reached.time()
                        + points.stream()
                            .filter(point -> curve.applyAsDouble(point) < 0.5 - NEAR)
                            .findFirst()
                            .orElse(points.get(points.size() - 1))
                            .time())
                    / 2)
        .orElse(null);
  }
}
