package io.tributary.coordinator.internal.scheduling;

import io.tributary.common.base.Submission;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.policy.UpdateLimits;
import io.tributary.common.program.Trait;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.store.StoredFallbacks;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Finds a way on for a begun job that lacks its quorum only because of a newer default. No plan can
 * foresee that a site will be lost, or how many hours it will need.
 */
final class LateFallbacks {
  private final JobRow job;
  private final Ledger ledger;
  private final Optional<StoredFallbacks.Unmasked> unmasked;
  private final int unmaskedQuorum;
  private final long earlierRounds;

  LateFallbacks(JobRow job, Ledger ledger, StoredFallbacks stored) {
    this.job = job;
    this.ledger = ledger;
    this.unmasked = stored.unmasked(job).filter(any -> job.spec().masksUpdates());
    this.unmaskedQuorum = unmasked.map(plan -> plan.spec().round().quorum()).orElse(0);
    // The plan may have cut the rounds into shorter ones, so their share counts.
    Submission submitted = stored.asSubmitted(job.runId(), job.spec());
    int fewest = submitted.choices().stream().mapToInt(JobSpec::rounds).min().orElseThrow();
    this.earlierRounds =
        Math.max(1, (long) job.spec().rounds() * fewest / Math.max(1, submitted.job().rounds()));
  }

  /**
   * Says why the job is complete, if sites have used up their hours after the rounds of an earlier
   * release's job.
   */
  Optional<String> whyComplete(Attendance attendance, int roundsDone) {
    List<String> tired =
        sites(attendance, site -> site.reason().startsWith(UpdateLimits.HOURS_USED_UP));
    return tired.isEmpty() || roundsDone < earlierRounds || earlierRounds >= job.spec().rounds()
        ? Optional.empty()
        : Optional.of(
            "it ends after %d of %d rounds, because policy.max-hours is used up at %s"
                .formatted(roundsDone, job.spec().rounds(), Attendance.names(tired)));
  }

  /** Says why the job should begin again without the secure aggregation that its plan added. */
  Optional<String> whyUnmask(Attendance attendance) {
    return sitesWithoutMasks(attendance)
        .filter(any -> !mayHaveOpenedTotals())
        .map(
            sites ->
                "secure aggregation lacks %s, and has opened no total of rows yet, so the job begins again without secure aggregation at %s"
                    .formatted(Attendance.names(lost(attendance)), Attendance.names(sites)));
  }

  /** Returns a sentence on what to do if only the lost sites' privacy holds the job up, or "". */
  String advice(Attendance attendance) {
    if (!Trait.POOLED_CELLS.holdsFor(job.spec())
        || lost(attendance).isEmpty()
        || !mayHaveOpenedTotals()) {
      return "";
    }
    return ". The rows of %s are in totals that were opened, so exact sums of the others could show them. Wait for it, or use differential privacy"
            .formatted(Attendance.names(lost(attendance)))
        + sitesWithoutMasks(attendance)
            .map(
                sites ->
                    ". To accept that risk, stop this job, and run `tributary job clone %s --name NEW --set 'sites=%s' --config FILE`"
                        .formatted(job.name(), sites))
            .orElse("");
  }

  private Optional<List<String>> sitesWithoutMasks(Attendance attendance) {
    return unmasked
        .map(
            plan ->
                sites(attendance, site -> site.kind() == Attendance.Kind.READY).stream()
                    .filter(plan.sites()::contains)
                    .toList())
        .filter(ready -> ready.size() >= unmaskedQuorum);
  }

  /** The first exchange is a roll call, which holds no rows. */
  private boolean mayHaveOpenedTotals() {
    int newest = ledger.head(job.runId()).map(ModelRow::round).orElse(0) + 1;
    return IntStream.rangeClosed(1, newest)
            .filter(
                sequence ->
                    ledger.uploads(job.runId(), sequence).size() >= PrivacyRules.FEWEST_MEMBERS)
            .limit(2)
            .count()
        == 2;
  }

  private static List<String> lost(Attendance attendance) {
    return sites(attendance, site -> site.kind() != Attendance.Kind.READY);
  }

  private static List<String> sites(Attendance attendance, Predicate<Attendance.Standing> wanted) {
    return attendance.sites().entrySet().stream()
        .filter(site -> wanted.test(site.getValue()))
        .map(site -> site.getKey().value())
        .toList();
  }
}
