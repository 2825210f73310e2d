package io.tributary.coordinator.round;

import java.util.Locale;

/** Where a round or an evaluation stands. */
public sealed interface PhaseState permits RoundState, EvaluationState {
  /**
   * Its own name, in lower case: people see it, and it is part of the admin API's contract. Rename
   * no state lightly.
   */
  default String label() {
    return getClass().getSimpleName().toLowerCase(Locale.ROOT);
  }

  /** Which attempt, from 1. */
  int attempt();

  /** Every site that has a task, and where it stands. */
  SiteTasks tasks();

  /** Whether nothing can happen any more. */
  default boolean isEnded() {
    return false;
  }

  /** Whether the phase goes on after its deadline: see {@link Overtime}. */
  default boolean inOvertime() {
    return false;
  }
}
