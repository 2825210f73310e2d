package io.tributary.coordinator.job;

import io.tributary.common.config.Kinds;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.exchange.Stage;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.RoundPlan;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Which sites an exchange needs. A solve keeps the sites of its census, because its steps must
 * descend one function. Under secure aggregation all solves keep those of the first census: two
 * sums of the same vectors, one without some site, would give that site's own.
 */
@NullMarked
public final class ExchangeSites {
  private ExchangeSites() {}

  /** Returns the sites of the round with this sequence; empty if any will do. */
  static Optional<Set<SiteName>> required(Ledger ledger, JobRow job, int sequence, Stage stage) {
    if (!stage.isExchange() || sequence == 1 || (stage.isCensus() && !job.spec().masksUpdates())) {
      return Optional.empty();
    }
    return Optional.of(
        ledger.uploads(job.runId(), job.spec().masksUpdates() ? 1 : sequence - 1).stream()
            .filter(row -> row.state() == UploadRow.State.FOLDED)
            .map(UploadRow::site)
            .collect(Collectors.toSet()));
  }

  /** Whether so many uploads lack a required site. Their sum is then neither opened nor used. */
  public static boolean lacksOne(
      Ledger ledger, JobRow job, int sequence, Stage stage, int uploads) {
    return required(ledger, job, sequence, stage)
        .filter(sites -> sites.size() != uploads)
        .isPresent();
  }

  /**
   * Turns the plan of a training round into that of an exchange.
   *
   * @param expected how many sites have lately been there
   */
  static RoundPlan plan(
      RoundPlan usual, JobSpec job, Stage stage, Optional<Set<SiteName>> required, int expected) {
    int cohort =
        required
            .map(Set::size)
            .orElse(Math.max(usual.quorum(), Math.min(expected, Exchanges.mostSites(job))));
    // A masked solve cannot begin anew, and this job has no other way to a head.
    boolean needsAll = job.masksUpdates() && Exchanges.areAllOf(job) && stage.round() == 1;
    return new RoundPlan(
        usual.round(),
        usual.seed(),
        cohort,
        cohort,
        required.isEmpty() ? usual.quorum() : needsAll ? cohort : 1,
        usual.deadlineMillis(),
        usual.rejoinGraceMillis(),
        Math.min(usual.rejoinGraceMillis(), usual.startWaitMillis()),
        usual.startWaitMillis(),
        usual.retryPauseMillis(),
        usual.aggregationLimitMillis(),
        usual.maxAttempts(),
        required.isEmpty() ? usual.unresponsive() : Set.of(),
        // Members may be among the sites that it does not ask, so only the opening waits for them.
        usual.masks().map(masks -> required.isEmpty() ? masks : Kinds.with(masks, "threshold", 0)),
        Set.of(),
        /* asksLostSitesAgain= */ true,
        required.isEmpty() ? usual.overtime() : usual.overtime().until(cohort),
        usual.resumable());
  }
}
