package io.tributary.coordinator.scheduling;

import io.tributary.common.audit.Audit;
import io.tributary.common.job.RoundRules;
import io.tributary.common.stated.Submission;
import io.tributary.common.time.Durations;
import io.tributary.common.time.Timeout;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.coordinator.job.Hold;
import io.tributary.coordinator.job.JobRunner;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.NewestMap;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.round.Attendance.Kind;
import io.tributary.coordinator.round.Attendance.Outlook;
import io.tributary.coordinator.round.Listing;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acts on one job's {@link Attendance}: tells the operator who is missing, lets the job step aside,
 * and ends it when waiting is useless or over. Confined to the owner's thread.
 */
final class SiteWait {
  private static final Logger LOG = LoggerFactory.getLogger(SiteWait.class);

  /** A connection that is replaced within this time calls nobody, and starts no other job. */
  static final long NOTICE_MILLIS = 2_000;

  /** The same event is not repeated sooner, however often a site comes and goes. */
  private static final long REPEAT_MILLIS = 600_000;

  private static final long DELAY_REPEAT_MILLIS = 3_600_000;

  private final JobRow job;
  private final List<String> statedTimes;
  private final JobRunner runner;
  private final JobAnswers answers;
  private final Membership membership;
  private final Timer timer;
  private final Supplier<Audit> audit;
  private final Countdown notice;
  private final Countdown lastAnswers;
  private final Countdown ownWait;
  private final Countdown stewardWait;
  private final Countdown cohortWait;
  private final Countdown repeat;
  private final Map<String, Long> toldAtMillis = new NewestMap<>(64);
  private final Map<TaskId.Kind, Long> delayToldAtMillis = new EnumMap<>(TaskId.Kind.class);
  private Attendance attendance = new Attendance(new TreeMap<>(), 0, false);
  private final boolean takesAllSites;
  private final NeededSites needed;
  private final SolveWait solveWait;
  private boolean settled; // the job is about to end
  private @Nullable Hold hold;
  private Optional<Listing> heldFor = Optional.empty();
  private boolean beforeStart;
  private boolean lacksSites;
  private boolean stepsAside;
  private final Set<SiteName> told = new HashSet<>(); // named since the job began to wait

  private @Nullable String failure;

  /** Calls {@code lookAgain} whenever one of its waits is over. */
  SiteWait(
      JobRow job,
      Set<String> openKeys,
      List<String> statedTimes,
      NeededSites needed,
      SolveWait solveWait,
      JobRunner runner,
      JobAnswers answers,
      Membership membership,
      Timer timer,
      Supplier<Audit> audit,
      Runnable lookAgain) {
    this.job = job;
    this.statedTimes = statedTimes;
    this.runner = runner;
    this.takesAllSites = openKeys.contains(Submission.COHORT);
    this.needed = needed;
    this.solveWait = solveWait;
    this.answers = answers;
    this.membership = membership;
    this.timer = timer;
    this.audit = audit;
    this.notice =
        new Countdown(
            timer,
            () -> {
              membership.refreshExpiries();
              lookAgain.run();
            });
    this.lastAnswers = new Countdown(timer, lookAgain);
    this.ownWait = new Countdown(timer, lookAgain);
    this.stewardWait = new Countdown(timer, lookAgain);
    this.cohortWait = new Countdown(timer, lookAgain);
    this.repeat = new Countdown(timer, lookAgain);
  }

  /** Works out anew where the job stands. Never called from within a job's step. */
  void look() {
    if (settled) {
      return;
    }
    answers.recovered(runner.sites().need()).forEach(runner.inbox()::askAgain);
    attendance = answers.attendance(runner.sites().need(), runner.sites().isOpening());
    if (attendance.outlook() == Outlook.FAILS && lastAnswers.millisLeft().isEmpty()) {
      membership.refresh(); // a site may have been invited meanwhile
      attendance = answers.attendance(runner.sites().need(), runner.sites().isOpening());
    }
    doWithoutDecliningSites();
    String question = solveWait.question();
    if (solveWait.look(attendance)) {
      attendance = answers.attendance(runner.sites().need(), runner.sites().isOpening());
    }
    if (!question.equals(solveWait.question())) {
      told.clear();
    }
    Outlook outlook = outlook();
    lacksSites = outlook != Outlook.RUNS;
    boolean postponed = attendance.count(Kind.POSTPONED) > 0;
    notice.runWhile(lacksSites, NOTICE_MILLIS);
    lookAtHold();
    stepsAside =
        heldFor.isPresent() || holdsStart() || (lacksSites && (postponed || notice.isOver()));
    if (outlook == Outlook.WAITS && notice.isOver()) {
      tellOperator();
    } else {
      told.clear();
    }

    RoundRules rules = job.spec().round();
    boolean blocked = lacksSites && stopsClock() && !runner.sites().isOpening();
    boolean bounded = !waitsForEver() || dependsOnFailingSite();
    long waitMillis = rules.startWaitMillis();
    ownWait.runWhile(blocked && bounded && !postponed, waitMillis);
    stewardWait.runWhile(blocked && bounded, RoundRules.MAX_WAIT_MILLIS);
    lastAnswers.runWhile(outlook == Outlook.FAILS, NOTICE_MILLIS);
    cohortWait.runWhile(!lacksSites && gathersOnlyLostSites(), rules.rejoinGraceMillis());
    if (lastAnswers.isOver() || (outlook == Outlook.FAILS && blocked && !answers.awaitsAny())) {
      giveUp("");
    } else if (ownWait.isOver() || stewardWait.isOver()) {
      giveUp(
          " within "
              + Durations.ofMillis(ownWait.isOver() ? waitMillis : RoundRules.MAX_WAIT_MILLIS));
    } else if (cohortWait.isOver()) {
      runner.sites().startWithout(rules.cohort());
    } else if (takesAllSites) { // it has waited for its absent sites in the queue
      runner
          .sites()
          .startWithout(
              rules.cohort() - attendance.count(Kind.READY) - attendance.count(Kind.ASKED));
    }
  }

  /** Lets a job that has not begun wait until its near repeats are approved. */
  void beforeStart(boolean before) {
    beforeStart = before;
  }

  /** A start without such a site would make every other site approve its absence. */
  boolean holdsStart() {
    return beforeStart && !answers.nearRepeats().isEmpty();
  }

  /** Whether only a person's approval of a near repeat lets the job go on. */
  boolean waitsForRepeat() {
    return holdsStart()
        || !solveWait.question().isEmpty()
        || (lacksSites && !answers.nearRepeats().isEmpty());
  }

  private Outlook outlook() {
    return attendance.outlook() == Outlook.FAILS && solveWait.mayGoOn()
        ? Outlook.WAITS
        : attendance.outlook();
  }

  /** Whether the job must wait for further sites. Called from within its step. */
  boolean holds(Hold point) {
    if (!needed.mayWait()) {
      return false;
    }
    Attendance now = answers.attendance(runner.sites().need(), false);
    boolean holds = needed.cause(point, now, answers).isPresent() || needed.hasNewcomer(point, now);
    hold = holds ? point : null;
    return holds;
  }

  private void lookAtHold() {
    needed.observe(attendance);
    int ready = attendance.count(Kind.READY) + attendance.count(Kind.ASKED);
    runner.sites().expectAtMost(ready);
    if (hold == null) {
      return;
    }
    heldFor =
        needed.hasNewcomer(hold, attendance)
            ? Optional.empty()
            : needed.cause(hold, attendance, answers);
    if (heldFor.isEmpty()) {
      hold = null;
      needed.released(attendance);
      runner.sites().release(attendance.count(Kind.READY));
    } else if (!lacksSites
        && attendance.count(Kind.ASKED) == 0
        && toldAtMillis.putIfAbsent(heldFor.get().text(), timer.nowMillis()) == null) {
      LOG.warn("job={} {}", job.name(), heldFor.get().text());
      audit.get().event("waits", job.name(), "Job " + job.name() + " " + heldFor.get().text());
    }
  }

  /**
   * Without a quorum, resuming only asks the sites again, and the job will still wait for those
   * that it needs.
   */
  void goOnWithoutOthers() {
    beforeStart = false;
    if (!lacksSites) {
      needed.waive();
    }
  }

  /**
   * Statistics and evaluations count whoever answers, unless the job names its sites. If every site
   * that is here declines, and these make a quorum, the job is probably mistyped, and does not wait
   * for the others.
   */
  private void doWithoutDecliningSites() {
    int possible = attendance.sites().size() - attendance.count(Kind.DECLINED);
    if (job.spec().rounds() == 0
        && job.spec().sites() == null
        && possible > 0
        && (possible > attendance.count(Kind.AWAY)
            || attendance.count(Kind.DECLINED) < job.spec().round().quorum())
        && possible < attendance.needed()
        && attendance.sites().size() >= attendance.needed()) {
      runner.sites().settleFor(possible);
      attendance = answers.attendance(runner.sites().need(), false);
    }
  }

  /** No time mends a failing task, so a job does not wait for ever for such a site. */
  private boolean dependsOnFailingSite() {
    int failing = attendance.count(Kind.FAILING);
    int others = attendance.sites().size() - failing - attendance.count(Kind.DECLINED);
    return failing > 0 && (others < attendance.needed() || attendance.count(Kind.AWAY) == 0);
  }

  private boolean waitsForEver() {
    return waitsForEver(membership, job.spec().round(), statedTimes);
  }

  static boolean waitsForEver(Membership membership, RoundRules rules, List<String> statedTimes) {
    return membership.mode() == Membership.Mode.SERVING
        && !statedTimes.contains(Timeout.START_WAIT.key())
        && Timeout.START_WAIT.isDefault(rules.startWaitMillis(), false);
  }

  /** Whether a job with a quorum waits for sites that were here before, not for new ones. */
  private boolean gathersOnlyLostSites() {
    return waitsForEver()
        && !takesAllSites
        && runner.sites().isGatheringCohort()
        && attendance.sites().keySet().stream().filter(membership::wasSeen).count()
            >= job.spec().round().cohort();
  }

  /** Calls the operator when a further site is lost. A steward's wait has an event of its own. */
  private void tellOperator() {
    List<SiteName> lost =
        attendance.sites().entrySet().stream()
            .filter(site ->
                site.getValue().kind() == Kind.AWAY || site.getValue().kind() == Kind.FAILING)
            .map(Map.Entry::getKey)
            .toList();
    boolean uninvited = attendance.sites().size() < attendance.needed() && toldAtMillis.isEmpty();
    if (told.containsAll(lost) && !uninvited) {
      return;
    }
    String awaited = attendance.awaited().text() + solveWait.advice();
    Long last = toldAtMillis.get(awaited);
    long quietMillis = last == null ? 0 : last + REPEAT_MILLIS - timer.nowMillis();
    repeat.reset();
    repeat.runWhile(quietMillis > 0, quietMillis);
    if (quietMillis <= 0) {
      told.addAll(lost);
      toldAtMillis.put(awaited, timer.nowMillis());
      LOG.warn("job={} waits for {}", job.name(), awaited);
      audit.get().event("waits", job.name(), "Job " + job.name() + " waits for " + awaited);
    }
  }

  /** Calls the operator about slow sites. They are slow in every round, so this is rationed. */
  void tellDelay(TaskId.Kind kind, String cause) {
    LOG.info("job={} {}", job.name(), cause);
    Long last = delayToldAtMillis.get(kind);
    if (last == null || timer.nowMillis() - last >= DELAY_REPEAT_MILLIS) {
      delayToldAtMillis.put(kind, timer.nowMillis());
      audit.get().event("waits", job.name(), "Job " + job.name() + " " + cause);
    }
  }

  private void giveUp(String after) {
    settled = true;
    close();
    failure =
        "%s%s: %s. Once the sites are ready, `tributary job resume %s` goes on; a corrected job needs a new name%s"
            .formatted(
                JobRow.STRANDED,
                after,
                attendance.failure().text(),
                job.name(),
                job.spec().protectsRecords()
                    ? ". `tributary job stop` frees the privacy budget that this one has reserved"
                    : "");
    answers.keepStrangers();
    runner.pause(JobRow.STRANDED); // sites hear this, and not each other's reasons
  }

  /** Whether the job leaves its slot to the next one. */
  boolean stepsAside() {
    return stepsAside;
  }

  /** Whether the job's own timeouts must not run. Those of open tasks always do. */
  boolean stopsClock() {
    return (lacksSites || heldFor.isPresent())
        && runner.sites().onlyWaits()
        && (!runner.sites().isOpening()
            || attendance.count(Kind.POSTPONED) > 0
            || (waitsForEver() && job.spec().round().openingMillis() == null));
  }

  /** Whom the job waits for, if it does. */
  Optional<Listing> cause() {
    if (holdsStart()) {
      return Optional.of(Attendance.listing(answers.nearRepeats()).after("waits for "));
    }
    if (lacksSites) {
      return Optional.of(
          outlook() == Outlook.FAILS
              ? attendance.failure()
              : attendance.awaited().after("waits for ").then(solveWait.advice()));
    }
    if (heldFor.isPresent()) {
      return heldFor;
    }
    return runner.sites().isGatheringCohort()
            && attendance.count(Kind.AWAY) > 0
            && attendance.count(Kind.READY) < job.spec().round().cohort()
        ? Optional.of(attendance.awaited().after("waits for "))
        : Optional.empty();
  }

  /** Whether {@link #cause} says that too few sites can ever take part. */
  boolean isHopeless() {
    return lacksSites && outlook() == Outlook.FAILS;
  }

  /** Whether the job has its quorum, and is held for further sites. */
  boolean isOptional() {
    return !lacksSites && heldFor.isPresent();
  }

  /** How long the job still waits, if that wait has an end. */
  Optional<JobStatus.Waiting> waiting() {
    return ownWait.millisLeft().stream()
        .mapToObj(
            left -> new JobStatus.Waiting(attendance.count(Kind.READY), attendance.needed(), left))
        .findFirst();
  }

  /** Returns the sites that cannot take a task now, with the reasons. */
  SortedMap<String, String> missing() {
    SortedMap<String, String> missing = new TreeMap<>();
    attendance
        .sites()
        .forEach((site, standing) -> {
          if (standing.kind() != Kind.READY) {
            missing.put(site.value(), standing.reason());
          }
        });
    return missing;
  }

  /** Why the job was ended here, if it was. */
  Optional<String> failure() {
    return Optional.ofNullable(failure);
  }

  void close() {
    needed.close();
    solveWait.close();
    List.of(notice, lastAnswers, ownWait, stewardWait, cohortWait, repeat)
        .forEach(Countdown::reset);
  }
}
