package io.tributary.client.consent;

import io.tributary.client.analysis.ReleasePolicy;
import io.tributary.client.config.MetricNames;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.TrustedSites;
import io.tributary.common.algorithm.QFedAvg;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Statistics;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.Feature;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.stated.UpdateLimits;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** Checks a job against a {@link SitePolicy}. The coordinator may hear every objection. */
public final class PolicyChecks {

  private static final String UNLISTED_MODEL =
      "this site's policy.models has neither the model's preset nor its digest";

  private PolicyChecks() {}

  /**
   * Why this site will not take the job, whatever its data is. Cheap even for a job made to be
   * costly: a job cannot have more layers than {@link
   * io.tributary.common.model.TransformerConfig#MAX_LAYERS}.
   */
  public static Optional<String> objectionToModel(SitePolicy policy, JobSpec job) {
    return (job.compare() == null ? objectionToSize(policy, job) : objectionToModels(policy, job))
        .or(() -> objectionToSum(policy, job))
        .or(() -> objectionToTrust(policy, job))
        .or(() -> objectionToTerms(policy, job));
  }

  /** Holds each model of a comparison to the limits of a job's one model. */
  private static Optional<String> objectionToModels(SitePolicy policy, JobSpec job) {
    if (!lets(policy, MetricNames.SCORES)) {
      return Optional.of("this site's policy.metrics lets no " + MetricNames.SCORES + " leave");
    }
    return job.compare().stream()
        .flatMap(model -> {
          JobSpec own = model.reading(job.name(), job.dataset());
          return objectionToSize(policy, own)
              .or(() ->
                  Optional.of("the model exceeds this site's policy.max-model-bytes")
                      .filter(_ ->
                          model.fittedBytes() != null
                              && model.fittedBytes() > policy.maxModelBytes()))
              .or(() -> Optional.of(UNLISTED_MODEL).filter(_ -> lacksModel(policy, own)))
              .map(why -> model.name() + ": " + why)
              .stream();
        })
        .findFirst();
  }

  private static Optional<String> objectionToSize(SitePolicy policy, JobSpec job) {
    if (policy.columns() != null) {
      List<String> others =
          columnsOf(job).filter(name -> !policy.columns().contains(name)).toList();
      if (!others.isEmpty()) {
        return Optional.of("this site's policy.columns does not allow " + others);
      }
    }
    long bytes = modelBytes(job);
    if (job.model().base() != null && bytes + job.model().base().bytes() > policy.maxBaseBytes()) {
      return Optional.of(
          "the model has %s bytes with its base model, but this site's policy.max-base-bytes, or else its policy.max-model-bytes, is %s"
              .formatted(bytes + job.model().base().bytes(), policy.maxBaseBytes()));
    }
    return bytes > policy.maxModelBytes()
        ? Optional.of(
            "the model has %s bytes but this site's policy.max-model-bytes is %s"
                .formatted(bytes, policy.maxModelBytes()))
        : Optional.empty();
  }

  /** The members are checked only after round 0, whose evaluation already spends budget. */
  private static Optional<String> objectionToTrust(SitePolicy policy, JobSpec job) {
    if (!Trait.SHARED_NOISE.holdsFor(job) || policy.trustedSites() == null) {
      return Optional.empty();
    }
    int others = job.round().quorum() - 1;
    try {
      int listed = TrustedSites.trusted(policy).size();
      return listed >= others
          ? Optional.empty()
          : Optional.of(
              "this site's policy.trusted-sites lists %d sites, but shared noise relies on %d others: list all sites of the job, or lower its round.quorum"
                  .formatted(listed, others));
    } catch (UserErrorException e) {
      LoggerFactory.getLogger(PolicyChecks.class).error("{}", e.getMessage());
      return Optional.of("this site cannot read its policy.trusted-sites");
    }
  }

  public static Stream<String> columnsOf(JobSpec job) {
    if (job.method().isAnalysis()) {
      return job.analysis().columnNames().stream();
    }
    if (job.compare() != null) {
      return ComparisonJob.readings(job).stream().flatMap(PolicyChecks::columnsOf).distinct();
    }
    if (job.asksStatistics()) {
      return job.data().columns().stream().map(Statistics.Column::name);
    }
    return job.data().features() == null
        ? Stream.empty()
        : Stream.concat(
            job.data().features().stream().map(Feature::name),
            Stream.of(job.data().label().name()));
  }

  private static Optional<String> objectionToTerms(SitePolicy policy, JobSpec job) {
    String why = null;
    if (isUnlisted(policy, job)) {
      why = "this site's policy.jobs has neither the job's name nor its digest";

    } else if (lacksModel(policy, job)) {
      why = UNLISTED_MODEL;
    } else if (job.algorithmUsed() instanceof QFedAvg
        && !lets(policy, JobSpec.TRAINING_METRICS.get(0))) {
      why =
          "q-fedavg sends the training loss, and this site's policy.metrics does not let it leave";
    } else if (policy.leastCohort() != null && job.round().quorum() < policy.leastCohort()) {
      why =
          "a round may close with %d updates (round.quorum) but this site's policy.least-cohort is %d"
              .formatted(job.round().quorum(), policy.leastCohort());
    }
    return Optional.ofNullable(why)
        .or(() -> ReleasePolicy.objection(policy, job))
        .or(() -> objectionToUpdates(policy, job, job.rounds()));
  }

  /** Whether {@code policy.models} rules the job out. */
  private static boolean lacksModel(SitePolicy policy, JobSpec job) {
    ExternalConfig external = job.model().external();
    return policy.models() != null
        && RoundProgram.of(job).evaluation() == RoundProgram.Evaluation.VALIDATION
        && !allows(
            policy.models(),
            Objects.toString(job.model().preset(), ""),
            List.of(
                FileDigests.ofModel(job),
                external == null ? "" : external.program(),
                job.model().base() == null ? "" : job.model().base().digest()));
  }

  private static boolean isUnlisted(SitePolicy policy, JobSpec job) {
    return policy.jobs() != null && !allows(policy.jobs(), job.name(), FileDigests.naming(job));
  }

  /** Whether the policy objects to the job's digest, its rounds, its bytes or its exact sums. */
  public static boolean exceedsALimit(SitePolicy policy, JobSpec job) {
    return isUnlisted(policy, job)
        || ReleasePolicy.objectionToSolving(policy, job).isPresent()
        || objectionToUpdates(policy, job, job.rounds()).isPresent();
  }

  /** Why this site will not make so many updates for one job, if so. */
  static Optional<String> objectionToUpdates(SitePolicy policy, JobSpec job, long updates) {
    return new UpdateLimits(policy.maxRounds(), policy.maxBytes()).objection(job, updates);
  }

  /** No name is as long as a digest, so none can pass for one. */
  private static boolean allows(List<String> entries, String name, List<String> digests) {
    return entries.stream()
        .anyMatch(entry ->
            !entry.isEmpty()
                && (digests.contains(entry)
                    || name.matches(Pattern.quote(entry).replace("*", "\\E.*\\Q"))));
  }

  public static boolean lets(SitePolicy policy, String metric) {
    return policy.metrics() == null || policy.metrics().contains(metric);
  }

  /** Why the job would hide too little of this site's records, if so. */
  public static Optional<String> objectionToSum(SitePolicy policy, JobSpec job) {
    if (Trait.SHARED_NOISE.holdsFor(job) && !Boolean.TRUE.equals(policy.sharedNoise())) {
      return Optional.of(
          "privacy.shared-noise relies on other sites, and this site takes it only with policy.shared-noise: true and policy.trusted-sites");
    }
    return RequiredProtection.objection(policy, job);
  }

  /** Why this site will not do so many steps in one task, if so. */
  public static Optional<String> objectionToSteps(SitePolicy policy, long steps) {
    return steps > policy.maxStepsPerTask()
        ? Optional.of(
            "a task takes %s steps here but this site's policy.max-steps-per-task is %s"
                .formatted(steps, policy.maxStepsPerTask()))
        : Optional.empty();
  }

  /** Length of the job's model blob: its flat vector as floats. */
  public static long modelBytes(JobSpec job) {
    return (long) job.modelConfig().layout().parameterCount() * Float.BYTES;
  }

  /** Whether exact counts may leave: as statistics, or in the answer to a check. */
  public static boolean givesStatistics(SitePolicy policy) {
    return ReleasePolicy.givesStatistics(policy);
  }
}
