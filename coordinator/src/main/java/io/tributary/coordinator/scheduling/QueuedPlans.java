package io.tributary.coordinator.scheduling;

import io.tributary.common.audit.Audit;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.SiteValues;
import io.tributary.common.stated.Submission;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.planning.Answers;
import io.tributary.coordinator.planning.Facts;
import io.tributary.coordinator.planning.Plan;
import io.tributary.coordinator.planning.Planner;
import io.tributary.coordinator.planning.StartWait;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.sites.ConnectedSites;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.coordinator.views.JobViews;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Does what the {@link Planner} decides for queued jobs. Confined to the owner's thread. */
final class QueuedPlans {
  private static final Logger LOG = LoggerFactory.getLogger(QueuedPlans.class);

  /** By default, a running site finds a restarted coordinator within this time. */
  private static final long RECONNECT_MILLIS = 30_000;

  /** What has happened so far for one job. */
  private static final class Pending {
    final Map<StartWait.Clock, Countdown> clocks = new EnumMap<>(StartWait.Clock.class);
    final Map<StartWait.Clock, Long> millis = new EnumMap<>(StartWait.Clock.class);
    final Set<Plan.Ask> asked = new HashSet<>();
    final Map<Plan.Ask, Answers> answers = new HashMap<>();
    boolean asks; // its newest plan has a question for the sites
    boolean awaitsLimits;
    long uncountedSinceMillis = -1;
    long askAgainMillis;

    Set<StartWait.Clock> over() {
      return clocks.entrySet().stream()
          .filter(clock -> clock.getValue().isOver())
          .map(Map.Entry::getKey)
          .collect(Collectors.toSet());
    }
  }

  final SiteSurvey survey;
  private final Ledger ledger;
  private final Membership membership;
  private final Timer timer;
  private final Supplier<Audit> audit;
  private final Runnable lookAgain;
  private final StoredPlans stored;
  private final long reconnectedMillis;
  private final Map<String, Pending> pending = new HashMap<>(); // by run

  QueuedPlans(
      Path home,
      Ledger ledger,
      ConnectedSites sites,
      Membership membership,
      Timer timer,
      Supplier<Audit> audit,
      Runnable lookAgain) {
    this.survey = new SiteSurvey(home, sites, membership, timer, this::sitesChanged);
    this.ledger = ledger;
    this.membership = membership;
    this.timer = timer;
    this.audit = audit;
    this.lookAgain = lookAgain;
    this.stored = new StoredPlans(home);
    this.reconnectedMillis = timer.nowMillis() + RECONNECT_MILLIS;
  }

  void sitesChanged() {
    if (holdsAny()) {
      lookAgain.run();
    }
  }

  boolean isPolling(JobRow row) {
    Pending job = pending.get(row.runId());
    return job != null && (job.awaitsLimits || !job.asked.isEmpty());
  }

  boolean holdsAny() {
    return !pending.isEmpty();
  }

  /** Ends a job's wait. Returns whether it has used up its time for gathering sites. */
  boolean release(JobRow row) {
    Pending job = pending.remove(row.runId());
    if (job == null) {
      return false;
    }
    boolean over = job.over().contains(StartWait.Clock.GATHERING);
    job.clocks.values().forEach(Countdown::reset);
    // An open cohort gathers its connected sites in any case.
    return over && !stored.openKeys(row).contains(Submission.COHORT);
  }

  /**
   * Returns a queued job as it is to run; empty while it must wait. A refused job begins too, so
   * that it fails with its sites' recorded reasons, and can be resumed once they have mended those.
   */
  Optional<JobRow> settle(JobRow row) {
    Submission job = stored.of(row);
    // A simulation has planned its job already.
    if (!(membership.isDeployed()
            ? Submission.hasDefaults(job.job()) || job.takesValues() || Planner.mayMask(job)
            : job.takesAllSites())
        || ledger.head(row.runId()).isPresent()
        || !ledger.answers(row.runId()).isEmpty()) {
      return Optional.of(row);
    }
    if (!pending.containsKey(row.runId())) {
      membership.refreshExpiries();
    }
    Pending soFar = pending.computeIfAbsent(row.runId(), any -> new Pending());
    if (soFar.answers.size() < soFar.asked.size()) {
      return Optional.empty();
    }
    if (job.hasOpenRate() && awaitsCounts(row, soFar)) {
      return Optional.empty();
    }
    soFar.awaitsLimits = survey.awaitsLimits();
    if (soFar.awaitsLimits) {
      return stays(row, JobViews.ASKS_SITES);
    }
    StartWait clocks =
        new StartWait(
            membership.mode() == Membership.Mode.SERVING,
            SiteWait.waitsForEver(membership, row.spec().round(), stored.statedTimes(row)),
            soFar.over().contains(StartWait.Clock.RECONNECTING)
                ? 0
                : reconnectedMillis - timer.nowMillis(),
            soFar.over());
    Plan plan =
        Planner.plan(
            job,
            new Facts(
                Facts.Purpose.START,
                survey.sites(job),
                soFar.answers,
                Optional.of(clocks).filter(any -> soFar.asked.isEmpty())));
    if (plan instanceof Plan.Decided decided) {
      keep(row, decided.outline());
      return ledger.job(row.runId());
    }
    soFar.asks = plan instanceof Plan.Ask;
    return stays(
        row,
        plan instanceof Plan.Ask question
            ? ask(soFar, question)
            : await(row, job, soFar, (Plan.Wait) plan));
  }

  /** A rate that is fitted to some of the records adds too much noise, so sites are asked again. */
  private boolean awaitsCounts(JobRow row, Pending soFar) {
    long now = timer.nowMillis();
    List<String> uncounted =
        soFar.answers.values().stream()
            .flatMap(each -> each.uncounted().stream())
            .distinct()
            .sorted()
            .toList();
    if (uncounted.isEmpty()) {
      return now < soFar.askAgainMillis;
    } else if (soFar.uncountedSinceMillis < 0) {
      soFar.uncountedSinceMillis = now;
    }
    long waited = now - soFar.uncountedSinceMillis;
    if (waited >= row.spec().round().startWaitMillis()) {
      return false;
    }
    soFar.asked.clear();
    soFar.answers.clear();
    soFar.askAgainMillis = now + Math.clamp(waited / 4, 1_000, 60_000);
    Runnable unusedCancel = timer.schedule(soFar.askAgainMillis, lookAgain);
    var unused =
        stays(
            row,
            "waits for the number of records at %s, on which its noise depends"
                .formatted(Attendance.names(uncounted)));
    return true;
  }

  private Optional<JobRow> stays(JobRow row, String reason) {
    if (!reason.equals(row.reason())) {
      ledger.setJobState(row.runId(), JobState.QUEUED, reason);
    }
    return Optional.empty();
  }

  private String ask(Pending soFar, Plan.Ask question) {
    soFar.asked.add(question);
    var unused =
        survey
            .ask(question)
            .thenAccept(answers -> {
              soFar.answers.put(question, answers);
              Runnable unusedCancel = timer.schedule(timer.nowMillis(), lookAgain);
            });
    return JobViews.ASKS_SITES;
  }

  private String await(JobRow row, Submission job, Pending soFar, Plan.Wait wait) {
    wait.millis().forEach(soFar.millis::putIfAbsent); // a clock keeps its first length
    for (StartWait.Clock clock : StartWait.Clock.values()) {
      soFar
          .clocks
          .computeIfAbsent(
              clock,
              any ->
                  new Countdown(
                      timer,
                      clock == StartWait.Clock.NOTICE ? () -> tellOperator(row, soFar) : lookAgain))
          .runWhile(
              wait.running().contains(clock),
              soFar.millis.getOrDefault(clock, SiteWait.NOTICE_MILLIS));
    }
    return "waits for %s, %s"
        .formatted(
            wait.sites().isEmpty()
                ? "more sites"
                : Attendance.names(
                    wait.sites().stream()
                        .map(site -> site.name() + " (" + site.whyAway() + ")")
                        .toList()),
            job.takesAllSites()
                ? "to start with all its sites"
                : job.takesValues() && SiteValues.hasOpenCategory(job.job())
                    ? "to learn the sites' categories"
                    : "because its defaults depend on the sites");
  }

  private void keep(JobRow row, Plan.Outline plan) {
    boolean changed = !plan.job().equals(row.spec());
    if (changed) {
      ledger.replaceJob(row.runId(), plan.job());
    }
    // After a crash, the job is planned again as it was changed, and that plan lacks the cause.
    if (changed || stored.notes(row).isEmpty()) {
      stored.keepNotes(row.runId(), plan.notes());
    }
    plan.notes().stream()
        .filter(note -> note.warns() && note.kind() != PlanNote.Kind.LEFT_OUT)
        .forEach(note -> LOG.warn("job={} {}", row.name(), note.text()));
  }

  private void tellOperator(JobRow row, Pending soFar) {
    if (soFar.asks || soFar.awaitsLimits) { // they have come, so only a new wait is news
      Optional.ofNullable(soFar.clocks.get(StartWait.Clock.NOTICE)).ifPresent(Countdown::reset);
      return;
    }
    String reason = ledger.job(row.runId()).orElseThrow().reason();
    LOG.warn("job={} {}", row.name(), reason);
    audit.get().event("waits", row.name(), "Job " + row.name() + " " + reason);
  }
}
