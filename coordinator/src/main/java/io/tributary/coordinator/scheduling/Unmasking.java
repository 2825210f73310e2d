package io.tributary.coordinator.scheduling;

import io.tributary.common.job.PrivacyRules;
import io.tributary.common.program.Trait;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.store.StoredPlans;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Finds a way on for a job that has lost a site, and lacks its quorum only because its plan added
 * secure aggregation.
 */
final class Unmasking {
  private final JobRow job;
  private final Ledger ledger;
  private final Optional<StoredPlans.Unmasked> unmasked;
  private final int unmaskedQuorum;

  Unmasking(JobRow job, Ledger ledger, StoredPlans stored) {
    this.job = job;
    this.ledger = ledger;
    this.unmasked = stored.unmasked(job).filter(any -> job.spec().masksUpdates());
    this.unmaskedQuorum = unmasked.map(plan -> plan.spec().round().quorum()).orElse(0);
  }

  /** Says why the job should begin again without the secure aggregation that its plan added. */
  Optional<String> whyUnmask(Attendance attendance) {
    return sitesWithoutMasks(attendance)
        .filter(any -> !mayHaveOpenedTotals())
        .map(sites ->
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
            .map(sites ->
                ". To accept that risk, stop this job, and run `tributary job clone %s --name NEW --set 'sites=%s' --config FILE`"
                    .formatted(job.name(), sites))
            .orElse("");
  }

  private Optional<List<String>> sitesWithoutMasks(Attendance attendance) {
    return unmasked
        .map(plan ->
            sites(attendance, site -> site.kind() == Attendance.Kind.READY).stream()
                .filter(plan.sites()::contains)
                .toList())
        .filter(ready -> ready.size() >= unmaskedQuorum);
  }

  /** The first exchange is a roll call, which holds no rows. */
  private boolean mayHaveOpenedTotals() {
    int newest = ledger.head(job.runId()).map(ModelRow::round).orElse(0) + 1;
    return IntStream.rangeClosed(1, newest)
            .filter(sequence ->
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
