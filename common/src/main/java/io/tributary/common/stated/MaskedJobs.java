package io.tributary.common.stated;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.program.ClosingTotal;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Adds secure aggregation to a job, and finds the jobs that a masked one may have come from. */
@NullMarked
public final class MaskedJobs {
  private static final int FEWEST = PrivacyRules.FEWEST_MEMBERS;

  /** No default of {@code update.max-weight} under masks is lower. */
  private static final long LEAST_DEFAULT_WEIGHT = 65_536;

  private MaskedJobs() {}

  /** Whether a job without noise sends updates, sums or scores that masks would cover. */
  public static boolean suit(JobSpec job) {
    return !job.protectsRecords() && (job.rounds() > 0 || ClosingTotal.suits(job));
  }

  /** Whether masks {@link #suit} a job that has none. */
  public static boolean isPlain(JobSpec job) {
    return suit(job) && !job.masksUpdates();
  }

  /** Returns what rules masks out for a plain job, and what to change. */
  public static Optional<String> obstacle(Submission plain) {
    try {
      Submission _ = of(plain);
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns a plain job as if its file stated {@code privacy.masked: true} and a sufficient quorum.
   *
   * @throws IllegalArgumentException if it has an {@link #obstacle}
   */
  public static Submission of(Submission plain) {
    JobSpec job = plain.job();
    if (plain
        .stated()
        .filter(file -> !file.keys().at("/privacy/masked").asBoolean(true))
        .isPresent()) {
      throw new IllegalArgumentException("the job sets privacy.masked: false. Leave that out");
    } else if (job.round().cohort() < FEWEST && !plain.takesAllSites()) {
      throw new IllegalArgumentException(
          "it takes %d sites, and the job has a cohort of %d. Add sites, and raise round.cohort if the job sets it"
              .formatted(FEWEST, job.round().cohort()));
    }
    JobSpec masked =
        plain
            .withCohort(
                job, Math.max(FEWEST, job.round().cohort()), Math.max(FEWEST, job.round().quorum()))
            .withMasks();
    boolean hasOpenWeight =
        masked.aggregation().equals(AggregationRules.UNBOUNDED)
            && plain
                .stated()
                .filter(file -> file.states("model.from"))
                .filter(file -> !file.states("aggregation") && !file.states("update.max-weight"))
                .isPresent();
    return plain.with(
        hasOpenWeight ? withWeight(masked, FineTuningDefaults.maskedWeight(masked)) : masked);
  }

  /** Returns a masked job with this least cell for its totals, if its keys allow that. */
  public static JobSpec pooling(JobSpec masked, int leastCell) {
    return valid(() ->
            Kinds.with(masked, "privacy", Kinds.with(masked.privacy(), "least-cell", leastCell)))
        .findFirst()
        .orElse(masked);
  }

  /** Returns a masked job without the least cell of its totals. */
  public static JobSpec unpooled(JobSpec masked) {
    return Kinds.with(masked, "privacy", Kinds.with(masked.privacy(), "least-cell", null));
  }

  /** Returns a job, and each job to which a plan could have added keys of {@code privacy}. */
  static Stream<JobSpec> origins(JobSpec offered) {
    if (!offered.masksUpdates() || offered.protectsRecords()) {
      return Stream.of(offered);
    }
    Stream<JobSpec> plain =
        valid(() -> Kinds.with(offered, "privacy", null))
            .flatMap(job ->
                andIf(
                    job,
                    job.update().maxWeight() >= LEAST_DEFAULT_WEIGHT
                        && job.update().maxWeight() <= JobKeys.MAX_MASKED_WEIGHT,
                    () -> withWeight(job, UpdateRules.DEFAULT.maxWeight())))
            .flatMap(job ->
                andIf(
                    job,
                    !job.method().solvesHead()
                        && job.aggregation().equals(AggregationRules.UNBOUNDED),
                    () -> job.withAggregation(AggregationRules.DEFAULT)))
            .flatMap(MaskedJobs::withEachQuorum);
    return Stream.concat(
            Stream.of(offered, unpooled(offered))
                .flatMap(job -> Stream.of(job, FixedSplit.set(job, false))),
            plain)
        .distinct();
  }

  private static Stream<JobSpec> withEachQuorum(JobSpec job) {
    int quorum = job.round().quorum();
    return IntStream.rangeClosed(quorum == FEWEST ? 1 : quorum, quorum)
        .boxed()
        .flatMap(lower ->
            valid(() ->
                BalancedRounds.withRateFor(job, lower)
                    .with(
                        job.seed(),
                        job.rounds(),
                        job.round().withCohort(job.round().cohort(), lower))));
  }

  private static JobSpec withWeight(JobSpec job, long weight) {
    return job.withUpdate(Kinds.with(job.update(), "max-weight", weight));
  }

  private static Stream<JobSpec> andIf(JobSpec job, boolean holds, Supplier<JobSpec> other) {
    return Stream.concat(Stream.of(job), holds ? valid(other) : Stream.empty());
  }

  static Stream<JobSpec> valid(Supplier<JobSpec> job) {
    try {
      return Stream.of(job.get());
    } catch (IllegalArgumentException noFileGivesIt) {
      return Stream.empty();
    }
  }
}
