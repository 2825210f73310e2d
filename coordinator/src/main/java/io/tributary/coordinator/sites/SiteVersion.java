package io.tributary.coordinator.sites;

import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.wire.Caller;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Which jobs a site's client can do.
 *
 * @param capabilities as in {@link Caller}
 */
public record SiteVersion(List<String> capabilities) {
  /** A capability, the jobs that need it, and what would let a site without it in. */
  private record Need(String capability, Predicate<JobSpec> neededBy, String objection) {}

  private static final List<Need> NEEDS =
      List.of(
          new Need(
              Caller.PRIVATE_RECORDS,
              JobSpec::protectsRecords,
              "its client adds no noise: it must upgrade to private-records/1"),
          new Need(
              Caller.MASKED_SUMS,
              JobSpec::masksUpdates,
              "its client masks no updates: it must upgrade to masked-sums/1"),
          new Need(
              Caller.POOLED_JOBS,
              job ->
                  job.masksUpdates()
                      && job.privacy().leastCell() != null
                      && job.method() != Method.POOLED_TABLE,
              "its client applies privacy.least-cell only to a table's linear model: it must upgrade to "
                  + Caller.POOLED_JOBS),
          new Need(
              Caller.POOLED_JOBS,
              FixedSplit::holdsFor,
              "its client knows no privacy.fixed-split: it must upgrade to " + Caller.POOLED_JOBS),
          new Need(
              Caller.CHAT_TEMPLATES,
              job -> job.model().base() != null && job.model().base().chatTemplate() != null,
              "its client runs no chat template: it must upgrade to "
                  + Caller.CHAT_TEMPLATES
                  + ", or the job must set model.chat-format"),
          new Need(
              Caller.COMPARISONS,
              job -> job.compare() != null,
              "its client compares no models: it must upgrade to " + Caller.COMPARISONS),
          new Need(
              Caller.COMPARISONS,
              JobSpec::keepsPartOfItsChange,
              "its client does not know schedule.kept-change: it must upgrade, or the job must set that key to 1"),
          new Need(
              Caller.STUDIES,
              job -> job.dataset() != null,
              "its client knows no named data sets: it must upgrade to studies/1"),
          new Need(
              Caller.SOLVED_HEADS,
              job -> job.method().solvesHead(),
              "its own trainer cannot fit a head from sums: set local.head: trained"));

  /** Why the site is left out of a job. */
  public Optional<String> objection(JobSpec job) {
    if (!capabilities.contains(Caller.FLOOR) && !capabilities.contains(Caller.FOREIGN)) {
      return Optional.of("its Tributary is older than 0.5.0: this site must upgrade");
    }
    return NEEDS.stream()
        .filter(need -> !capabilities.contains(need.capability()) && need.neededBy().test(job))
        .map(Need::objection)
        .findFirst();
  }
}
