package io.tributary.common.measures;

import io.tributary.common.job.Scores;
import io.tributary.common.scores.Interval;
import io.tributary.common.scores.RightAnswers;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The value of a {@link Measure}.
 *
 * @param interval at 95 %
 * @param counts if it is a share of counted answers
 */
@NullMarked
public record Measured(double value, @Nullable Interval interval, @Nullable RightAnswers counts) {
  public static @Nullable Measured of(@Nullable Double value, @Nullable Interval interval) {
    return value == null ? null : new Measured(value, interval, null);
  }

  public static @Nullable Measured of(@Nullable RightAnswers counts) {
    return counts == null ? null : new Measured(counts.share(), null, counts);
  }

  /** Returns it with three decimals. */
  public String brief() {
    return Scores.shown(value, null);
  }

  /** Returns it with its interval or its counts. */
  @Override
  public String toString() {
    return counts == null
        ? Scores.shown(value, interval)
        : "%s (%s of %s)".formatted(brief(), counts.right(), counts.total());
  }
}
