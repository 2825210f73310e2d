package io.tributary.common.job;

import io.tributary.common.model.KebabCase;

/**
 * A job's state as people, programs and sites are told it. It is finer than the state that the
 * ledger stores. Records, JSON and the wire carry its {@link #toString}.
 */
public enum ShownState {
  QUEUED,
  RUNNING,
  /** A job's status has this state and the next two in place of {@link #RUNNING}. */
  STARTING,
  TRAINING,
  EVALUATING,
  /** The job has begun, but cannot advance. Programs and sites are told that it runs. */
  WAITING,
  PAUSING,
  STOPPING,
  PAUSED,
  /** The job goes on when its coordinator is started again. */
  SUSPENDED,
  COMPLETED,
  FAILED,
  STOPPED,
  /** A newer coordinator has sent a state that this version does not know. */
  UNKNOWN;

  private final String word = KebabCase.of(this);

  public static ShownState of(String word) {
    for (ShownState state : values()) {
      if (state.word.equals(word)) {
        return state;
      }
    }
    return UNKNOWN;
  }

  public boolean isEnded() {
    return this == COMPLETED || this == FAILED || this == STOPPED;
  }

  /** Whether the job stays as it is until a person acts. */
  public boolean isAtRest() {
    return isEnded() || this == PAUSED;
  }

  /** Whether a coordinator works on the job, or will as soon as it can advance. */
  public boolean isUnderWay() {
    return switch (this) {
      case RUNNING, STARTING, TRAINING, EVALUATING, WAITING -> true;
      default -> false;
    };
  }

  @Override
  public String toString() {
    return word;
  }
}
