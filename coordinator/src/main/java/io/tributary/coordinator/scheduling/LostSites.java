package io.tributary.coordinator.scheduling;

import io.tributary.common.audit.Audit;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.round.Attendance;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the operator of the sites that a job goes on without, once for each absence that outlasts
 * {@code round.rejoin-grace-millis}. Confined to the owner's thread.
 */
final class LostSites {
  private static final Logger LOG = LoggerFactory.getLogger(LostSites.class);

  private final JobRow job;
  private final JobAnswers answers;
  private final Membership membership;
  private final Timer timer;
  private final Supplier<Audit> audit;
  private final Countdown next;
  private final Map<SiteName, Long> dueMillis = new HashMap<>();
  private final Set<SiteName> told = new HashSet<>();

  LostSites(
      JobRow job,
      JobAnswers answers,
      Membership membership,
      Timer timer,
      Supplier<Audit> audit,
      Runnable lookAgain) {
    this.job = job;
    this.answers = answers;
    this.membership = membership;
    this.timer = timer;
    this.audit = audit;
    this.next = new Countdown(timer, lookAgain);
  }

  /** A job that does not go on has the event of {@link SiteWait} instead. */
  void look(boolean goesOn) {
    long now = timer.nowMillis();
    Set<SiteName> lost = answers.lost();
    told.retainAll(lost);
    dueMillis.keySet().retainAll(lost);
    lost.stream()
        .filter(site -> !told.contains(site))
        .forEach(site -> dueMillis.putIfAbsent(site, now + job.spec().round().rejoinGraceMillis()));
    if (next.isOver()) {
      next.reset();
      if (goesOn) {
        tell(now, "goes on");
      }
    }
    // The lower bound gathers the losses of a large federation into few events.
    long soonest = dueMillis.values().stream().min(Long::compare).orElse(now);
    next.runWhile(goesOn && !dueMillis.isEmpty(), Math.max(SiteWait.NOTICE_MILLIS, soonest - now));
  }

  /** A short job may complete within a site's grace. */
  void close(boolean completed) {
    next.reset();
    if (completed) {
      tell(Long.MAX_VALUE, "ended");
    }
  }

  private void tell(long untilMillis, String verb) {
    var due =
        dueMillis.entrySet().stream()
            .filter(site -> site.getValue() <= untilMillis)
            .map(Map.Entry::getKey)
            .toList();
    if (due.isEmpty()) {
      return;
    }
    membership.refreshExpiries();
    SortedMap<String, String> reasons = new TreeMap<>();
    for (SiteName site : due) {
      dueMillis.remove(site);
      told.add(site);
      if (answers.mayCallOperator(site)) {
        reasons.put(site.value(), membership.whyAway(site));
      }
    }
    if (!reasons.isEmpty()) {
      String news = verb + " without " + Attendance.listed(reasons);
      LOG.warn("job={} {}", job.name(), news);
      audit.get().event("lost", job.name(), "Job " + job.name() + " " + news);
    }
  }
}
