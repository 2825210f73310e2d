package io.tributary.common.time;

import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The times under a job's {@code round} that are firm if the job states them, and that give way to
 * a slow or absent site if it does not.
 */
@NullMarked
public enum Timeout {
  DEADLINE("deadline-millis", 600_000L, 4 * 3_600_000L),
  EVALUATION_DEADLINE("evaluation-deadline-millis", 120_000L, 4 * 3_600_000L),
  START_WAIT("start-wait-millis", 600_000L, 600_000L),
  STALL("stall-millis", null, 600_000L);

  private final String key;
  private final @Nullable Long usualMillis;

  /** A first task includes the base model's transfer, and a large model's step may take minutes. */
  private final long fineTuningMillis;

  Timeout(String key, @Nullable Long usualMillis, long fineTuningMillis) {
    this.key = key;
    this.usualMillis = usualMillis;
    this.fineTuningMillis = fineTuningMillis;
  }

  public String key() {
    return key;
  }

  /** Returns a stored value, or the default of a job without a base model. */
  public @Nullable Long orDefault(@Nullable Long stored) {
    return stored == null ? usualMillis : stored;
  }

  public long fineTuningMillis() {
    return fineTuningMillis;
  }

  /** Whether a job with this stored value has left the time open. */
  public boolean isDefault(@Nullable Long stored, boolean fineTunes) {
    return Objects.equals(stored, usualMillis)
        || (fineTunes && Objects.equals(stored, fineTuningMillis));
  }
}
