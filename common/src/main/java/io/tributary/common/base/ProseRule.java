package io.tributary.common.base;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The balanced rounds of release 0.4.0, for its begun jobs, its sites and {@code defaults: 0.4.0}.
 * No key names them, and they treat a site with free text differently from one with structured
 * answers.
 */
@NullMarked
public final class ProseRule {
  private ProseRule() {}

  /** That release recognizes these rounds by their numbers. */
  public static boolean appliesTo(JobSpec job) {
    return job.schedule() == null
        && job.objective() == Objective.LANGUAGE_MODEL
        && TunedDefaults.spreadsPasses(job)
        && job.aggregation().equals(BalancedRounds.MEAN)
        && job.server().optimizer().equals(BalancedRounds.MOMENTUM);
  }

  /** Whether the job takes a few long rounds instead if all its sites have free text. */
  static boolean mayChangeRounds(StatedJob stated, JobSpec job) {
    return appliesTo(job) && !stated.states("rounds") && !stated.states("server");
  }

  /**
   * Returns the factor on a site's learning rate. A small site's steps shrink until they add up to
   * two passes for free text, and otherwise to {@link BalancedRounds#SMALL_SITE_STEPS}.
   */
  public static double rateFactor(JobSpec job, long examples, BooleanSupplier prose) {
    if (!appliesTo(job)) {
      return 1;
    }
    double steps = (double) TunedDefaults.atSite(job, examples).steps() * job.rounds();
    double longer =
        FittedRounds.isFitted(job) ? 1 : Math.max(1, (double) job.rounds() / BalancedRounds.ROUNDS);
    double forProse =
        longer
            * Math.max(BalancedRounds.PASSES, FittedRounds.passes(job))
            * examples
            / job.local().batchSize();
    if (steps <= forProse) {
      return 1;
    }
    double forForms =
        FittedRounds.isFitted(job) ? Math.max(forProse, BalancedRounds.SMALL_SITE_STEPS) : steps;
    return Math.min(1, (prose.getAsBoolean() ? forProse : forForms) / steps);
  }
}
