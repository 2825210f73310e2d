package io.tributary.common.algorithm.internal;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.algorithm.UpdateRules;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a stated {@code update.max-weight} that equals the default.
 *
 * <p>Under secure aggregation, the sites of every release take that very number for "not stated",
 * and lower it to 65,536. So we store one less, which needs no more bits of the masked sum.
 */
@NullMarked
public final class StatedWeight {
  private static final long DEFAULT = UpdateRules.DEFAULT.maxWeight();

  /** What is stored for the default's value. */
  public static final long STORED = DEFAULT - 1;

  private static final String KEY = "max-weight";

  private StatedWeight() {}

  /** Marks the weight among the keys that a user has written. Returns whether it has changed. */
  public static boolean mark(JsonNode job) {
    boolean marks =
        job.at("/privacy/masked").asBoolean() && job.path("update").path(KEY).asDouble() == DEFAULT;
    if (marks) {
      job.withObjectProperty("update").put(KEY, STORED);
    }
    return marks;
  }
}
