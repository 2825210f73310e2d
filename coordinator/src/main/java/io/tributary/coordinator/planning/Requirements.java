package io.tributary.coordinator.planning;

import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.stated.MaskedJobs;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Holds a job against the {@code policy.require} that each site has told. */
record Requirements(List<Facts.Site> sites) {
  private static final String ADD_NOISE =
      "differential privacy. Add `privacy: {protect: record, epsilon: E, delta: 1.0e-6}` to the job, with an epsilon E that the budgets allow";

  /** Returns the sites that take a job without noise, or give all its scores, only under masks. */
  List<Facts.Site> needingMasks(JobSpec job) {
    return !MaskedJobs.suit(job)
        ? List.of()
        : sites.stream()
            .filter(site ->
                requires(site, job, Requirement.SECURE_AGGREGATION)
                    // An analysis has no noise, and a site may allow it all the same.
                    || (job.method().isAnalysis()
                        && requires(site, job, Requirement.DIFFERENTIAL_PRIVACY)))
            .toList();
  }

  /** Returns those of them that may take part in a masked job. */
  List<String> wonBy(JobSpec masked, Answers answers) {
    List<String> willing = answers.sites(Willingness::mayAccept);
    return needingMasks(masked).stream()
        .filter(site ->
            site.isAway() ? site.objection(masked).isEmpty() : willing.contains(site.name()))
        .map(Facts.Site::name)
        .toList();
  }

  /** Whether some site requires more than a job may give. */
  boolean bearOn(JobSpec job) {
    return !job.protectsRecords()
        && sites.stream()
            .anyMatch(site ->
                requires(site, job, Requirement.SECURE_AGGREGATION)
                    || requires(site, job, Requirement.DIFFERENTIAL_PRIVACY));
  }

  /**
   * Says which sites the job loses by what they require, and what would win them.
   *
   * @param whyNoMasks of a job that is left without them
   */
  List<PlanNote> unmet(JobSpec job, Answers answers, Optional<String> whyNoMasks) {
    boolean takesNoise = job.rounds() > 0 && !job.protectsRecords() && !job.method().isAnalysis();
    return Stream.concat(
            whyNoMasks.filter(any -> job.rounds() > 0 && MaskedJobs.isPlain(job)).stream()
                .flatMap(why ->
                    lost(
                        job,
                        answers,
                        Requirement.SECURE_AGGREGATION,
                        "secure aggregation, but " + why)),
            takesNoise
                ? lost(job, answers, Requirement.DIFFERENTIAL_PRIVACY, ADD_NOISE)
                : Stream.empty())
        .toList();
  }

  private Stream<PlanNote> lost(JobSpec job, Answers answers, Requirement what, String text) {
    List<String> willing = answers.sites(Willingness::mayAccept);
    List<String> names =
        sites.stream()
            .filter(site -> requires(site, job, what) && !willing.contains(site.name()))
            .map(Facts.Site::name)
            .toList();
    return names.isEmpty()
        ? Stream.empty()
        : Stream.of(PlanNote.of(PlanNote.Kind.REQUIREMENT_UNMET, names, List.of(), text, null));
  }

  private static boolean requires(Facts.Site site, JobSpec job, Requirement what) {
    return new KnownLimits(site).requires(job, what);
  }
}
