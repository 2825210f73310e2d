package io.tributary.coordinator.round;

import io.tributary.common.random.CounterRandom;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.RoundEffect.Conclude;
import io.tributary.coordinator.round.RoundEffect.Contribution;
import io.tributary.coordinator.round.RoundEffect.Outcome;
import io.tributary.coordinator.round.RoundState.Aborted;
import io.tributary.coordinator.round.RoundState.Aggregating;
import io.tributary.coordinator.round.RoundState.Collecting;
import io.tributary.coordinator.round.RoundState.Committed;
import io.tributary.coordinator.round.RoundState.Roster;
import io.tributary.coordinator.round.RoundState.Selecting;
import io.tributary.coordinator.round.RoundState.Waiting;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * One training round as a pure function {@code (state, event) → (state, effects)}: no clock, no
 * network, no disk. {@code RoundDriver} performs the effects, under Netty or in a test with a fake
 * clock.
 *
 * <pre>
 * Selecting ──Began──────────────► Collecting   enough eligible sites: target are asked
 *     └──────────────────────────► Waiting      too few
 * Waiting ────SiteConnected──────► Collecting   target are there, or quorum after the gather time
 *     └───────TimePassed─────────► Aborted(last)     still no quorum after the start wait
 * Collecting ─Stalled────────────► Collecting   tasks without progress are given up, others asked
 *     ├───────any────────────────► Aggregating  cohort updates are durable; or quorum is met and
 *     │                                         no site is waited for; or the deadline passed with
 *     │                                         quorum
 *     └───────any────────────────► Aborted      deadline without quorum, or no site works any more
 * Collecting ─closes, if masked──► Opening
 * Opening ────Opened─────────────► Aggregating    which now aborts only for the last time
 *     ├───────AggregationFailed──► Aborted(last)  its set cannot change any more
 *     └───────TimePassed─────────► Opening        set aside
 * Aggregating ─Published─────────► Committed
 *     └───────AggregationFailed──► Aborted;  TimePassed beyond its limit ► Aborted(last)
 * Aborted ────TimePassed─────────► Collecting | Waiting | Aggregating  (next attempt, after a pause)
 * Aggregating ─Stopped───────────► Aggregating  it commits or aborts for the last time
 * any other but Committed, Aborted(last) ──Stopped──► Aborted(last)
 * </pre>
 *
 * <p>A default deadline gives way to sites that make progress: see {@link Overtime}.
 *
 * <p>What must outlive a crash is a {@link RoundEffect.Persist} and comes before what it allows:
 * the attempt and each replacement before its offers, a refusal before its answer, the settled
 * cohort before the fold, an abort before any site is told. {@link #resume} goes on from what those
 * effects wrote.
 *
 * <p>An aborted attempt's durable updates are retained and count in the next attempt, which
 * replaces only the missing sites; sites that refused, or whose update failed a check, are not
 * asked again in the round. An ejected site is, as soon as it is readmitted: in the same attempt,
 * if no other could take its place. So is a site that refused, if it connects anew while the round
 * waits for sites: its operator may have made room on its disk. Events are taken one at a time, so
 * the durable update that makes the cohort complete closes the round and never more than {@code
 * cohort} are folded: one that becomes durable after that is late, is not folded, and its site is
 * told so. Every waiting state has a {@link RoundEffect.WakeAt}: with nothing but time passing,
 * every round ends.
 */
public final class RoundMachine {
  private static final long SELECTION = CounterRandom.streamOf("tributary.selection");

  private static final SiteState REPLACED =
      new SiteState.Late("another site was asked in its place while it was ejected");

  /** Ends a round that makes site after site crash. */
  private static final int MAX_ATTEMPTS_WITH_LOST_SITES = 100;

  /** Ends the repeats for a site that is lost again and again. */
  private static final int MAX_ATTEMPTS_FOR_ALL_SITES = 20;

  private final RoundPlan plan;
  private final boolean outlastsLostSites;

  /**
   * Makes the machine of one round. If it outlasts lost sites, an attempt that has lost one does
   * not count. An attempt that a site has postponed never counts.
   */
  public RoundMachine(RoundPlan plan, boolean outlastsLostSites) {
    this.plan = plan;
    this.outlastsLostSites = outlastsLostSites;
  }

  /** The state before the first event. */
  public RoundState initial() {
    return new Selecting(
        new Roster(
            1,
            0,
            Collections.emptySortedSet(),
            SiteTasks.EMPTY,
            SiteTasks.EMPTY,
            plan.unresponsive()));
  }

  /** Answers one event. Never throws for an event that does not fit: it is answered or ignored. */
  public Step<RoundState, RoundEffect> step(RoundState state, RoundEvent event) {
    List<RoundEffect> effects = new ArrayList<>();
    RoundState next = next(state, event, effects);
    OptionalLong wake = wakeAt(next);
    if (wake.isPresent() && !wake.equals(wakeAt(state))) {
      effects.add(new RoundEffect.WakeAt(wake.getAsLong()));
    }
    return new Step<>(next, effects);
  }

  /**
   * Re-opens the round where it stood when its coordinator died: same selection, same updates, the
   * rest of its deadline.
   *
   * @param nowMillis the grace of every site that is not connected starts now
   * @param connected sites connected now
   * @param known what outlived the crash
   */
  public Step<RoundState, RoundEffect> resume(
      long nowMillis, SortedSet<SiteName> connected, Recovered known) {
    List<RoundEffect> effects = new ArrayList<>();
    RoundState next =
        switch (known.stage()) {
          case OPEN -> reopen(nowMillis, connected, known, effects);
          case CLOSED -> refold(nowMillis, connected, known, effects);
          case ABORTED ->
              new Aborted(
                  roster(known, connected), known.reason(), false, nowMillis, known.tasks());
        };
    wakeAt(next).ifPresent(wake -> effects.add(new RoundEffect.WakeAt(wake)));
    return new Step<>(next, effects);
  }

  /**
   * The ledger does not say why earlier attempts failed, so the job gets the benefit of the doubt.
   */
  private Roster roster(Recovered known, SortedSet<SiteName> connected) {
    int ended = known.endedAttempts();
    return known.roster(
        connected, plan, outlastsLostSites && ended < MAX_ATTEMPTS_WITH_LOST_SITES ? ended : 0);
  }

  private RoundState reopen(
      long now, SortedSet<SiteName> connected, Recovered known, List<RoundEffect> effects) {
    Roster roster = roster(known, connected);
    SiteTasks tasks =
        known
            .counting(plan.cohort())
            .mapped((site, task) -> {
              SiteTask mine = task.waitedFor(roster.patience(site));
              return task.state() instanceof SiteState.Offered && !connected.contains(site)
                  ? mine.lostAt(now)
                  : mine;
            });
    boolean inOvertime = known.elapsedMillis() >= plan.deadlineMillis();
    RoundState next =
        settle(
            new Collecting(roster, now - known.elapsedMillis(), tasks, inOvertime), now, effects);
    if (next instanceof Collecting) {
      next.tasks()
          .where(SiteTask::isAtWork)
          .forEach((site, task) -> effects.add(new RoundEffect.Offer(site, task.attempt())));
    }
    return next;
  }

  private RoundState refold(
      long now, SortedSet<SiteName> connected, Recovered known, List<RoundEffect> effects) {
    Roster roster = roster(known, connected);
    List<Contribution> contributions = contributions(known.tasks());
    if (plan.masks().isPresent()) {
      effects.add(new RoundEffect.Open(contributions));
      return new RoundState.Opening(
          roster, now - known.elapsedMillis(), known.reason(), known.tasks());
    }
    if (contributions.size() < plan.quorum()) { // its operator took damaged updates out
      String reason = "only " + contributions.size() + " updates are left of those that closed it";
      boolean last = known.attempt() - roster.excused() >= plan.maxAttempts();
      return abort(roster, now, reason, last, known.tasks(), effects);
    }
    effects.add(new RoundEffect.Fold(known.attempt(), contributions));
    return new Aggregating(roster, now, known.reason(), false, false, known.tasks());
  }

  private RoundState next(RoundState state, RoundEvent event, List<RoundEffect> effects) {
    if (state.isEnded()) {
      answer(state.tasks(), event, effects);
      return state;
    }
    if (event instanceof RoundEvent.Stopped stopped) {
      // The fold is reading the updates and the head may move any moment: that is bounded and is
      // finished, so that the record says what became of the model.
      return state instanceof Aggregating aggregating
          ? aggregating.stoppedAfterwards()
          : stop(state, stopped, effects);
    }
    if (state instanceof Collecting collecting) {
      return collect(collecting, event, effects);
    }
    if (state instanceof Aggregating aggregating) {
      return aggregate(aggregating, event, effects);
    }
    answer(state.tasks(), event, effects);
    long now = event.nowMillis();
    if (state instanceof Selecting) {
      return event instanceof RoundEvent.Began began
          ? start(state.roster().connectedTo(began.connected()), now, now, effects)
          : state;
    }
    Roster roster = state.roster().after(event);
    if (state instanceof RoundState.Opening opening) {
      return open(opening, roster, event, effects);
    }
    if (state instanceof Waiting waiting) {
      Roster there =
          event instanceof RoundEvent.SiteConnected come ? roster.askingAgain(come.site()) : roster;
      return start(there, waiting.sinceMillis(), now, effects);
    }
    Aborted aborted = (Aborted) state;
    return now - aborted.sinceMillis() >= plan.retryPauseMillis()
        ? start(roster.nextAttempt(), now, now, effects)
        : new Aborted(roster, aborted.reason(), false, aborted.sinceMillis(), aborted.tasks());
  }

  /** Selects if enough sites are there, waits if not, gives up when the wait is over. */
  private RoundState start(Roster roster, long sinceMillis, long now, List<RoundEffect> effects) {
    int eligible = roster.eligibleCount();
    int retained = roster.retained().size();
    int wanted = retained >= plan.cohort() ? 0 : plan.target() - retained;
    boolean gathered = now - sinceMillis >= plan.gatherMillis();
    int lackingMembers = plan.lackingMembers(roster.connected());
    if (lackingMembers == 0
        && (eligible >= wanted || (gathered && retained + eligible >= plan.quorum()))) {
      SortedSet<SiteName> selected = select(roster, roster.eligible(), wanted);
      Map<SiteName, SiteTask> offered = new HashMap<>();
      selected.forEach(site -> offered.put(site, roster.offer(site)));
      SiteTasks tasks = roster.retained().with(offered);
      effects.add(new RoundEffect.OpenAttempt(roster.attempt(), roster.known(tasks)));
      selected.forEach(site -> effects.add(new RoundEffect.Offer(site, roster.attempt())));
      return settle(new Collecting(roster, now, tasks, false), now, effects);
    }
    if (now - sinceMillis >= plan.startWaitMillis()) {
      String reason =
          lackingMembers > 0
              ? "%s members with their keys are needed, but within %s only these were there: %s"
                  .formatted(
                      plan.masks().orElseThrow().threshold(),
                      Durations.ofMillis(plan.startWaitMillis()),
                      plan.masks().orElseThrow().members().stream()
                          .filter(site -> roster.connected().contains(site))
                          .toList())
              : "only %s of at least %s sites could take part within %s"
                  .formatted(
                      retained + eligible,
                      plan.quorum(),
                      Durations.ofMillis(plan.startWaitMillis()));
      // No site is at work, and there is nothing to record: the attempt was not opened.
      return new Aborted(roster, reason, true, now, roster.retained());
    }
    return new Waiting(roster, sinceMillis);
  }

  private SortedSet<SiteName> select(Roster roster, SortedSet<SiteName> from, int count) {
    SortedSet<SiteName> first = new TreeSet<>(plan.stillAtWork());
    first.removeIf(site -> !from.contains(site) || roster.unresponsive().contains(site));
    SortedSet<SiteName> rest = first.isEmpty() ? from : new TreeSet<>(from);
    if (!first.isEmpty()) {
      rest.removeAll(first);
    }
    SortedSet<SiteName> selected =
        select(plan.seed(), plan.round(), roster.attempt(), first, count, Set.of());
    selected.addAll(
        select(
            plan.seed(),
            plan.round(),
            roster.attempt(),
            rest,
            count - selected.size(),
            roster.unresponsive()));
    return selected;
  }

  /**
   * Chooses {@code count} of the eligible sites, or all if there are fewer; one of the last only
   * when there is no other. The same ones for the same arguments, whatever order sites connected
   * in.
   */
  static SortedSet<SiteName> select(
      long seed,
      int round,
      int attempt,
      SortedSet<SiteName> eligible,
      int count,
      Set<SiteName> last) {
    List<SiteName> sorted = new ArrayList<>(eligible);
    int[] order =
        new CounterRandom(CounterRandom.deriveSeed(seed, round, attempt), SELECTION)
            .permutation(sorted.size());
    return Arrays.stream(order)
        .mapToObj(sorted::get)
        .sorted(Comparator.comparing(last::contains)) // stable: false comes first
        .limit(count)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private RoundState collect(Collecting state, RoundEvent event, List<RoundEffect> effects) {
    if (event instanceof RoundEvent.Stalled stalled) {
      return replace(state, stalled, effects);
    }
    SiteTasks tasks = state.tasks();
    Roster roster = state.roster().after(event);
    if (event instanceof RoundEvent.SiteConnected connected) {
      SiteName site = connected.site();
      SiteTask task = tasks.get(site);
      if (task != null && task.isEjected()) {
        task = task.with(isShort(tasks) ? new SiteState.Offered() : REPLACED);
        tasks = tasks.with(site, task); // for good: what it is told now stays true
        effects.add(new RoundEffect.ReplaceTasks(roster.attempt(), roster.known(tasks)));
      }
      if (task != null) {
        tasks = tasks.with(site, welcomeBack(site, task, effects));
      }
    } else if (event instanceof RoundEvent.SiteDisconnected disconnected) {
      SiteTask task = tasks.get(disconnected.site());
      if (task != null && task.isAtWork()) {
        tasks =
            tasks.with(
                disconnected.site(),
                task.lostAt(event.nowMillis() + disconnected.extraGraceMillis()));
      }
    } else if (event instanceof RoundEvent.OfTask taskEvent) {
      SiteTask task = tasks.get(taskEvent.site());
      if (task != null && task.attempt() == taskEvent.attempt() && task.isOpen()) {
        tasks =
            tasks.with(
                taskEvent.site(),
                plan.overtime().awaitedIfAdvancing(advance(task, taskEvent, effects)));
        if (event instanceof RoundEvent.Ejected) {
          List<RoundEffect> offers = new ArrayList<>();
          tasks = askOthers(roster, tasks, 1, offers);
          if (!offers.isEmpty()) {
            effects.add(new RoundEffect.ReplaceTasks(roster.attempt(), roster.known(tasks)));
            effects.addAll(offers);
          }
        }
      } else {
        answer(tasks, event, effects);
      }
    }
    return settle(
        new Collecting(roster, state.startedMillis(), tasks, state.inOvertime()),
        event.nowMillis(),
        effects);
  }

  /** Whether no site could be asked in the place of a site that was given up. */
  private boolean isShort(SiteTasks tasks) {
    return tasks.values().stream()
            .filter(task -> !(task.state() instanceof SiteState.Late))
            .filter(task -> !task.isEjected())
            .count()
        < plan.target();
  }

  /** Gives up the tasks that stand still, and asks sites that have none in their place. */
  private RoundState replace(
      Collecting state, RoundEvent.Stalled event, List<RoundEffect> effects) {
    SiteTasks before = state.tasks();
    SiteTasks givenUp = before.stalled(event.pausesMillis());
    Roster roster = state.roster();
    SiteTasks tasks = before;
    if (!givenUp.isEmpty()) {
      roster = roster.distrusting(givenUp.keySet());
      List<RoundEffect> offers = new ArrayList<>();
      tasks = askOthers(roster, before.with(givenUp), givenUp.size(), offers);
      effects.add(new RoundEffect.ReplaceTasks(roster.attempt(), roster.known(tasks)));
      givenUp.forEach((site, task) ->
          release(site, before.get(site), Outcome.LATE, task.state().reason(), effects));
      effects.addAll(offers);
    }
    return settle(
        new Collecting(roster, state.startedMillis(), tasks, state.inOvertime()),
        event.nowMillis(),
        effects);
  }

  /** Adds tasks for sites that have none, in place of some that are given up. */
  private SiteTasks askOthers(Roster roster, SiteTasks tasks, int count, List<RoundEffect> offers) {
    SortedSet<SiteName> free = roster.eligible();
    free.removeAll(tasks.keySet());
    SiteTasks all = tasks;
    for (SiteName site : select(roster, free, count)) {
      all = all.with(site, roster.offer(site));
      offers.add(new RoundEffect.Offer(site, roster.attempt()));
    }
    return all;
  }

  /** Decides after every event whether the round goes on, closes or aborts. */
  private RoundState settle(Collecting found, long now, List<RoundEffect> effects) {
    Roster roster = found.roster();
    SiteTasks tasks = found.tasks().expired(now, plan.rejoinGraceMillis());
    int durable = tasks.results();
    long elapsedMillis = now - found.startedMillis();
    boolean pastDeadline = elapsedMillis >= plan.deadlineMillis();
    boolean inOvertime = pastDeadline && plan.overtime().goesOn(tasks, elapsedMillis);
    boolean overdue = pastDeadline && !inOvertime;
    Roster next = roster;
    String closing;
    if (durable >= plan.cohort()) {
      closing = SiteState.Late.HAD_ENOUGH + " " + (durable == 1 ? "update" : durable + " updates");
    } else if (overdue) {
      closing =
          plan.overtime().passed(SiteState.Late.DEADLINE, plan.deadlineMillis(), elapsedMillis)
              + ", and "
              + arrived(durable);
      next = overdue(roster, tasks, effects);
    } else if (tasks.working() == 0) {
      closing = arrived(durable) + ", and no more were expected";
    } else if (tasks.waitedFor() == 0 && durable >= plan.quorum()) {
      closing = "the round stopped waiting for stalled sites, and " + arrived(durable);
    } else {
      return new Collecting(roster, found.startedMillis(), tasks, inOvertime);
    }
    if (plan.asksLostSitesAgain()
        && durable < plan.cohort()
        && roster.attempt() < MAX_ATTEMPTS_FOR_ALL_SITES
        && tasks.values().stream().anyMatch(task -> task.state() instanceof SiteState.Dropped)) {
      return abort(next.excusing(), now, closing, false, tasks, effects);
    }
    if (durable < plan.quorum()) {
      String reason = closing + "; the quorum is " + plan.quorum();
      Roster counted = excuses(roster.attempt(), tasks) ? next.excusing() : next;
      boolean last =
          isLast(roster, tasks)
              || (found.inOvertime() && overdue && elapsedMillis >= Overtime.LIMIT_MILLIS);
      boolean outOfTime =
          last
              && plan.resumable()
              && (overdue
                  || tasks.values().stream()
                      .anyMatch(task -> task.state() instanceof SiteState.Late));
      Aborted aborted = abort(counted, now, reason, last && !outOfTime, tasks, effects);
      if (outOfTime) {
        effects.add(new RoundEffect.OutOfTime(aborted.tasks()));
      }
      return aborted;
    }
    return close(next, now, closing, tasks, effects);
  }

  private String arrived(int updates) {
    return (updates == 0 ? "no update" : updates + " of " + plan.cohort() + " updates")
        + " had arrived";
  }

  /** Whether the round would fall short if it gave up one more task. */
  public boolean needsEveryTask(RoundState state) {
    SiteTasks tasks = state.tasks();
    return tasks.results() + tasks.working() + spareSites(state.roster(), tasks)
        <= Math.max(plan.quorum(), plan.overtime().neededResults());
  }

  private static long spareSites(Roster roster, SiteTasks tasks) {
    return roster.eligible().stream()
        .filter(site -> !tasks.containsKey(site) && !roster.unresponsive().contains(site))
        .count();
  }

  /** An attempt in which a site declined does not count, unless that site was asked again. */
  private boolean isLast(Roster roster, SiteTasks tasks) {
    if (excuses(roster.attempt(), tasks)) {
      return false;
    }
    int counted = roster.attempt() - roster.excused();
    if (outlastsLostSites) {
      return counted >= plan.maxAttempts();
    }
    long declined =
        roster.known(tasks).values().stream()
            .filter(SiteTask::isDeclined)
            .map(SiteTask::attempt)
            .distinct()
            .count();
    return counted - declined >= plan.maxAttempts();
  }

  private boolean excuses(int attempt, SiteTasks tasks) {
    return hasLostSite(attempt, tasks)
        || (outlastsLostSites
            && attempt < MAX_ATTEMPTS_WITH_LOST_SITES
            && tasks.values().stream().anyMatch(SiteTask::isDeclined));
  }

  /** Whether an attempt without a quorum is repeated in any case, because it has lost a site. */
  public boolean hasLostSite(int attempt, SiteTasks tasks) {
    return attempt < MAX_ATTEMPTS_WITH_LOST_SITES
        && tasks.values().stream()
            .filter(task -> outlastsLostSites || task.postponed())
            .anyMatch(task -> task.isAway() || task.state() instanceof SiteState.Dropped);
  }

  private RoundState open(
      RoundState.Opening state, Roster roster, RoundEvent event, List<RoundEffect> effects) {
    long now = event.nowMillis();
    if (event instanceof RoundEvent.Opened) {
      effects.add(new RoundEffect.Fold(state.attempt(), contributions(state.tasks())));
      return new Aggregating(roster, now, state.closing(), false, true, state.tasks());
    }
    if (event instanceof RoundEvent.AggregationFailed failed) {
      return abort(roster, now, failed.reason(), true, state.tasks(), effects);
    }
    if (event instanceof RoundEvent.TimePassed && now >= wakeAt(state).orElseThrow()) {
      effects.add(new RoundEffect.SetAside());
    }
    return new RoundState.Opening(roster, state.sinceMillis(), state.closing(), state.tasks());
  }

  private RoundState aggregate(Aggregating state, RoundEvent event, List<RoundEffect> effects) {
    Roster roster = state.roster().after(event);
    if (event instanceof RoundEvent.Folded folded
        && folded.attempt() == state.attempt()
        && !state.folded()) {
      effects.add(new RoundEffect.Publish(state.attempt()));
      return state.publishing(roster);
    }
    if (event instanceof RoundEvent.Published published
        && published.attempt() == state.attempt()
        && state.folded()) {
      return commit(state, published, effects);
    }
    if (event instanceof RoundEvent.AggregationFailed failed
        && failed.attempt() == state.attempt()) {
      boolean last = state.stopping() || state.attempt() - roster.excused() >= plan.maxAttempts();
      return abort(roster, event.nowMillis(), failed.reason(), last, state.tasks(), effects);
    }
    if (event.nowMillis() - state.sinceMillis() >= plan.aggregationLimitMillis()) {
      String reason =
          "aggregating and publishing the model took more than "
              + Durations.ofMillis(plan.aggregationLimitMillis());
      return abort(roster, event.nowMillis(), reason, true, state.tasks(), effects);
    }
    answer(state.tasks(), event, effects);
    return state.connectedTo(roster);
  }

  /** When the state needs to hear of the time; every state that can last has one. */
  private OptionalLong wakeAt(RoundState state) {
    if (state instanceof Waiting waiting) {
      return OptionalLong.of(
          waiting.sinceMillis()
              + (waiting.there() >= plan.quorum()
                      && plan.lackingMembers(waiting.roster().connected()) == 0
                  ? plan.gatherMillis()
                  : plan.startWaitMillis()));
    }
    if (state instanceof Collecting collecting) {
      long deadline =
          collecting.startedMillis()
              + (collecting.inOvertime()
                  ? Overtime.limitMillis(collecting.tasks())
                  : plan.deadlineMillis());
      return OptionalLong.of(collecting.tasks().nextLookMillis(deadline, plan.rejoinGraceMillis()));
    }
    if (state instanceof RoundState.Opening opening) {
      return OptionalLong.of(opening.sinceMillis() + plan.masks().orElseThrow().openingMillis());
    }
    if (state instanceof Aggregating aggregating) {
      return OptionalLong.of(aggregating.sinceMillis() + plan.aggregationLimitMillis());
    }
    if (state instanceof Aborted aborted && !aborted.last()) {
      return OptionalLong.of(aborted.sinceMillis() + plan.retryPauseMillis());
    }
    return OptionalLong.empty();
  }

  // ---- how an attempt ends: what is persisted first, then who is told what ----

  /**
   * Who is still awaited at the deadline has held the attempt up, whatever progress it reported.
   */
  private static Roster overdue(Roster roster, SiteTasks tasks, List<RoundEffect> effects) {
    Set<SiteName> awaited = tasks.where(task -> task.state().isWorking()).keySet();
    effects.add(new RoundEffect.Overdue(awaited));
    return roster.distrusting(awaited);
  }

  private RoundState close(
      Roster roster, long now, String closing, SiteTasks tasks, List<RoundEffect> effects) {
    SiteTasks ended = tasks.mapped((site, task) -> task.closed(closing));
    effects.add(new RoundEffect.CloseAttempt(roster.attempt(), closing, roster.known(ended)));
    tasks.forEach((site, task) -> release(site, task, Outcome.LATE, closing, effects));
    if (plan.masks().isPresent()) {
      effects.add(new RoundEffect.Open(contributions(ended)));
      return new RoundState.Opening(roster, now, closing, ended);
    }
    effects.add(new RoundEffect.Fold(roster.attempt(), contributions(ended)));
    return new Aggregating(roster, now, closing, false, false, ended);
  }

  private static List<Contribution> contributions(SiteTasks tasks) {
    List<Contribution> contributions = new ArrayList<>();
    tasks.forEach((site, task) -> {
      if (task.state() instanceof SiteState.Durable durable) {
        contributions.add(new Contribution(site, task.attempt(), durable.receipt()));
      }
    });
    return List.copyOf(contributions);
  }

  private static Committed commit(
      Aggregating state, RoundEvent.Published published, List<RoundEffect> effects) {
    SiteTasks tasks =
        state
            .tasks()
            .mapped((site, task) ->
                task.state() instanceof SiteState.Durable durable
                    ? task.with(new SiteState.Folded(durable.receipt()))
                    : task);
    effects.add(
        new RoundEffect.RecordAttempt(
            state.attempt(), Optional.of(published.modelDigest()), state.closing(), tasks));
    return new Committed(state.roster(), published.modelDigest(), tasks);
  }

  /** An opened attempt fails: that is durable before any site is told and anything is erased. */
  private static Aborted abort(
      Roster roster,
      long now,
      String reason,
      boolean last,
      SiteTasks tasks,
      List<RoundEffect> effects) {
    SiteTasks ended = tasks.mapped((site, task) -> task.closed(reason));
    effects.add(new RoundEffect.AbortAttempt(roster.attempt(), reason, last, roster.known(ended)));
    effects.add(new RoundEffect.RecordAttempt(roster.attempt(), Optional.empty(), reason, ended));
    tasks.forEach((site, task) -> release(site, task, Outcome.WITHDRAWN, reason, effects));
    Roster next =
        new Roster(
            roster.attempt(),
            roster.excused(),
            roster.connected(),
            tasks.where(SiteTask::isDurable),
            roster.excluded().with(tasks.where(SiteTask::isExcluding)),
            roster.unresponsive());
    return new Aborted(next, reason, last, now, ended);
  }

  private static Aborted stop(
      RoundState state, RoundEvent.Stopped stopped, List<RoundEffect> effects) {
    return state instanceof Collecting || state instanceof RoundState.Opening
        ? abort(state.roster(), stopped.nowMillis(), stopped.reason(), true, state.tasks(), effects)
        : new Aborted(state.roster(), stopped.reason(), true, stopped.nowMillis(), state.tasks());
  }

  // ---- how one site's task moves ----

  /** Offers an open task again under its old key, or repeats how it ended. */
  private static SiteTask welcomeBack(SiteName site, SiteTask task, List<RoundEffect> effects) {
    if (task.isOpen()) {
      effects.add(new RoundEffect.Offer(site, task.attempt()));
      return task.reoffered();
    }
    effects.add(Conclude.of(site, task)); // it may have gone before it heard
    return task;
  }

  /** Moves an open task by one message of its site or by the check of its update. */
  private static SiteTask advance(
      SiteTask task, RoundEvent.OfTask event, List<RoundEffect> effects) {
    if (event instanceof RoundEvent.UpdateDurable durable) {
      SiteTask done = task.with(new SiteState.Durable(durable.receipt()));
      effects.add(Conclude.of(event.site(), done));
      return done;
    }
    if (event instanceof RoundEvent.UpdateRefused refused) {
      SiteTask done = task.with(new SiteState.Refused(refused.reason()));
      effects.add(new RoundEffect.RefuseTask(event.site(), task.attempt(), done.state().reason()));
      effects.add(Conclude.of(event.site(), done));
      effects.add(new RoundEffect.EraseUpload(event.site(), task.attempt()));
      return done;
    }
    if (event instanceof RoundEvent.Ejected) {
      SiteTask done = task.with(SiteState.Refused.ejected());
      effects.add(new RoundEffect.RefuseTask(event.site(), task.attempt(), done.state().reason()));
      effects.add(new RoundEffect.EraseUpload(event.site(), task.attempt()));
      return done;
    }
    if (event instanceof RoundEvent.TaskPostponed) {
      return task.postponing();
    }
    if (task.lostAtMillis().isPresent()) {
      return task; // a word from a connection that is gone
    }
    if (event instanceof RoundEvent.TaskRefused refused) {
      SiteTask done = task.with(SiteState.Refused.declined(refused.reason()));
      effects.add(new RoundEffect.RefuseTask(event.site(), task.attempt(), done.state().reason()));
      return done;
    }
    if (event instanceof RoundEvent.TaskAccepted) {
      return task.state() instanceof SiteState.Offered ? task.with(new SiteState.Accepted()) : task;
    }
    if (event instanceof RoundEvent.WorkAdvanced work) {
      return task.state() instanceof SiteState.Uploading
          ? task // the work is over: its last word came late
          : task.with(new SiteState.Training(work.done(), work.total()));
    }
    RoundEvent.UploadAdvanced upload = (RoundEvent.UploadAdvanced) event;
    return task.with(new SiteState.Uploading(upload.doneBytes(), upload.totalBytes()));
  }

  /** Tells an open task's site that nothing is expected from it any more. */
  private static void release(
      SiteName site, SiteTask task, Outcome outcome, String reason, List<RoundEffect> effects) {
    if (task.isOpen()) {
      effects.add(new Conclude(site, task.attempt(), outcome, reason));
      effects.add(new RoundEffect.EraseUpload(site, task.attempt()));
    }
  }

  /** Answers a message that can no longer change anything, so that its site does not wait. */
  private static void answer(SiteTasks tasks, RoundEvent event, List<RoundEffect> effects) {
    if (event instanceof RoundEvent.OfUpload upload) {
      SiteName site = upload.site();
      SiteTask task = tasks.get(site);
      if (task != null && task.attempt() == upload.attempt() && !task.isOpen()) {
        effects.add(Conclude.of(site, task));
      } else {
        String reason = "the round does not take this update any more";
        effects.add(new Conclude(site, upload.attempt(), Outcome.LATE, reason));
        effects.add(new RoundEffect.EraseUpload(site, upload.attempt()));
      }
    }
  }
}
