package io.tributary.coordinator.ledger;

import io.tributary.common.job.ShownState;
import java.util.Set;

/** Where a job stands in the coordinator's life. */
public enum JobState {
  /** Submitted; waits for its turn. */
  QUEUED,
  /** Runs, or ran when the coordinator stopped: it goes on at the next start. */
  RUNNING,
  /** Held back by its operator until resumed. */
  PAUSED,
  /** It has failed for lack of sites, or of time. Its work stays, and it can be resumed. */
  STRANDED,
  /** All rounds are committed. */
  COMPLETED,
  /** A round failed for good. */
  FAILED,
  /** Ended by its operator. */
  STOPPED;

  /** Every state. */
  public static final Set<JobState> ALL = Set.of(values());

  /** The states of jobs to which nothing can happen any more. */
  public static final Set<JobState> ENDED = Set.of(COMPLETED, FAILED, STOPPED);

  /** The others. */
  public static final Set<JobState> LIVE = Set.of(QUEUED, RUNNING, PAUSED, STRANDED);

  public ShownState shown() {
    return this == STRANDED ? ShownState.FAILED : ShownState.valueOf(name());
  }

  /** Whether only its operator lets it go on. */
  public boolean isPaused() {
    return this == PAUSED || this == STRANDED;
  }

  /** Whether nothing can happen to it any more. */
  public boolean isEnded() {
    return ENDED.contains(this);
  }
}
