package io.tributary.coordinator.job;

import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.coordinator.round.EvaluationState;
import io.tributary.coordinator.round.Listing;
import io.tributary.coordinator.round.RoundState;
import io.tributary.coordinator.round.SiteState;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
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

  /**
   * A masked solve that waits for all its sites.
   *
   * @param hasOpenedRows whether a total of their records was opened
   * @param canOpen whether some of them would be enough for secure aggregation
   */
  public record Solve(
      Set<SiteName> sites, boolean hasOpenedRows, Predicate<Set<SiteName>> canOpen) {}

  private final SortedSet<SiteName> connected = new TreeSet<>();
  private final SortedMap<SiteName, String> absent = new TreeMap<>();
  private final RoundZero roundZero;
  private final JobContext context;
  private final RoundHistory history;
  private final RoundPlans plans;
  private final Phases job;
  private @Nullable Runnable cancelGathering; // while named members are waited for
  private @Nullable Runnable afterHold; // while the job waits for further sites

  AwaitedSites(JobContext context, RoundHistory history, RoundPlans plans, Phases job) {
    this.context = context;
    this.history = history;
    this.plans = plans;
    this.job = job;
    this.roundZero = new RoundZero(context, history, connected(), absent(), job::isHalted);
    plans.watch(connected());
  }

  RoundZero roundZero() {
    return roundZero;
  }

  SortedSet<SiteName> connected() {
    return Collections.unmodifiableSortedSet(connected);
  }

  void arrived(SiteName site) {
    connected.add(site);
  }

  void left(SiteName site) {
    connected.remove(site);
  }

  void declined(SiteName site, String why) {
    roundZero.declined(site, why);
    connected.remove(site); // or a phase that begins within this step would draw it
  }

  /** Whether a named member is missing. If so, the wait for it begins. */
  boolean awaitsMembers(Consumer<String> fail) {
    if (roundZero.missingMembers().isEmpty()) {
      return false;
    }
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

  /** Returns the sites that take no task by their own word, and why. */
  Map<SiteName, String> absent() {
    return Collections.unmodifiableMap(absent);
  }

  /**
   * A site has said why it takes no task now; null if it takes them again. The start waits for it
   * only if the quorum needs it.
   */
  public void absent(SiteName site, @Nullable String why) {
    absent.compute(site, (any, before) -> why);
    startWithout(absent.size());
  }

  /** Lets the first evaluation begin without so many sites of the cohort, if the quorum allows. */
  public void startWithout(int sites) {
    if (roundZero.startWithout(sites)) {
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
      roundZero.expect(sites);
      plans.expect(sites);
      next.run();
    }
  }

  /** Some of the sites that a release has counted on are gone again. */
  public void expectAtMost(int sites) {
    if (roundZero.expectAtMost(sites)) {
      gatherAnew();
    }
  }

  /** Whether the job must wait for further sites. If so, its release runs the given step. */
  boolean isHeld(Optional<Set<SiteName>> asked, Runnable then) {
    afterHold = then;
    if (job.isHalted() || !context.gateway().holds(new Hold(asked, history.classes()::lackingAt))) {
      afterHold = null;
      return false;
    }
    context.gateway().needChanged();
    return true;
  }

  /** Lets a job that only evaluates do with fewer sites than its quorum. */
  public void settleFor(int sites) {
    roundZero.settleFor(sites);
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
            || (job.isStarting() && connectedSites < roundZero.quorum())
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
        roundZero.quorum(), site -> true, history.frozen().refusing(), members, members.size());
  }

  public Optional<Solve> waitingSolve() {
    return !job.isHalted() && job.open().orElse(null) instanceof RoundDriver driver
        ? driver.waitingSolve()
        : Optional.empty();
  }

  /** Lets the {@link #waitingSolve} go on with these sites, and returns whether it could now. */
  public boolean goOnWith(Set<SiteName> sites) {
    return job.open().orElse(null) instanceof RoundDriver driver && driver.goOnWith(sites);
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

  /** Whether a site was offered this task, and has not answered yet. */
  public boolean awaitsAnswer(SiteName site, TaskId task) {
    return job.open()
        .filter(phase -> phase.owns(task) && phase.isOpen(site, task))
        .filter(phase ->
            Objects.requireNonNull(phase.state().tasks().get(site)).state()
                instanceof SiteState.Offered)
        .isPresent();
  }

  /**
   * Whether a site may have a task open here. Also while nothing is open yet: a job that is being
   * taken up may go on with the tasks that it had.
   */
  public boolean worksFor(SiteName site) {
    return job.open()
        .map(phase -> phase.state().tasks().get(site))
        .map(task -> task.state().isWorking())
        .orElse(job.open().isEmpty() && afterHold == null);
  }

  /** Whether the job waits for its members only, whom no other job keeps from it. */
  public boolean isOpening() {
    return job.open().filter(phase -> phase.state() instanceof RoundState.Opening).isPresent();
  }

  /** Says which slow sites the job waits for after a default deadline, and for how long. */
  public Optional<Listing> delay() {
    return job.open().filter(any -> !job.isHalted()).flatMap(Phase::delay);
  }

  /** Who is absent, and why, for people. */
  public Optional<Listing> absence() {
    return absent.isEmpty() || job.isHalted() || job.isStarting()
        ? Optional.empty()
        : Optional.of(roundZero.absentSites().after("goes on without ").inOneLine());
  }
}
