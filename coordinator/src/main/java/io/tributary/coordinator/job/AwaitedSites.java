package io.tributary.coordinator.job;

import io.tributary.common.config.OneLine;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.EvaluationState;
import io.tributary.coordinator.round.RoundState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Knows which sites a running job has, and which it waits for: the named members of secure
 * aggregation, the cohort of the first evaluation, or further sites at a {@link Hold}. It belongs
 * to the job's thread.
 */
@NullMarked
public final class AwaitedSites {
  /** What waiting needs of the job's phases. */
  interface Phases {
    Optional<Phase> open();

    boolean isStarting();

    boolean isHalted();

    /** Returns the ledger's number of the step in work, or of the last one. */
    int sequence();

    boolean hasRoundsLeft();

    /** Begins the first evaluation, in place of one that still gathers its sites. */
    void beginAnew();
  }

  final SortedSet<SiteName> connected = new TreeSet<>();
  final SortedMap<SiteName, String> absent = new TreeMap<>(); // by their own word, and why
  final RoundZero roundZero;
  private final JobContext context;
  private final RoundHistory history;
  private final RoundPlans plans;
  private final JobInbox inbox;
  private final Phases job;
  private @Nullable Runnable cancelGathering; // while named members are waited for
  private @Nullable Runnable afterHold; // while the job waits for further sites

  AwaitedSites(
      JobContext context, RoundHistory history, RoundPlans plans, JobInbox inbox, Phases job) {
    this.context = context;
    this.history = history;
    this.plans = plans;
    this.inbox = inbox;
    this.job = job;
    this.roundZero = new RoundZero(context, history, connected, absent, job::isHalted);
  }

  /** Whether a named member is missing. If so, the wait for it begins. */
  boolean awaitsMembers(Consumer<String> fail) {
    if (roundZero.missingMembers().isEmpty()) {
      return false;
    }
    inbox.isAnswering = true;
    cancelGathering = roundZero.awaitMembers(fail);
    return true;
  }

  void beginIfMembersAreHere() {
    if (cancelGathering != null && roundZero.missingMembers().isEmpty() && !job.isHalted()) {
      cancelGathering.run();
      cancelGathering = null;
      job.beginAnew();
    }
  }

  List<SiteName> members() {
    return cancelGathering != null && !job.isHalted() ? roundZero.missingMembers() : List.of();
  }

  boolean isOnHold() {
    return afterHold != null;
  }

  /**
   * A site has said why it takes no task now; null if it takes them again. The start waits for it
   * only if the quorum needs it.
   */
  public void absent(SiteName site, String why) {
    absent.compute(site, (any, before) -> why);
    startWithout(absent.size());
  }

  /** Lets the first evaluation begin without so many sites of the cohort, if the quorum allows. */
  public void startWithout(int sites) {
    if (sites > roundZero.maxAbsent) {
      roundZero.maxAbsent = sites;
      gatherAnew();
    }
  }

  /**
   * Ends a {@link Hold}. The next step gathers so many sites, which may be busy with another job.
   */
  public void release(int sites) {
    Runnable next = afterHold;
    afterHold = null;
    if (next != null && !job.isHalted()) {
      roundZero.expected = sites;
      plans.expected = sites;
      next.run();
    }
  }

  /** Some of the sites that a release has counted on are gone again. */
  public void expectAtMost(int sites) {
    if (sites < roundZero.expected) {
      roundZero.expected = sites;
      gatherAnew();
    }
  }

  /** Whether the job must wait for further sites. If so, its release runs the given step. */
  boolean isHeld(Optional<Set<SiteName>> asked, Runnable then) {
    afterHold = then;
    if (job.isHalted() || !context.gateway().holds(new Hold(asked, history.classes::lackingAt))) {
      afterHold = null;
      return false;
    }
    inbox.isAnswering = true;
    context.gateway().needChanged();
    return true;
  }

  /** Lets a job that only evaluates do with fewer sites than its quorum. */
  public void settleFor(int sites) {
    roundZero.quorum = sites;
    roundZero.maxAbsent = context.spec().round().cohort();
    gatherAnew();
  }

  private void gatherAnew() {
    if (isGatheringCohort()) {
      job.beginAnew();
    }
  }

  /** Whether the job waits for its whole cohort before the first evaluation. */
  public boolean isGatheringCohort() {
    return job.sequence() == 0
        && !job.isHalted()
        && job.open().map(Phase::state).orElse(null) instanceof EvaluationState.Gathering;
  }

  /** Whether the job's next step cannot begin until more sites are there. */
  public boolean awaitsSites(int connectedSites) {
    return !job.isHalted()
        && (cancelGathering != null
            || (job.isStarting() && connectedSites < roundZero.quorum)
            || job.open().flatMap(Phase::waiting).isPresent()
            || job.open().map(Phase::state).orElse(null) instanceof EvaluationState.Gathering);
  }

  /** Returns the sites that the open round needs, or else the next one. */
  public SiteNeed need() {
    if (job.isHalted() || (job.open().isEmpty() && cancelGathering == null && afterHold == null)) {
      return SiteNeed.NONE;
    }
    if (job.open().orElse(null) instanceof RoundDriver driver) {
      return driver.need();
    }
    if (job.sequence() > 0 && !job.hasRoundsLeft()) {
      return SiteNeed.NONE;
    }
    Set<SiteName> members =
        job.sequence() == 0 && context.masks().isPresent()
            ? Set.copyOf(JobMasks.named(context.spec()))
            : Set.of();
    return new SiteNeed(
        roundZero.quorum, site -> true, history.frozen().refusing(), members, members.size());
  }

  /** Whether nothing but another site can move the job: no task is open, and no attempt is due. */
  public boolean onlyWaits() {
    return job.open()
        .map(Phase::state)
        .map(now ->
            now instanceof RoundState.Waiting
                || now instanceof RoundState.Opening
                || now instanceof EvaluationState.Gathering)
        .orElse(cancelGathering != null || afterHold != null);
  }

  /** Who is absent, and why, for people. */
  public Optional<String> absence() {
    return absent.isEmpty() || job.isHalted() || job.isStarting()
        ? Optional.empty()
        : Optional.of(OneLine.of("goes on without " + roundZero.absentSites()));
  }
}
