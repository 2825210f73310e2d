package io.tributary.coordinator.planning;

import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.stated.Submission;
import java.util.function.Function;

/**
 * Finds the cohort and the quorum of a job that states no cohort.
 *
 * <p>The cohort has room for every site, so that any which accepts later takes part. The quorum is
 * a majority of the sites that can take the job now, and at least two. Sites hold the job to its
 * quorum, and stewards approve its exact text, so both are fixed before the job is announced.
 */
record OpenCohort(Submission submission, int connected, int away) {
  /** With fewer sites than this, the absent ones count too. */
  static final int MIN_PRESENT = 2;

  /** Returns the job for the case that every connected site accepts it. */
  JobSpec draft(JobSpec job) {
    return submission.takesAllSites() ? fitted(job, connected) : job;
  }

  /** Returns the job as it is to run. */
  JobSpec settle(JobSpec submitted, Function<JobSpec, Answers> ask) {
    JobSpec draft = draft(submitted);
    if (!submission.takesAllSites() || !submission.openKeys().contains(Submission.QUORUM)) {
      return draft;
    }
    Answers answers = ask.apply(draft);
    int willing = answers.willing();

    JobSpec lower = fitted(draft, willing);
    if (willing + away == 0 || lower.round().quorum() >= draft.round().quorum()) {
      return draft;
    }
    // A site's policy may demand the higher quorum, or its steward has approved that text.
    int highest = Math.max(lower.round().quorum(), Math.min(willing, draft.round().quorum()));
    return answers.holdFor(ask.apply(lower))
        ? lower
        : submission.withCohort(draft, draft.round().cohort(), highest);
  }

  private JobSpec fitted(JobSpec job, int present) {
    boolean openQuorum = submission.openKeys().contains(Submission.QUORUM);
    // One site alone is no federation, unless there is no other.
    int min =
        Math.max(submission.minSites(), openQuorum ? Math.min(MIN_PRESENT, connected + away) : 0);
    int cohort = Math.max(min, Math.min(RoundRules.MAX_COHORT, connected + away));
    int counted = present >= MIN_PRESENT ? present : present + away;
    int quorum = openQuorum ? JobKeys.majority(counted, min) : min;
    return submission.withCohort(job, cohort, Math.min(cohort, quorum));
  }
}
