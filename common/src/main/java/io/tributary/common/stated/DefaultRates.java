package io.tributary.common.stated;

import static io.tributary.common.stated.FilledKeys.rounded;

import java.math.BigDecimal;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Fits a language model's default learning rates to its base. A step changes a weight by an amount
 * that does not depend on the weight's size, so the same rate disturbs small weights more.
 * Multipliers and norms scale a weight and its change alike, and so do not count. See
 * docs/design/learning-rates.md.
 *
 * @param weightSize as {@link Pretrained#weightSize}; null leaves the rates as they are
 * @param fullSize weights of this size and more take the rates in full
 */
@NullMarked
public record DefaultRates(@Nullable Double weightSize, double fullSize) {
  /** The rates of balanced rounds, in the first and the last of them. */
  public static final double FIRST_BALANCED = 0.0015;

  public static final double LAST_BALANCED = 0.0002;

  public static DefaultRates of(@Nullable Double weightSize) {
    return new DefaultRates(weightSize, 0.1);
  }

  /** The rates under noise are as high as SmolLM2 bears, so they fall right below its size. */
  DefaultRates underNoise() {
    return new DefaultRates(weightSize, 0.18);
  }

  /** Returns the rate for this base, given that for a base with large weights. */
  public double scaled(double rate) {
    return rounded(rate * factor());
  }

  private double factor() {
    return weightSize == null ? 1 : Math.min(1, rounded(weightSize / fullSize));
  }

  void fillFirst(FilledKeys job, double rate, String why) {
    job.fill("local.learning-rate", scaled(rate), explained(rate, why));
  }

  void fillFinal(FilledKeys job, double rate, String why) {
    job.fill("local.final-learning-rate", scaled(rate), explained(rate, why));
  }

  private String explained(double rate, String why) {
    if (weightSize == null) {
      return why;
    }
    return factor() < 1
        ? "%s; %s times %s, because the base's weights are small (size %s, below %s)"
            .formatted(why, plain(factor()), plain(rate), plain(weightSize), fullSize)
        : "%s; in full, because the base's weights are large (size %s)"
            .formatted(why, plain(weightSize));
  }

  private static String plain(double number) {
    return BigDecimal.valueOf(rounded(number)).stripTrailingZeros().toPlainString();
  }
}
