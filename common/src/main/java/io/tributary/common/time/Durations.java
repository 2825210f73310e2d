package io.tributary.common.time;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Writes a length of time for people: 0.25 s, 30 s, 8 min 5 s, 10 min, 4 h 30 min. */
@NullMarked
public final class Durations {
  private static final long MINUTES_FROM_SECONDS = 100;
  private static final long HOURS_FROM_SECONDS = 6_000;

  private Durations() {}

  public static String of(Duration duration) {
    return ofMillis(duration.toMillis());
  }

  public static String ofSeconds(long seconds) {
    return ofMillis(TimeUnit.SECONDS.toMillis(seconds));
  }

  public static String ofSeconds(double seconds) {
    return ofMillis(Math.round(seconds * 1_000));
  }

  /** Exact below a second. Longer times are rounded to the smallest unit that is shown. */
  public static String ofMillis(long millis) {
    BigDecimal exact = BigDecimal.valueOf(millis, 3);
    long seconds = exact.setScale(0, RoundingMode.HALF_UP).longValue();
    if (seconds < MINUTES_FROM_SECONDS) {
      int decimals = millis < 1_000 ? 3 : millis < 10_000 ? 1 : 0;
      return exact.setScale(decimals, RoundingMode.HALF_UP).stripTrailingZeros().toPlainString()
          + " s";
    }
    return seconds < HOURS_FROM_SECONDS
        ? inUnits(seconds, " min", " s")
        : inUnits((seconds + 30) / 60, " h", " min");
  }

  /** For an estimate, whose seconds mean nothing beside its minutes. */
  public static String roughly(long seconds) {
    return ofSeconds(seconds < MINUTES_FROM_SECONDS ? seconds : (seconds + 30) / 60 * 60);
  }

  private static String inUnits(long sixtieths, String large, String small) {
    return sixtieths / 60 + large + (sixtieths % 60 == 0 ? "" : " " + sixtieths % 60 + small);
  }
}
