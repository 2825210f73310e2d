package io.tributary.common.older;

import io.tributary.common.base.Submission;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.time.Timeout;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Separates a job from its {@link Timeout} marks. Sites pin a job's digest, so the job that is
 * stored and sent to them has none.
 */
@NullMarked
public final class StatedTimes {
  private StatedTimes() {}

  /** Returns the stated times. The marks count only where the stated keys are not known. */
  public static List<String> of(Submission given) {
    return given
        .stated()
        .filter(stated -> !stated.isCopy())
        .map(
            stated ->
                Stream.of(Timeout.values())
                    .filter(
                        time ->
                            time.isDefault(
                                stated.keys().path("round").path(time.key()).asLong(), true))
                    .map(Timeout::key)
                    .toList())
        .orElseGet(() -> markedKeys(given.job()));
  }

  /** Returns the keys under {@code round} that have a mark. */
  public static List<String> markedKeys(JobSpec job) {
    Map<String, Object> round = Kinds.parameters(job.round());
    return Stream.of(Timeout.values())
        .filter(each -> round.get(each.key()) instanceof Long value && each.millis(value) != value)
        .map(Timeout::key)
        .toList();
  }

  public static JobSpec unmarked(JobSpec job) {
    return changed(job, markedKeys(job), Timeout::millis);
  }

  public static JobSpec marked(JobSpec job, List<String> keys) {
    return changed(job, keys, (timeout, millis) -> millis + 1);
  }

  private static JobSpec changed(
      JobSpec job, List<String> keys, BiFunction<Timeout, Long, Long> change) {
    if (keys.isEmpty()) {
      return job;
    }
    Map<String, Object> round = Kinds.parameters(job.round());
    for (Timeout timeout : Timeout.values()) {
      if (keys.contains(timeout.key()) && round.get(timeout.key()) instanceof Long millis) {
        round.put(timeout.key(), change.apply(timeout, millis));
      }
    }
    return Kinds.with(job, "round", Kinds.create(RoundRules.class, round));
  }
}
