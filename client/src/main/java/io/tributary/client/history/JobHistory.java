package io.tributary.client.history;

import io.tributary.client.SiteConfig;
import io.tributary.client.consent.Approvals;
import io.tributary.client.home.SiteHome;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.storage.OwnScores;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.wire.TaskId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Every job that a site was ever offered. It joins the audit, the steward's files, the privacy
 * account and the finished models, and keeps nothing of its own. So a restart changes nothing, and
 * a command sees what the page sees.
 */
public final class JobHistory {
  private final SiteHome home;
  private final Approvals approvals;
  private final AuditedJobs audited;
  private final Map<String, String> scoresByRun = new HashMap<>();

  public JobHistory(SiteConfig site, Approvals approvals) {
    this.home = SiteHome.at(site.homePath());
    this.approvals = approvals;
    this.audited = new AuditedJobs(site.homePath());
  }

  /** Returns the jobs that wait, and then the others, each the newest first. */
  public synchronized List<JobRecord> list(SpendAccount account) {
    audited.readOn();
    Map<String, Approvals.Entry> kept = new LinkedHashMap<>();
    approvals.list().forEach(entry -> kept.put(entry.digest(), entry));
    Map<String, Approvals.Entry> withoutRun = new LinkedHashMap<>(kept);
    Map<String, Double> costs = account.epsilonByRun();
    List<JobRecord> all = new ArrayList<>();
    audited.offers().stream()
        .filter(offer -> offer.run != null)
        .flatMap(offer -> audited.digestsOf(offer.digest))
        .forEach(withoutRun::remove);
    for (Offer offer : audited.offers().reversed()) {
      if (offer.run != null) {
        all.add(record(offer, kept.get(offer.digest), costs.get(offer.run)));
      } else {
        // A plan asks about several forms of a draft, and lays only one before the steward.
        Optional<Approvals.Entry> entry =
            withoutRun.values().stream().filter(it -> it.name().equals(offer.name)).findFirst();
        entry.ifPresent(it -> withoutRun.remove(it.digest()));
        all.add(record(offer, entry.orElse(null), null));
      }
    }
    for (Approvals.Entry file : withoutRun.values()) {
      all.add(
          record(new Offer(file.name(), audited.firstRead(file.digest()).orElse("")), file, null));
    }
    // A job that is still being planned has asked nothing of this site that a person could review.
    all.removeIf(job -> job.state().equals("undecided") && !job.ended() && job.left().isEmpty());
    all.sort(
        Comparator.comparing(JobRecord::waits)
            .thenComparing(job -> Objects.toString(job.offeredAt(), ""))
            .reversed());
    return all;
  }

  /** Returns the newest record of the job that has this digest. */
  public Optional<JobRecord> find(String digest, SpendAccount account) {
    return list(account).stream().filter(job -> job.digest().equals(digest)).findFirst();
  }

  /** Says that the list may lack something, if so. */
  public synchronized Optional<String> damage() {
    return audited.damagedLines() == 0
        ? Optional.empty()
        : Optional.of(
            "%d lines of this site's audit cannot be read, so more may have left than is listed. `tributary audit verify` finds them."
                .formatted(audited.damagedLines()));
  }

  private JobRecord record(Offer offer, Approvals.@Nullable Entry entry, @Nullable Double epsilon) {
    String digest = entry == null ? offer.digest : entry.digest();
    List<JobRecord.Decision> decisions = audited.decisions(digest);
    Optional<Approvals.Entry> kept = Optional.ofNullable(entry);
    String state = state(offer, kept, decisions);
    Optional<JobRecord.Decision> last = decisions.reversed().stream().findFirst();
    return new JobRecord(
        offer.name,
        digest,
        state,
        kept.map(Approvals.Entry::by).or(() -> last.map(JobRecord.Decision::who)).orElse(null),
        kept.map(Approvals.Entry::reason)
            .or(() -> last.map(JobRecord.Decision::reason))
            .orElse(null),
        kept.map(Approvals.Entry::submittedBy).orElse(offer.submittedBy),
        kept.map(Approvals.Entry::purpose).orElse(offer.purpose),
        kept.map(Approvals.Entry::reference).orElse(offer.reference),
        kept.map(Approvals.Entry::question).orElse(null),
        offer.run,
        offer.firstAt.isEmpty() ? null : offer.firstAt,
        state.equals("waits") && offer.run != null
            ? "submitted, and this site does nothing for it yet"
            : offer.progress(),
        offer.hasEnded(),
        decisions,
        offer.declined != null && offer.takesSomeForm
            ? offer.declined + " (it would take another form of the job)"
            : offer.declined,
        offer.left(),
        offer.hasSentResults(),
        epsilon,
        epsilon != null && offer.progress().equals("completed")
            ? "none, since a private job measures only with noise"
            : offer.run == null ? null : scores(offer.run),
        entry != null);
  }

  private static String state(
      Offer offer, Optional<Approvals.Entry> kept, List<JobRecord.Decision> decisions) {
    String decided =
        kept.map(Approvals.Entry::state)
            .orElse(decisions.isEmpty() ? "" : decisions.getLast().did());
    if (decided.equals("refused")) {
      return decided;
    } else if (offer.declined != null && !offer.takesSomeForm) {
      return "declined";
    } else if (decided.equals("approved") || (decided.equals("waits") && !offer.hasEnded())) {
      return decided;
    }
    if (decided.equals("taken") || offer.agreed) {
      return "taken";
    }
    return offer.declined == null ? "undecided" : "declined";
  }

  private @Nullable String scores(String run) {
    try {
      if (TaskId.isRunId(run) && !scoresByRun.containsKey(run)) {
        OwnScores.beside(home.finished().resolve(run))
            .ifPresent(own -> scoresByRun.put(run, own.brief()));
      }
      return scoresByRun.get(run);
    } catch (IOException | UserErrorException e) { // one damaged model must not hide the others
      return "they cannot be read: " + OneLine.of(e);
    }
  }
}
