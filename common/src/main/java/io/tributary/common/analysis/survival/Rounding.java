package io.tributary.common.analysis.survival;

import io.tributary.common.analysis.result.ChiSquaredTest;
import io.tributary.common.analysis.result.SurvivalCurves.Curve;
import io.tributary.common.analysis.result.SurvivalCurves.Point;
import io.tributary.common.config.Kinds;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Rounds the figures of thinned curves. With all their digits, only one set of withheld counts
 * would give them, and a reader could search for it.
 */
@NullMarked
final class Rounding {
  private Rounding() {}

  static Publication of(Publication exact) {
    ChiSquaredTest test = exact.logRank();
    return exact.curves().stream().noneMatch(Curve::thinned)
        ? exact
        : new Publication(
            exact.curves().stream().map(curve -> curve.thinned() ? of(curve) : curve).toList(),
            test == null
                ? null
                : new ChiSquaredTest(
                    test.name(), toDigits(test.statistic(), 4), test.df(), toDigits(test.p(), 3)));
  }

  /** From 100 rows on, the last decimal is no finer than the share of one row. */
  private static Curve of(Curve curve) {
    int decimals = Math.max(2, Long.toString(curve.rows()).length() - 1);
    return Kinds.with(
        curve, "points", curve.points().stream().map(at -> of(at, decimals)).toList());
  }

  private static Point of(Point point, int decimals) {
    Double error = point.standardError();
    return new Point(
        point.time(),
        point.atRisk(),
        point.events(),
        point.censored(),
        toDecimals(point.survival(), decimals),
        error == null ? null : toDigits(error, 1),
        toDecimals(point.lower(), decimals),
        toDecimals(point.upper(), decimals));
  }

  private static @Nullable Double toDecimals(@Nullable Double value, int decimals) {
    return value == null
        ? null
        : new BigDecimal(value).setScale(decimals, RoundingMode.HALF_UP).doubleValue();
  }

  private static double toDigits(double value, int digits) {
    return new BigDecimal(value, new MathContext(digits)).doubleValue();
  }
}
