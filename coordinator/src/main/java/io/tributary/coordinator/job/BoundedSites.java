package io.tributary.coordinator.job;

import io.tributary.common.algorithm.Counted;
import io.tributary.common.algorithm.UnweightedMean;
import io.tributary.common.config.Kinds;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.runtime.Logs;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.UploadRow;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The sites whose updates the bounds of the mean cut round after round. It reads the job's signed
 * log, so a restart names the same sites. Used by one thread.
 */
public final class BoundedSites {
  private static final Logger LOG = LoggerFactory.getLogger(BoundedSites.class);

  /** A site is named from so many bounded updates in a row on. */
  private static final int NAMED_FROM = 3;

  /** How many rounds are read back. */
  private static final int WINDOW = 50;

  private final Ledger ledger;
  private final JobRow job;
  private final Map<String, Streak> streaks = new HashMap<>(); // by pseudonym
  private final SortedMap<SiteName, String> named = new TreeMap<>(); // with their pseudonyms
  private int next;

  /** Bounded updates in a row, and the last of them. */
  private record Streak(int updates, long claimed, Counted counted) {
    String sentence() {
      return String.format(
              Locale.ROOT,
              "its last %d updates were bounded: it claimed weight %d, and counted as %d",
              updates,
              claimed,
              counted.weight())
          + (counted.factor() == 1
              ? ""
              : String.format(Locale.ROOT, " with %.2f of its length", counted.factor()));
    }
  }

  /** Reads the newest rounds of a job. */
  public BoundedSites(Ledger ledger, JobRow job) {
    this.ledger = ledger;
    this.job = job;
    this.next = Math.max(1, ledger.head(job.runId()).map(ModelRow::round).orElse(0) + 1 - WINDOW);
    take(ledger.log(job.runId(), next, WINDOW));
  }

  /**
   * Takes in the round that was just published, and logs each site when it is first named.
   *
   * @param entry its entry, if the caller has read that already
   */
  void roundPublished(Optional<SignedStatement> entry) {
    Set<SiteName> before = Set.copyOf(named.keySet());
    take(entry.map(List::of).orElseGet(() -> ledger.log(job.runId(), next, 1)));
    named.forEach((site, pseudonym) -> {
      Streak streak = streaks.get(pseudonym);
      if (!before.contains(site) && reason(site).isPresent()) {
        boolean halved =
            streak.counted().weight() * streak.counted().factor() < streak.claimed() / 2.0;
        Logs.at(
            LOG,
            halved ? Level.WARN : Level.INFO,
            "job={} site={} {}. It is much larger than the others, has other data, or lies: see docs/reference/algorithms.md",
            job.runId(),
            site,
            streak.sentence());
      }
    });
  }

  private void take(List<SignedStatement> entries) {
    for (SignedStatement statement : entries) {
      try {
        add(StatementBodies.entry(statement.getBody()));
      } catch (StatementException e) {
        LOG.debug(
            "job={} log entry {} cannot be read: `log verify` says why", job.runId(), next, e);
      }
      next++;
    }
  }

  private void add(LogEntry entry) {
    Set<String> due = new HashSet<>();
    for (LogEntry.Folded update : entry.folded()) {
      // The unweighted mean counts every claim as 1, which is no bound.
      long claimed = job.spec().aggregator() instanceof UnweightedMean ? 1 : update.weight();
      Streak streak =
          streaks.compute(
              update.pseudonym(),
              (any, before) ->
                  update
                      .counted()
                      .filter(as -> as.weight() < claimed || as.factor() < 1)
                      .map(as -> new Streak(before == null ? 1 : before.updates() + 1, claimed, as))
                      .orElse(null));
      if (streak != null && streak.updates() == NAMED_FROM) {
        due.add(update.pseudonym());
      }
    }
    if (!due.isEmpty()) {
      Pseudonyms pseudonyms = new Pseudonyms(job.pseudonymKey());
      ledger.uploads(job.runId(), entry.sequence()).stream()
          .map(UploadRow::site)
          .filter(site -> due.contains(pseudonyms.of(site)))
          .forEach(site -> named.put(site, pseudonyms.of(site)));
    }
  }

  /** What to say of a site, if its newest updates were all bounded. */
  private Optional<String> reason(SiteName site) {
    return Optional.ofNullable(named.get(site))
        .map(streaks::get)
        .filter(streak -> streak.updates() >= NAMED_FROM)
        .map(Streak::sentence);
  }

  /** The sites of a status, by name, with those that are bounded and the words for it. */
  public List<JobStatus.Site> among(List<JobStatus.Site> sites) {
    SortedMap<String, JobStatus.Site> all = new TreeMap<>();
    sites.forEach(site -> all.put(site.site(), site));
    for (SiteName name : named.keySet()) {
      reason(name)
          .ifPresent(why -> {
            JobStatus.Site site =
                all.getOrDefault(
                    name.value(),
                    new JobStatus.Site(name.value(), false, "idle", null, null, null, 0));
            all.put(
                name.value(),
                Kinds.with(
                    site, "reason", site.reason() == null ? why : site.reason() + "; " + why));
          });
    }
    return List.copyOf(all.values());
  }
}
