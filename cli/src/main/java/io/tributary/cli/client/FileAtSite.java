package io.tributary.cli.client;

import io.tributary.client.SiteConfig;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Requirement;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.MaskedJobs;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.stated.TrainedTable;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.StatedJobs;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A job's file as a site would be offered it, for {@code client explain} and {@code client data}.
 */
final class FileAtSite {
  static final String OPEN_COHORT =
      "The file leaves the number of sites to the coordinator, and this review assumes the fewest. An approval of its digest, or that digest under policy.jobs, also covers a larger round.cohort and round.quorum. Only with shared noise must the quorum stay.";

  private final StatedJob stated;
  private final JobSpec job;

  FileAtSite(Path file, SiteConfig site) {
    stated = StatedJobs.read(file);
    JobSpec written = stated.resolve(() -> JobFiles.DEFAULT_SITES).job();
    job = planned(Submission.of(stated, written), site.offeredDatasets().policyFor(written));
  }

  /** A plan adds the masks and the least cell that a site requires, if the job allows them. */
  private static JobSpec planned(Submission file, SitePolicy policy) {
    JobSpec job = file.job();
    if (policy.require() != Requirement.SECURE_AGGREGATION) {
      return job;
    } else if (MaskedJobs.isPlain(job) && MaskedJobs.obstacle(file).isEmpty()) {
      job = MaskedJobs.of(file).job();
    }
    if (FixedSplit.suits(job)) {
      job = FixedSplit.set(job, true);
    }
    return job.masksUpdates()
            && job.privacy().leastCell() == null
            && !job.method().isAnalysis()
            && job.objective() != Objective.LANGUAGE_MODEL
        ? MaskedJobs.pooling(job, policy.leastCell())
        : job;
  }

  boolean leavesCohortOpen() {
    return stated.openKeys().contains(Submission.COHORT);
  }

  /** Tells a site with few rows of a class what the coordinator may do about it. */
  Optional<String> poolingAdvice(SiteConfig site) {
    SitePolicy policy = site.forDataset(job.dataset()).policy();
    return Trait.EXACT_TABLE_MODEL.holdsFor(job)
            && !Trait.POOLED_CELLS.holdsFor(job)
            && PolicyChecks.objectionToModel(policy, job).isEmpty()
        ? Optional.of(
            "What follows is the job as written. If a site has few rows of a class, or none, the coordinator may add `privacy: {masked: true, least-cell: %d}`, and that site then takes part. Add those keys to see that job."
                .formatted(policy.leastCell()))
        : Optional.empty();
  }

  JobSpec job() {
    return job;
  }

  /**
   * Returns the job that trains a table's model, if a coordinator may offer that in place of
   * solving it.
   */
  Optional<JobSpec> trainedInstead(JobSpec asked) {
    return asked.equals(job)
        ? TrainedTable.inPlaceOf(Submission.of(stated, job))
        : Optional.empty();
  }
}
