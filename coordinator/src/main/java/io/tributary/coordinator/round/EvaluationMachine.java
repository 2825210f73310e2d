package io.tributary.coordinator.round;

import io.tributary.common.time.Durations;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.EvaluationState.Evaluating;
import io.tributary.coordinator.round.EvaluationState.Finished;
import io.tributary.coordinator.round.EvaluationState.Gathering;
import io.tributary.coordinator.round.EvaluationState.Idle;
import io.tributary.coordinator.round.RoundEffect.Conclude;
import io.tributary.coordinator.round.RoundEffect.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * One federated evaluation as a pure function: every connected site measures the model on its own
 * held-out part and reports a sum.
 *
 * <pre>
 * Idle ───────Began─────────► Gathering | Evaluating | Finished
 * Gathering ──SiteConnected─► Evaluating   the wanted sites are there
 *     └───────TimePassed────► Evaluating   with whoever is there; Finished if none is
 * Evaluating ─any───────────► Finished     no site works any more but those that are not waited for;
 *                                          or a quorum has answered, those of the round too, and
 *                                          the others had as long again; or the deadline passed
 * any but Finished ─Stopped─► Finished
 * </pre>
 *
 * <p>Every connected site is asked, but the next round waits only for those that had a part in this
 * one ({@link SiteTask.Patience}). A site that connects while it is open is asked as well. Attempts
 * are always 1.
 */
public final class EvaluationMachine {
  /** Of every task: an evaluation is not repeated. */
  public static final int ATTEMPT = 1;

  private final EvaluationPlan plan;

  /** Makes the machine of one evaluation. */
  public EvaluationMachine(EvaluationPlan plan) {
    this.plan = plan;
  }

  /** The state before the first event. */
  public EvaluationState initial() {
    return new Idle();
  }

  /** Answers one event. Never throws for an event that does not fit: it is answered or ignored. */
  public Step<EvaluationState, RoundEffect.OfTask> step(
      EvaluationState state, EvaluationEvent event) {
    List<RoundEffect.OfTask> effects = new ArrayList<>();
    EvaluationState next = next(state, event, effects);
    OptionalLong wake = wakeAt(next);
    if (wake.isPresent() && !wake.equals(wakeAt(state))) {
      effects.add(new RoundEffect.WakeAt(wake.getAsLong()));
    }
    return new Step<>(next, effects);
  }

  private EvaluationState next(
      EvaluationState state, EvaluationEvent event, List<RoundEffect.OfTask> effects) {
    if (state instanceof Finished) {
      answer(state.tasks(), event, effects);
      return state;
    }
    if (event instanceof RoundEvent.Stopped stopped) {
      return finish(stopped.reason(), Outcome.WITHDRAWN, state.tasks(), effects);
    }
    if (state instanceof Idle) {
      return event instanceof RoundEvent.Began began
          ? gather(began.connected(), began.nowMillis(), began.nowMillis(), effects)
          : state;
    }
    if (state instanceof Gathering gathering) {
      SortedSet<SiteName> connected = new TreeSet<>(gathering.connected());
      if (event instanceof RoundEvent.SiteConnected joined) {
        connected.add(joined.site());
      } else if (event instanceof RoundEvent.SiteDisconnected gone) {
        connected.remove(gone.site());
      }
      return gather(connected, gathering.sinceMillis(), event.nowMillis(), effects);
    }
    return evaluate((Evaluating) state, event, effects);
  }

  private EvaluationState gather(
      SortedSet<SiteName> connected, long sinceMillis, long now, List<RoundEffect.OfTask> effects) {
    boolean gathered = now - sinceMillis >= plan.gatherMillis();
    if (connected.size() < plan.wantedSites() && !gathered) {
      return new Gathering(connected, sinceMillis);
    }
    if (connected.isEmpty()) {
      return new Finished(
          "no site was connected within " + Durations.ofMillis(plan.gatherMillis()),
          SiteTasks.EMPTY);
    }
    Map<SiteName, SiteTask> tasks = new HashMap<>();
    for (SiteName site : connected) {
      tasks.put(site, plan.offer(site));
      effects.add(new RoundEffect.Offer(site, ATTEMPT));
    }
    return new Evaluating(now, OptionalLong.empty(), SiteTasks.of(tasks), false);
  }

  private EvaluationState evaluate(
      Evaluating state, EvaluationEvent event, List<RoundEffect.OfTask> effects) {
    SiteTasks tasks = state.tasks();
    if (event instanceof RoundEvent.SiteConnected joined) {
      tasks = join(joined.site(), tasks, effects);
    } else if (event instanceof RoundEvent.SiteDisconnected gone) {
      SiteTask task = tasks.get(gone.site());
      if (task != null && task.isAtWork()) {
        tasks = tasks.with(gone.site(), task.lostAt(event.nowMillis() + gone.extraGraceMillis()));
      }
    } else if (event instanceof EvaluationEvent.OfTask taskEvent) {
      SiteTask task = tasks.get(taskEvent.site());
      if (task != null && task.isAtWork()) {
        tasks = tasks.with(taskEvent.site(), advance(task, taskEvent, effects));
      } else {
        answer(tasks, event, effects);
      }
    } else if (event instanceof RoundEvent.Stalled stalled) {
      SiteTasks givenUp = tasks.stalled(stalled.pausesMillis());
      givenUp.forEach((site, task) -> effects.add(Conclude.of(site, task)));
      tasks = tasks.with(givenUp);
    }
    long now = event.nowMillis();
    tasks = tasks.expired(now, plan.rejoinGraceMillis());
    if (tasks.working() == 0
        || (tasks.results() > 0 && tasks.waitedFor() + tasks.hopedFor() == 0)) {
      String reason =
          tasks.working() == 0
              ? "every site has answered or is gone"
              : "every site that is waited for has answered or is gone";
      return finish(reason, Outcome.LATE, tasks, effects);
    }
    long elapsedMillis = now - state.startedMillis();
    boolean pastDeadline = elapsedMillis >= plan.deadlineMillis();
    if (pastDeadline && !plan.overtime().goesOn(tasks, elapsedMillis)) {
      return finish(
          plan.overtime().passed("evaluation deadline", plan.deadlineMillis(), elapsedMillis),
          Outcome.LATE,
          tasks,
          effects);
    }
    Evaluating next =
        new Evaluating(state.startedMillis(), state.enoughMillis(), tasks, pastDeadline);
    if (next.enoughMillis().isEmpty() && tasks.waitedFor() == 0 && isQuorum(tasks)) {
      next = new Evaluating(state.startedMillis(), OptionalLong.of(now), tasks, pastDeadline);
    }
    return next.enoughMillis().isPresent() && now >= patienceEnds(next)
        ? finish("a quorum had answered, the round's sites too", Outcome.LATE, tasks, effects)
        : next;
  }

  /** Whether the evaluation would fall short if it gave up one more task. */
  public boolean needsEveryTask(EvaluationState state) {
    return state.tasks().results() + state.tasks().working() <= neededReports(state.tasks());
  }

  private int neededReports(SiteTasks tasks) {
    long asked =
        tasks.values().stream().filter(task -> !task.isDeclined() && !task.isEjected()).count();
    int forLoss = (int) Math.ceil(plan.quorum() * asked);
    // Work that is not counted looks the same when it hangs, so only an essential report waits for
    // it.
    return plan.overtime().equals(Overtime.FOR_ALL_SITES)
            || tasks.values().stream().anyMatch(EvaluationMachine::countsProgress)
        ? Math.max(plan.overtime().neededResults(), forLoss)
        : forLoss;
  }

  private static boolean countsProgress(SiteTask task) {
    return task.state().isWorking()
        && !(task.state() instanceof SiteState.Evaluating work && work.total() == 0);
  }

  /** Whether enough have answered of those that have or still may. */
  private boolean isQuorum(SiteTasks tasks) {
    return tasks.results() >= plan.quorum() * (tasks.results() + tasks.working());
  }

  private static long patienceEnds(Evaluating state) {
    long enough = state.enoughMillis().getAsLong();
    return enough + Math.max(enough - state.startedMillis(), EvaluationPlan.LEAST_PATIENCE_MILLIS);
  }

  private SiteTasks join(SiteName site, SiteTasks tasks, List<RoundEffect.OfTask> effects) {
    SiteTask task = tasks.get(site);
    if (task != null && !task.isOpen() && !task.isEjected()) {
      effects.add(Conclude.of(site, task)); // it may have gone before it heard
      return tasks;
    }
    effects.add(new RoundEffect.Offer(site, ATTEMPT));
    return tasks.with(site, task == null ? plan.offer(site) : task.reoffered());
  }

  private static SiteTask advance(
      SiteTask task, EvaluationEvent.OfTask event, List<RoundEffect.OfTask> effects) {
    SiteTask next = task;
    if (event instanceof RoundEvent.Ejected) {
      return task.with(SiteState.Refused.ejected());
    } else if (event instanceof RoundEvent.TaskRefused refused) {
      return task.with(SiteState.Refused.declined(refused.reason()));
    } else if (event instanceof RoundEvent.TaskPostponed) {
      return task.postponing();
    } else if (event instanceof RoundEvent.TaskAccepted) {
      return task.state() instanceof SiteState.Offered ? task.with(new SiteState.Accepted()) : task;
    } else if (event instanceof RoundEvent.WorkAdvanced work) {
      return work.total() == 0 && task.state() instanceof SiteState.Evaluating so && so.done() > 0
          ? task // uncounted work leaves the last count standing
          : task.with(new SiteState.Evaluating(work.done(), work.total()));
    } else if (event instanceof EvaluationEvent.Reported reported) {
      next = task.with(new SiteState.Reported(reported.loss()));
    } else if (event instanceof EvaluationEvent.ReportRefused refused) {
      next = task.with(new SiteState.Refused(refused.reason()));
    }
    effects.add(Conclude.of(event.site(), next));
    return next;
  }

  private static Finished finish(
      String reason, Outcome outcome, SiteTasks tasks, List<RoundEffect.OfTask> effects) {
    tasks
        .where(SiteTask::isOpen)
        .forEach((site, task) -> effects.add(new Conclude(site, ATTEMPT, outcome, reason)));
    return new Finished(reason, tasks.mapped((site, task) -> task.closed(reason)));
  }

  /** Answers a report that can no longer change anything, so that its site does not wait. */
  private static void answer(
      SiteTasks tasks, EvaluationEvent event, List<RoundEffect.OfTask> effects) {
    if (event instanceof EvaluationEvent.OfReport report) {
      SiteTask task = tasks.get(report.site());
      effects.add(
          task == null || task.state().isWorking()
              ? new Conclude(report.site(), ATTEMPT, Outcome.LATE, "the evaluation is over")
              : Conclude.of(report.site(), task));
    }
  }

  private OptionalLong wakeAt(EvaluationState state) {
    if (state instanceof Gathering gathering) {
      return OptionalLong.of(gathering.sinceMillis() + plan.gatherMillis());
    }
    if (state instanceof Evaluating evaluating) {
      long deadline =
          evaluating.startedMillis()
              + (evaluating.inOvertime()
                  ? Overtime.limitMillis(evaluating.tasks())
                  : plan.deadlineMillis());
      if (evaluating.enoughMillis().isPresent()) {
        deadline = Math.min(deadline, patienceEnds(evaluating));
      }
      return OptionalLong.of(evaluating.tasks().nextLookMillis(deadline, plan.rejoinGraceMillis()));
    }
    return OptionalLong.empty();
  }
}
