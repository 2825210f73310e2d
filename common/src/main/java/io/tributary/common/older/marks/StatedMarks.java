package io.tributary.common.older.marks;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.time.Timeout;
import java.util.function.Predicate;

/**
 * Marks stated values for whoever gets a job without its stated keys: a site, an older coordinator,
 * or a Java program that passes on only the job. A time gets one more millisecond.
 */
public final class StatedMarks {
  /**
   * Under secure aggregation, the sites of every release take the default {@code update.max-weight}
   * for "not stated", and lower it to 65,536. One less needs no more bits of the masked sum.
   */
  public static final long WEIGHT = UpdateRules.DEFAULT.maxWeight() - 1;

  private StatedMarks() {}

  /** Marks a job's keys in place, and returns whether any has changed. */
  public static boolean mark(JsonNode job, Predicate<String> isStated) {
    boolean changed =
        isStated.test("update.max-weight")
            && job.at("/privacy/masked").asBoolean()
            && job.at("/update/max-weight").asDouble() == (double) (WEIGHT + 1);
    if (changed) {
      job.withObjectProperty("update").put("max-weight", WEIGHT);
    }
    for (Timeout timeout : Timeout.values()) {
      JsonNode value = job.path("round").path(timeout.key());
      if (value.isIntegralNumber()
          && value.canConvertToLong()
          && timeout.isDefault(value.asLong(), true)
          && isStated.test("round." + timeout.key())) {
        job.withObjectProperty("round").put(timeout.key(), timeout.marked(value.asLong()));
        changed = true;
      }
    }
    return changed;
  }
}
