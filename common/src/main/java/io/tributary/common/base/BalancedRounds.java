package io.tributary.common.base;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.Momentum;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.algorithm.UnweightedMean;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The default rounds of a language model, in which a small site's task counts too. Steps follow a
 * site's size, so the mean does not weigh by size again. The mean of unlike updates is short, and
 * the server makes up for that. See docs/design/balanced-rounds.md.
 */
@NullMarked
public final class BalancedRounds {

  static final int ROUNDS = 20;

  /** With fewer, momentum overshoots and has no time to come back. */
  static final int MIN_ROUNDS = 10;

  static final int PASSES = 2;

  /** What a small site takes over all rounds, so that the model learns its task. */
  static final int SMALL_SITE_STEPS = 80;

  static final AggregationRules MEAN =
      new AggregationRules(new UnweightedMean(null, null).unbounded());

  private static final Momentum MOMENTUM = new Momentum(0.6);

  /** Where all sites move alike, rates from 2 · (1 + momentum) on diverge. */
  private static final double MAX_SERVER_RATE = 2;

  private BalancedRounds() {}

  /** Whether a job has this form. */
  public static boolean areIn(JobSpec job) {
    return job.objective() == Objective.LANGUAGE_MODEL
        && TunedDefaults.spreadsPasses(job)
        && job.aggregation().equals(MEAN)
        && job.server().optimizer().equals(MOMENTUM);
  }

  /**
   * Whether the job gives these rounds up if its sites have only prose, which does better in a few
   * long ones.
   */
  public static boolean yieldToProse(StatedJob stated, JobSpec job) {
    return areIn(job) && !stated.states("rounds") && !stated.states("server");
  }

  /**
   * The mean of n unlike updates is about 1/√n as long as each. The quorum stands for n, because an
   * open cohort also counts the sites that decline.
   */
  static ServerRules server(int quorum) {
    double rate = Math.min(MAX_SERVER_RATE, Math.rint(10 * Math.sqrt(quorum / 2.0)) / 10);
    return new ServerRules(MOMENTUM, rate, null, null);
  }

  /** Returns a job with the server's rate for another quorum, if it has the default for its own. */
  public static JobSpec withRateFor(JobSpec job, int quorum) {
    return areIn(job) && job.server().equals(server(job.round().quorum()))
        ? job.withServer(server(quorum))
        : job;
  }

  /**
   * Returns the factor on a site's learning rate. A small site reads its examples many times, which
   * teaches a form but overfits prose. So its steps shrink until they add up to two passes for
   * prose, and otherwise to {@link #SMALL_SITE_STEPS}.
   */
  public static double rateFactor(JobSpec job, long examples, BooleanSupplier prose) {
    if (!areIn(job)) {
      return 1;
    }
    double steps = (double) TunedDefaults.atSite(job, examples).steps() * job.rounds();
    double longer = FittedRounds.isFitted(job) ? 1 : Math.max(1, (double) job.rounds() / ROUNDS);
    double forProse =
        longer * Math.max(PASSES, FittedRounds.passes(job)) * examples / job.local().batchSize();
    if (steps <= forProse) {
      return 1;
    }
    double forForms = FittedRounds.isFitted(job) ? Math.max(forProse, SMALL_SITE_STEPS) : steps;
    return Math.min(1, (prose.getAsBoolean() ? forProse : forForms) / steps);
  }
}
