package io.tributary.common.stated;

import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobStudy;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.program.Trait;
import io.tributary.common.store.Sha256;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Recognizes a job's file in the job that a coordinator offers. A site reads a file without a
 * cohort as if it had the fewest sites, and the coordinator fills in the true number. More sites
 * ask no more of this one, and neither do masks that the plan has added.
 */
public final class FileDigests {
  /** The cohort where neither job nor caller knows the sites. */
  public static final int DEFAULT_SITES = 2;

  private FileDigests() {}

  /** Returns the digest that {@code client explain} prints. */
  public static String of(JobSpec job) {
    return Sha256.hex(bytes(job));
  }

  public static byte[] bytes(JobSpec job) {
    return JobStudy.without(job).toJson();
  }

  /** Returns each digest by which a pin or an approval can name a job. */
  public static List<String> naming(JobSpec job) {
    return Stream.concat(Stream.of(of(job)), covering(job).stream()).toList();
  }

  /** Returns the digest of the job's {@code model} block, which {@code policy.models} may pin. */
  public static String ofModel(JobSpec job) {
    return Sha256.hex(ConfigReader.toCanonicalJson(job.model()));
  }

  /** Returns the digests of the other files from which a plan could have made a job. */
  public static List<String> covering(JobSpec offered) {
    return MaskedJobs.origins(offered)
        .flatMap(job ->
            Stream.concat(
                job.equals(offered) ? Stream.empty() : Stream.of(job), withOpenCohort(job)))
        .map(FileDigests::of)
        .distinct()
        .toList();
  }

  private static Stream<JobSpec> withOpenCohort(JobSpec offered) {
    if (!Submission.hasDefaults(offered)
        || offered.method().isAnalysis()
        || !offered.namedSites().isEmpty()) {
      return Stream.empty();
    }
    int fewest = offered.masksUpdates() ? PrivacyRules.FEWEST_MEMBERS : DEFAULT_SITES;
    int quorum = offered.round().quorum();
    // With shared noise, a higher quorum means less noise of this site's own.
    boolean mayBeRaised = quorum > fewest && !Trait.SHARED_NOISE.holdsFor(offered);
    return Stream.concat(
            withSites(offered, Math.max(fewest, quorum), quorum),
            mayBeRaised ? withSites(offered, fewest, fewest) : Stream.empty())
        .flatMap(FileDigests::withEachWeight);
  }

  private static Stream<JobSpec> withSites(JobSpec job, int cohort, int quorum) {
    return cohort > job.round().cohort()
        ? Stream.empty()
        : MaskedJobs.valid(() ->
            BalancedRounds.withRateFor(job, quorum)
                .with(job.seed(), job.rounds(), job.round().withCohort(cohort, quorum)));
  }

  /** In masked fine-tuning, the default bound of a site's weight halves as the cohort doubles. */
  private static Stream<JobSpec> withEachWeight(JobSpec job) {
    List<JobSpec> all = new ArrayList<>(List.of(job));
    if (job.masksUpdates() && job.model().base() != null) {
      for (long weight = job.update().maxWeight();
          weight < JobKeys.MAX_MASKED_WEIGHT;
          weight *= 2) {
        UpdateRules higher =
            Kinds.with(job.update(), "max-weight", Math.min(2 * weight, JobKeys.MAX_MASKED_WEIGHT));
        MaskedJobs.valid(() -> job.withUpdate(higher)).forEach(all::add);
      }
    }
    return all.stream();
  }
}
