package io.tributary.client.config;

import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.SiteSteps;
import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.stated.TunedDefaults;

/** Applies a site's {@link SiteTraining} to a job and to the machine. */
public final class TrainingChoices {

  private TrainingChoices() {}

  /** The stated number of threads, or as many as there are cores: of its container, if in one. */
  public static int threadsOrAllCores(SiteTraining training) {
    return training.threads() == null
        ? Math.min(
            ComputeChoices.MAX_THREADS,
            ThreadsVariable.read().orElse(Runtime.getRuntime().availableProcessors()))
        : training.threads();
  }

  /**
   * The job as this site trains it.
   *
   * @throws TaskRefusedException if the job does not leave the choice to the site, or not this one
   */
  public static JobSpec chosen(SiteTraining training, JobSpec job) {
    if (training.steps() == null) {
      return job;
    }
    SiteSteps range = job.local().siteSteps();
    if (range == null) {
      throw new TaskRefusedException(
          ("this site's training.steps is %s but the job has no local.site-steps: the site must"
                  + " remove training.steps, or the job must set the range within which sites may"
                  + " choose")
              .formatted(training.steps()),
          Outlook.UNSUITED.cause(null));
    }
    if (training.steps() < range.least() || training.steps() > range.most()) {
      throw new TaskRefusedException(
          ("this site's training.steps is %s but the job's local.site-steps are %s to %s: the site"
                  + " must choose a number within them, or the job must widen them")
              .formatted(training.steps(), range.least(), range.most()),
          Outlook.UNSUITED.cause(null));
    }
    LocalTraining own = job.local().withSteps(training.steps());
    // A site's own number holds even for few examples.
    if (job.method() == Method.BALANCED_ROUNDS) {
      return job.withLocal(
          own.withSiteSteps(new SiteSteps(training.steps(), training.steps(), range.minPasses())));
    }
    return job.withLocal(TunedDefaults.followsData(job) ? own.withSiteSteps(null) : own);
  }

  /** Who says how many steps a task has, for people. */
  public static String stepsOrigin(SiteTraining training, JobSpec job) {
    SiteSteps range = job.local().siteSteps();
    if (range == null) {
      return "the job";
    }
    if (training.steps() == null && TunedDefaults.followsData(job)) {
      return "the job, by the number of this site's examples";
    }
    String who =
        training.steps() == null
            ? "the job; training.steps of this site could say %s to %s"
            : "training.steps of this site, within %s to %s";
    return who.formatted(range.least(), range.most());
  }
}
