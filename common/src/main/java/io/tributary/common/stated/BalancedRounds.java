package io.tributary.common.stated;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.Momentum;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.algorithm.UnweightedMean;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.Objective;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The default schedule of a language model, in which a small site's task counts too. Steps follow a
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

  /** With more, a continued model forgets what only an absent site has taught it. */
  static final double KEPT_CHANGE = 0.5;

  static final AggregationRules MEAN =
      new AggregationRules(new UnweightedMean(null, null).unbounded());

  static final Momentum MOMENTUM = new Momentum(0.6);

  /** Where all sites move alike, rates from 2 · (1 + momentum) on diverge. */
  private static final double MAX_SERVER_RATE = 2;

  /** A site with a handful of examples stops here, short of the schedule's minimum of steps. */
  private static final int MAX_SMALL_SITE_PASSES = 20;

  private static final int MAX_MIN_STEPS = 1_000_000;

  private BalancedRounds() {}

  /**
   * Whether a stored job ran such rounds, which release 0.4.0 did without the key. Its best round
   * follows from that, and must not change.
   */
  public static boolean wereIn(JobSpec job) {
    return job.method() == Method.BALANCED_ROUNDS
        || (job.objective() == Objective.LANGUAGE_MODEL
            && TunedDefaults.spreadsPasses(job)
            && job.aggregation().equals(MEAN)
            && job.server().optimizer().equals(MOMENTUM));
  }

  /** Returns the steps of a site over all rounds of a job that has the schedule. */
  static long steps(JobSpec job, long examples) {
    long ofPass = (Math.max(1, examples) - 1) / job.local().batchSize() + 1;
    return Math.max(
        job.local().siteSteps().minPasses() * ofPass,
        Math.min(job.schedule().minSteps(), MAX_SMALL_SITE_PASSES * ofPass));
  }

  /**
   * Returns a job with the schedule in which a small site takes a third of the largest one's steps.
   * With fewer, the large site's updates undo what it learns. The job's work at most doubles.
   *
   * @param sizes of the sites, each rounded up to a power of two
   */
  public static JobSpec besideLargest(JobSpec job, List<Long> sizes) {
    long largest = sizes.stream().mapToLong(size -> steps(job, size)).max().orElse(0);
    // A small gain is not worth another job, which a site may have to approve again.
    for (long min = Math.min(MAX_MIN_STEPS, largest / 3);
        min >= 2L * job.schedule().minSteps();
        min /= 2) {
      JobSpec raised = withMinSteps(job, (int) min);
      if (work(raised, sizes) <= 2 * work(job, sizes)) {
        return raised;
      }
    }
    return job;
  }

  private static double work(JobSpec job, List<Long> sizes) {
    return sizes.stream().mapToDouble(size -> (double) steps(job, size)).sum();
  }

  static JobSpec withMinSteps(JobSpec job, int steps) {
    return Kinds.with(job, "schedule", Kinds.with(job.schedule(), "min-steps", steps));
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
    return job.method() == Method.BALANCED_ROUNDS
            && job.server().equals(server(job.round().quorum()))
        ? job.withServer(server(quorum))
        : job;
  }

  /**
   * Returns the factor on a site's learning rate under the schedule. Where rounds are so many that
   * a small site's one step in each is more than its share, it makes them shorter.
   */
  public static double rateFactor(JobSpec job, long examples) {
    return job.local().steps() > 1 ? 1 : Math.min(1, (double) steps(job, examples) / job.rounds());
  }
}
