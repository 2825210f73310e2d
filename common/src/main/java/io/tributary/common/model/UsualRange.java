package io.tributary.common.model;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Where a column's numbers lay when a model was trained. The lowest and highest value never leave a
 * site, so it follows from what the model does know.
 *
 * @param basis says how it was found; empty for a range that the job has stated
 */
@NullMarked
public record UsualRange(double low, double high, String basis) {
  private static final MathContext DIGITS = new MathContext(3);

  public static Optional<UsualRange> of(Feature feature) {
    if (feature.range() != null) {
      return Optional.of(new UsualRange(feature.range().getFirst(), feature.range().getLast(), ""));
    } else if (feature.knots() != null) {
      return Optional.of(ofKnots(feature.knots()));
    }
    return Optional.ofNullable(feature.mean()).map(mean -> around(mean, feature.deviation()));
  }

  public static UsualRange ofKnots(List<Double> knots) {
    return new UsualRange(knots.getFirst(), knots.getLast(), "the outer knots");
  }

  public static UsualRange around(double mean, double deviation) {
    return new UsualRange(mean - 2 * deviation, mean + 2 * deviation, "the mean ± 2 SD");
  }

  /** Whether a number lies beyond it by half its width, which around a mean is four deviations. */
  public boolean isFarFrom(double value) {
    double margin = (high - low) / 2;
    return value < low - margin || value > high + margin;
  }

  @Override
  public String toString() {
    return shown(low) + " to " + shown(high) + (basis.isEmpty() ? "" : " (" + basis + ")");
  }

  /** A year must keep its last digit, so whole numbers are not rounded further. */
  private String shown(double value) {
    BigDecimal exact = BigDecimal.valueOf(value);
    BigDecimal rounded =
        Math.abs(value) >= 100 ? BigDecimal.valueOf(Math.rint(value)) : exact.round(DIGITS);
    return (basis.isEmpty() ? exact : rounded).stripTrailingZeros().toPlainString();
  }
}
