package io.tributary.training.scoring;

import io.tributary.common.scores.Interval;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A number with its 95 % confidence interval, if the records give one. */
public record Estimate(double value, @Nullable Interval interval) {
  /** Adds it to a JSON object, as KEY and KEYInterval. */
  public void putInto(Map<String, Object> json, String key) {
    json.put(key, value);
    if (interval != null) {
      json.put(key + "Interval", interval);
    }
  }

  /** As a score is shown. */
  public String text() {
    return text("%.");
  }

  private String text(String start) {
    double size = interval == null ? Math.abs(value) : interval.upper() - interval.lower();
    // A narrow interval gets more decimals, so that its ends differ.
    int decimals = size == 0 ? 3 : (int) Math.max(3, Math.min(9, 1 - Math.floor(Math.log10(size))));
    String number = start + decimals + "f";
    return interval == null
        ? String.format(Locale.ROOT, number, value)
        : String.format(
            Locale.ROOT,
            number + " (" + number + " to " + number + ")",
            value,
            interval.lower(),
            interval.upper());
  }

  /** As a difference is shown. */
  public String signed() {
    return text("%+.");
  }
}
