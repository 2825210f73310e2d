package io.tributary.common.stated;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.SiteSteps;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import org.jspecify.annotations.NullMarked;

/** How many steps a site takes where the defaults of fine-tuning leave that to its data. */
@NullMarked
public final class TunedDefaults {
  /** This range leaves the steps to each site's data. */
  static final SiteSteps BY_DATA = new SiteSteps(1, LocalTraining.MAX_STEPS);

  private TunedDefaults() {}

  /**
   * How a site with so many examples trains, if the job leaves that to it: no more than one pass a
   * round, but enough for the job's minimum of passes.
   */
  public static LocalTraining atSite(JobSpec job, long examples) {
    LocalTraining local = job.local();
    if (!followsData(job) || local.steps() == null) {
      return local;
    }
    SiteSteps range = local.siteSteps();
    long stepsOfPass = (examples - 1) / local.batchSize() + 1;
    long steps = Math.min(local.steps(), stepsOfPass);
    if (spreadsPasses(job)) {
      long inAll =
          job.method() == Method.BALANCED_ROUNDS
              ? BalancedRounds.steps(job, examples)
              : stepsOfPass * range.minPasses();
      steps = Math.max(steps, (inAll - 1) / Math.max(1, job.rounds()) + 1);
    }
    return local.withSteps((int) Math.max(range.least(), Math.min(range.most(), steps)));
  }

  /** Whether the job leaves the number of steps to each site's data. */
  public static boolean followsData(JobSpec job) {
    return job.model().base() != null
        && !job.protectsRecords()
        && (BY_DATA.equals(job.local().siteSteps()) || spreadsPasses(job));
  }

  /** Whether each round continues in a site's examples where the last one stopped. */
  public static boolean spreadsPasses(JobSpec job) {
    return job.local().siteSteps() != null && job.local().siteSteps().minPasses() != null;
  }
}
