package io.tributary.common.stated;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.SiteSteps;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.model.TuningRules;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Cuts the passes of a job that leaves its rounds open into rounds of bounded length. Every site
 * spreads the same passes over all rounds, so a small site does not read its examples again in
 * each.
 */
@NullMarked
public final class FittedRounds {
  /** The most steps that the largest site should take between two averages. */
  public static final int STEPS = 1_024;

  /** A smaller site need not tell its size. */
  private static final int MIN_EXAMPLES = 8_192;

  /** Bounds what a lying site can ask for. */
  private static final int MAX_ROUNDS = 65_536;

  private FittedRounds() {}

  /** Returns what a site tells of its size: 0, or the next power of two. */
  public static long rounded(long examples) {
    return examples <= MIN_EXAMPLES ? 0 : Long.highestOneBit(examples - 1) * 2;
  }

  /**
   * Whether the job still has the default rounds, and states nothing that counts rounds or steps.
   */
  public static boolean applies(StatedJob stated, JobSpec job) {
    return stated.states("model.from")
        && Stream.of(
                "rounds",
                "local.steps",
                "local.epochs",
                "local.site-steps",
                "stop-after",
                "evaluate.every")
            .noneMatch(stated::states)
        && TunedDefaults.followsData(job)
        && job.model().tuning().kind() != TuningRules.Kind.HEAD_ONLY
        && (job.local().epochs() != null || TunedDefaults.spreadsPasses(job))
        && !isFitted(job);
  }

  /** Whether it has many short rounds, as {@link #withRounds} gives them. */
  public static boolean isFitted(JobSpec job) {
    if (job.method() == Method.BALANCED_ROUNDS) {
      return job.rounds() > BalancedRounds.ROUNDS && !job.evaluates(1);
    }
    return TunedDefaults.spreadsPasses(job) && job.local().steps() == 1;
  }

  /** Returns how often a site reads its examples; 0 if that depends on their number. */
  public static int passes(JobSpec job) {
    return TunedDefaults.spreadsPasses(job)
        ? job.local().siteSteps().minPasses()
        : (int)
            Math.min(
                Integer.MAX_VALUE,
                (long) job.rounds() * Objects.requireNonNullElse(job.local().epochs(), 0));
  }

  /** Returns the job for a largest site of this {@link #rounded} size. */
  public static JobSpec of(StatedJob stated, JobSpec job, long examples) {
    return withRounds(
        stated,
        job,
        (int)
            Math.min(
                MAX_ROUNDS,
                Math.ceil(
                    (double) fittedPasses(stated, job)
                        * examples
                        / job.local().batchSize()
                        / STEPS)));
  }

  /** A second pass over so many texts would cost a language model hours or days. */
  private static int fittedPasses(StatedJob stated, JobSpec job) {
    return job.method() == Method.BALANCED_ROUNDS && !stated.states("schedule.passes")
        ? 1
        : passes(job);
  }

  /**
   * Returns it with more rounds. It evaluates about as often as before, since that too takes a
   * pass.
   */
  static JobSpec withRounds(StatedJob stated, JobSpec job, int rounds) {
    if (rounds <= job.rounds()) {
      return job;
    }
    int passes = fittedPasses(stated, job);
    int steps =
        job.method() == Method.BALANCED_ROUNDS
            ? Math.max(1, BalancedRounds.SMALL_SITE_STEPS / rounds)
            : 1;
    ObjectNode keys =
        JobKeys.of(
            job.withLocal(
                job.local()
                    .withSteps(steps)
                    .withSiteSteps(new SiteSteps(1, LocalTraining.MAX_STEPS, passes))));
    keys.put("rounds", rounds)
        .withObjectProperty("evaluate")
        .put("every", (rounds - 1) / job.rounds() + 1);
    return JobKeys.job(keys, "job " + job.name());
  }
}
