package io.tributary.coordinator.round;

import io.tributary.common.time.Durations;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a round or an evaluation go on after its deadline, while it lacks results that sites are
 * still working on. A task without progress is given up as at any other time.
 *
 * @param neededResults how many results end the overtime; 0 if the deadline is firm
 */
@NullMarked
public record Overtime(int neededResults) {
  public static final Overtime NONE = new Overtime(0);
  public static final Overtime FOR_ALL_SITES = new Overtime(Integer.MAX_VALUE);

  /** The longest time for one attempt. A site could claim progress for ever. */
  public static final int LIMIT_DAYS = 7;

  public static final long LIMIT_MILLIS = LIMIT_DAYS * 86_400_000L;

  /** The same for another number of results. A firm deadline stays firm. */
  public Overtime until(int results) {
    return neededResults == 0 ? this : new Overtime(results);
  }

  /** Returns how long a task can count at most. */
  public long longestMillis(long deadlineMillis) {
    return neededResults == 0 ? deadlineMillis : LIMIT_MILLIS;
  }

  boolean goesOn(SiteTasks tasks, long elapsedMillis) {
    return tasks.results() < neededResults && elapsedMillis < LIMIT_MILLIS;
  }

  /** Says for people which time has ended a phase. */
  String passed(String deadline, long deadlineMillis, long elapsedMillis) {
    return neededResults > 0 && elapsedMillis >= LIMIT_MILLIS
        ? "the limit of " + LIMIT_DAYS + " days for slow sites passed"
        : "the " + deadline + " of " + Durations.ofMillis(deadlineMillis) + " passed";
  }
}
