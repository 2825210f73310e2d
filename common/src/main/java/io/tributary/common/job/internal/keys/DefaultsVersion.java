package io.tributary.common.job.internal.keys;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import java.util.List;
import java.util.Optional;

/** The values of a job's key {@code defaults}: the releases, oldest first. The last is this one. */
public enum DefaultsVersion {
  V0_2_0,
  V0_3_0,
  V0_4_0,
  V0_5_0;

  public static final String KEY = "defaults";

  /**
   * Returns the version that a job's keys state.
   *
   * @throws IllegalArgumentException if this release does not know it
   */
  public static Optional<DefaultsVersion> in(JsonNode keys) {
    if (!keys.hasNonNull(KEY)) {
      return Optional.empty();
    }
    JsonNode stated = keys.get(KEY);
    for (DefaultsVersion version : values()) {
      if (version.toString().equals(stated.asText())) {
        return Optional.of(version);
      }
    }
    throw new IllegalArgumentException(
        "defaults is %s but must be one of %s: name one of these releases, or upgrade Tributary for a later one"
            .formatted(OneLine.of(stated.toString()), List.of(values())));
  }

  /** Whether a job's keys pin the defaults of an earlier release than this one. */
  public boolean isAfterThatOf(JsonNode keys) {
    return in(keys).filter(pinned -> pinned.compareTo(this) < 0).isPresent();
  }

  @Override
  public String toString() {
    return name().substring(1).replace('_', '.');
  }
}
