package io.tributary.coordinator.internal.views;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.internal.Measure;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Withholds a recorded loss that would read as a perfect model. Statistics and analyses record a 0
 * in place of a loss, and a site reports 0 if noise takes its loss below that.
 */
@NullMarked
public final class ShownLoss {
  private ShownLoss() {}

  /** Whether differential privacy adds noise to the job's loss, and withholds its exact scores. */
  public static boolean isNoisy(JobSpec job) {
    return Measure.isNoisy(job);
  }

  public static @Nullable Double of(JobSpec job, @Nullable Double loss) {
    boolean hasNone = job.asksStatistics() || job.analysis() != null;
    return loss == null || hasNone || (isNoisy(job) && loss == 0) ? null : loss;
  }
}
