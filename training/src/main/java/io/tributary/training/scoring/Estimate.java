package io.tributary.training.scoring;

import io.tributary.common.scores.Interval;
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
    return Interval.text(start, value, interval);
  }

  /** As a difference is shown. */
  public String signed() {
    return text("%+.");
  }
}
