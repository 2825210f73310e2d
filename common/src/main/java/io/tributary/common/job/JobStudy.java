package io.tributary.common.job;

import io.tributary.common.config.Kinds;

/**
 * Separates a job from its study, and from the jobs that follow it. Only the coordinator acts on
 * these. So sites get the job without them, and they are no part of the job's digest.
 */
public final class JobStudy {
  /** A site cuts off the rest of that text. */
  private static final int SHOWN_CHARACTERS = 100;

  private JobStudy() {}

  /** Returns the job as its sites know it. */
  public static JobSpec without(JobSpec job) {
    JobSpec known = job.study() == null ? job : Kinds.with(job, "study", null);
    known = job.compareAfter() == null ? known : Kinds.with(known, ComparisonJob.AFTER, null);
    return job.validationSites() == null ? known : Kinds.with(known, ValidationJob.KEY, null);
  }

  /**
   * Returns who asks for a job, with its study. Stewards read this text.
   *
   * @param submitter empty if that is not known
   */
  public static String asker(JobSpec job, String submitter) {
    if (job.study() == null) {
      return submitter;
    }
    String study = "study " + job.study();
    String both = submitter + " for " + study;
    if (submitter.isEmpty()) {
      return study;
    }
    return both.length() <= SHOWN_CHARACTERS ? both : study + ": " + submitter;
  }
}
