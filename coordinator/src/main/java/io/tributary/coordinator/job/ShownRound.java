package io.tributary.coordinator.job;

import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Trait;
import org.jspecify.annotations.NullMarked;

/** How people are told the round of a record. */
@NullMarked
public final class ShownRound {
  private ShownRound() {}

  /** A head that is solved before round 1 is round 0, so its first weights are the start. */
  public static String of(JobSpec job, int round, String outcome) {
    return outcome.equals("initial") && Trait.EXTRA_STEPS.holdsFor(job)
        ? "start"
        : Integer.toString(round);
  }
}
