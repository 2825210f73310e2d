package io.tributary.common.job;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.ConfigReader;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the jobs that any release has stored. Release b11c14c wrote {@code task} in place of {@code
 * objective}, and lacked some keys, so its jobs keep the behaviour that it had without them.
 */
@NullMarked
public final class StoredJobs {
  private static final String TASK = "task";

  /** The least that a job can state: an evaluation counted with any report. */
  private static final double ANY_REPORT = 0.01;

  private StoredJobs() {}

  /** Canonical JSON states every default, so a mean without bounds was stored without any. */
  static JobSpec read(byte[] json, String source) {
    JobSpec job =
        saysTask(json)
            ? readWithTask(json, source)
            : ConfigReader.readJson(json, JobSpec.class, source);
    return new String(json, StandardCharsets.UTF_8).contains("\"max-share\":")
        ? job
        : job.withAggregation(job.aggregation().unbounded());
  }

  /** Returns stored keys under today's names. Up to 0.5.0, a job's file could say {@code task}. */
  public static ObjectNode withTodaysNames(ObjectNode stored) {
    ObjectNode keys = stored.deepCopy();
    JsonNode task = keys.remove(TASK);
    if (task != null) {
      keys.putIfAbsent("objective", task);
    }
    return keys;
  }

  private static JobSpec readWithTask(byte[] json, String source) {
    ObjectNode keys = withTodaysNames(ConfigReader.readJson(json, ObjectNode.class, source));
    JobKeys.fill(keys, "round.evaluation-quorum", ANY_REPORT);
    JobKeys.fill(keys, "round.stall-millis", RoundRules.MAX_WAIT_MILLIS);
    return JobKeys.job(keys, source);
  }

  private static boolean saysTask(byte[] json) {
    // Only `update` follows it, and no text of a user's can hold these bare quotation marks.
    return new String(json, StandardCharsets.UTF_8).contains("},\"task\":\"");
  }
}
