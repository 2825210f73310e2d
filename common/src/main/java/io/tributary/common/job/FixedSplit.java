package io.tributary.common.job;

import io.tributary.common.config.Kinds;
import org.jspecify.annotations.NullMarked;

/**
 * {@code privacy.fixed-split}. Exact totals over two draws of the validation sets can differ by a
 * few persons of a rare class, so such jobs all take the same draw.
 */
@NullMarked
public final class FixedSplit {
  private FixedSplit() {}

  public static boolean holdsFor(JobSpec job) {
    return job.privacy() != null && job.privacy().fixedSplit() != null;
  }

  /** Whether a plan gives it to this job, at sites that require masks. */
  public static boolean suits(JobSpec job) {
    return job.masksUpdates() && !job.protectsRecords() && job.method().solvesHead();
  }

  /** Returns a masked job with or without it. */
  public static JobSpec set(JobSpec masked, boolean fixed) {
    return Kinds.with(masked, "privacy", Kinds.with(masked.privacy(), "fixed-split", fixed));
  }

  /** Returns the seed of the validation sets of any job without noise. */
  public static long seed(JobSpec job) {
    return holdsFor(job) ? 0 : job.seed();
  }
}
