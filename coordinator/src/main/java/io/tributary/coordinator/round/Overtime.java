package io.tributary.coordinator.round;

import io.tributary.common.time.Durations;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a round or an evaluation go on after its deadline, while sites are still working on it. A
 * task without progress is given up as at any other time.
 *
 * @param neededResults how many results the phase cannot do without; 0 if the deadline is firm
 */
@NullMarked
public record Overtime(int neededResults) {
  public static final Overtime NONE = new Overtime(0);
  public static final Overtime FOR_ALL_SITES = new Overtime(Integer.MAX_VALUE);

  /** The longest time for work that is not counted, which looks the same when it hangs. */
  public static final int LIMIT_DAYS = 7;

  public static final long LIMIT_MILLIS = LIMIT_DAYS * 86_400_000L;

  /** Counted work has no limit, but every phase has a time at which it ends. */
  private static final long NEVER_MILLIS = 3_650 * 86_400_000L;

  /** The same for another number of results. A firm deadline stays firm. */
  public Overtime until(int results) {
    return neededResults == 0 ? this : new Overtime(results);
  }

  /** Returns how long a task can count at most. */
  public long longestMillis(long deadlineMillis) {
    return neededResults == 0 ? deadlineMillis : NEVER_MILLIS;
  }

  boolean goesOn(SiteTasks tasks, long elapsedMillis) {
    return neededResults > 0 && (tasks.working() == 0 || elapsedMillis < limitMillis(tasks));
  }

  /** Otherwise one stall would shut the slowest site out of all later rounds. */
  SiteTask awaitedIfAdvancing(SiteTask task) {
    return neededResults > 0
            && task.state() instanceof SiteState.Training
            && task.state().done() > 0
        ? task.waitedFor(SiteTask.Patience.FULL)
        : task;
  }

  static long limitMillis(SiteTasks tasks) {
    return tasks.values().stream()
            .map(SiteTask::state)
            .anyMatch(state -> state.isWorking() && !isUncounted(state))
        ? NEVER_MILLIS
        : LIMIT_MILLIS;
  }

  private static boolean isUncounted(SiteState state) {
    return state.total() == 0
        && (state instanceof SiteState.Training || state instanceof SiteState.Evaluating);
  }

  /** Says for people which time has ended a phase. */
  String passed(String deadline, long deadlineMillis, long elapsedMillis) {
    return neededResults > 0 && elapsedMillis >= LIMIT_MILLIS
        ? "the limit of " + LIMIT_DAYS + " days for work without counted progress passed"
        : "the " + deadline + " of " + Durations.ofMillis(deadlineMillis) + " passed";
  }
}
