package io.tributary.cli.client;

import io.tributary.client.SiteConfig;
import io.tributary.client.SitePolicy;
import io.tributary.client.internal.consent.PolicyChecks;
import io.tributary.common.base.FineTuningDefaults;
import io.tributary.common.base.StatedJob;
import io.tributary.common.base.Submission;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.job.JobSpec;
import io.tributary.common.older.EarlierDefaults;
import io.tributary.common.program.Trait;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.StatedJobs;
import java.io.PrintWriter;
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

  FileAtSite(Path file) {
    stated = StatedJobs.read(file);
    job = stated.resolve(() -> JobFiles.DEFAULT_SITES).job();
  }

  boolean leavesCohortOpen() {
    return stated.openKeys().contains(Submission.COHORT);
  }

  /** Tells a site with few rows of a class what the coordinator may do about it. */
  Optional<String> poolingAdvice(SiteConfig site) {
    SitePolicy policy = site.forDataset(job.dataset()).policy();
    return Trait.EXACT_TABLE_MODEL.holdsFor(job)
            && !Trait.POOLED_CELLS.holdsFor(job)
            && stated.takes(FineTuningDefaults.NewDefault.POOLED_CELLS)
            && !Boolean.FALSE.equals(policy.pooledCells())
            && PolicyChecks.objectionToModel(policy, job).isEmpty()
        ? Optional.of(
            "What follows is the job as written. If a site has few rows of a class, or none, the coordinator may add `privacy: {masked: true, least-cell: %d}`, and that site then takes part. Add those keys to see that job."
                .formatted(policy.leastCell()))
        : Optional.empty();
  }

  /** Returns the job with the newest defaults that a site's policy allows, or else with today's. */
  JobSpec jobFor(SiteConfig site, PrintWriter warnings) {
    SitePolicy policy = site.forDataset(job.dataset()).policy();
    Optional<String> objection = PolicyChecks.objectionToModel(policy, job);
    // A coordinator never gives up shared noise for a site that does not allow it.
    if (objection.isEmpty()
        || !objection.equals(PolicyChecks.objectionToModel(policy, Exchanges.withOwnNoise(job)))) {
      return job;
    }
    Submission all = StatedJobs.withMergedFallbacks(EarlierDefaults.withFallbacks(stated, job));
    Optional<JobSpec> allowed =
        all.fallbacks().stream()
            .filter(other -> PolicyChecks.objectionToModel(policy, other).isEmpty())
            .findFirst();
    allowed.ifPresent(
        other ->
            warnings.println(
                "warning: This site declines the job with today's defaults, because %s. What follows has earlier defaults for %s, which a coordinator offers then."
                    .formatted(objection.get(), String.join(", ", all.changedKeys(other)))));
    return allowed.orElse(job);
  }

  /**
   * Returns the job that trains a table's model, if a coordinator may offer that in place of
   * solving it.
   */
  Optional<JobSpec> trainedInstead(JobSpec asked) {
    return asked.equals(job) && Trait.EXACT_TABLE_MODEL.holdsFor(job)
        ? EarlierDefaults.withFallbacks(stated, job).fallbacks().stream().findFirst()
        : Optional.empty();
  }
}
