package io.tributary.coordinator.views;

import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.Counted;
import io.tributary.common.algorithm.NormClippedMean;
import io.tributary.common.algorithm.UnweightedMean;
import io.tributary.common.algorithm.WeightedMean;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Trait;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.SiteRounds;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.results.JobDetails;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Each site's rounds and its share of the weight in one job. A live page asks every second, so each
 * record is read only once.
 */
public final class SiteShares {
  private static final int MAX_MISSED_RUNS = 5;

  private final Ledger ledger;
  private final JobRow row;
  private final IntFunction<List<RoundRecord>> recordsFrom;
  private final SiteRounds rounds = new SiteRounds();
  private final Map<String, Double> summedShares = new HashMap<>();
  private boolean knowsShares;
  private int recordsRead;
  private @Nullable RoundRecord newestSeen;
  private @Nullable RoundRecord lastAdded;

  SiteShares(Ledger ledger, JobRow row, IntFunction<List<RoundRecord>> recordsFrom) {
    this.recordsFrom = recordsFrom;
    this.ledger = ledger;
    this.row = row;
    this.knowsShares = whyWithheld(row.spec()).isEmpty();
  }

  /** Returns the sites by name. The ledger is read only if the job's newest records leave a gap. */
  synchronized List<JobDetails.Contributor> upTo(List<RoundRecord> recent, boolean allCount) {
    RoundRecord newest = recent.get(recent.size() - 1);
    if (!newest.equals(newestSeen)) {
      int known = allCount && lastAdded != null ? recent.lastIndexOf(lastAdded) : -1;
      (known < 0 ? recordsFrom.apply(recordsRead) : recent.subList(known + 1, recent.size()))
          .forEach(this::add);
      newestSeen = newest;
    }
    return rounds.bySite().entrySet().stream()
        .map(site ->
            new JobDetails.Contributor(
                site.getKey(),
                site.getValue(),
                rounds.rounds(),
                knowsShares && rounds.rounds() > 0
                    ? summedShares.getOrDefault(site.getKey(), 0.0) / rounds.rounds()
                    : null,
                missed(site.getKey())))
        .toList();
  }

  private @Nullable String missed(String site) {
    List<String> runs = rounds.missedBy(site);
    return runs.isEmpty()
        ? null
        : String.join(", ", runs.stream().limit(MAX_MISSED_RUNS).toList())
            + (runs.size() > MAX_MISSED_RUNS ? " and others" : "");
  }

  private void add(RoundRecord record) {
    List<RoundRecord.Site> sites = SiteRounds.aggregated(record);
    if (knowsShares && record.round() > 0 && !sites.isEmpty()) {
      try {
        long max = maxCountedWeight(record.round());
        double total = sites.stream().mapToDouble(site -> Math.min(site.weight(), max)).sum();
        for (RoundRecord.Site site : sites) {
          summedShares.merge(site.site(), Math.min(site.weight(), max) / total, Double::sum);
        }
      } catch (StatementException e) {
        knowsShares = false; // `log verify` reports the damage
      }
    }
    rounds.add(record);
    recordsRead++;
    lastAdded = record;
  }

  /** A record has the weights that sites claimed. The signed log says where they were cut. */
  private long maxCountedWeight(int round) throws StatementException {
    if (row.spec().aggregator() instanceof UnweightedMean) {
      return 1;
    }
    var entries = ledger.log(row.runId(), round, 1);
    // A job with a solved head numbers its log differently, and has no bounds.
    if (Trait.EXTRA_STEPS.holdsFor(row.spec()) || entries.isEmpty()) {
      return Long.MAX_VALUE;
    }
    return StatementBodies.entry(entries.get(0).getBody()).folded().stream()
        .flatMap(update -> update.counted().stream())
        .mapToLong(Counted::weight)
        .max()
        .orElse(Long.MAX_VALUE);
  }

  private static Optional<String> whyWithheld(JobSpec job) {
    if (!Trait.LOCAL_STEPS.holdsFor(job)) {
      return Optional.of(
          job.protectsRecords()
              ? "the job adds up noisy sums over records"
              : "the job adds up sums over records, and records no site's size");
    }
    if (job.needs(Algorithm.Need.NOTE) && !job.needs(Algorithm.Need.SERVER_VECTOR)) {
      return Optional.of("the algorithm weighs each update by a number that is not recorded");
    }
    return job.aggregator() instanceof WeightedMean
            || job.aggregator() instanceof UnweightedMean
            || job.aggregator() instanceof NormClippedMean
        ? Optional.empty()
        : Optional.of("the rule " + job.aggregation().name() + " has no fixed weight for a site");
  }

  /** Says what a job's shares mean, or why it has none. */
  public static String legend(JobSpec job) {
    return whyWithheld(job)
        .map(why -> "No share of the weight is given: " + why + ".")
        .orElse(
            "A site's share is its part of each round's total weight, after all cuts, averaged over the rounds that are in the model."
                + (Trait.EXTRA_STEPS.holdsFor(job)
                    ? " It does not cover the head, which is fitted from sums."
                    : ""));
  }

  /** The heads of the columns that {@link #cells} fills. */
  public static List<String> heads() {
    return List.of("site", "rounds", "share of weight", "missed rounds");
  }

  public static List<String> cells(JobDetails.Contributor site) {
    Double share = site.weightShare();
    String missed = site.missedRounds();
    return List.of(
        site.site(),
        site.rounds() + " of " + site.ofRounds(),
        share == null ? "-" : String.format(Locale.ROOT, "%.1f %%", 100 * share),
        missed == null ? "-" : missed);
  }
}
