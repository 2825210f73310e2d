package io.tributary.coordinator.round;

import io.tributary.common.tls.SiteName;
import java.util.Collections;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;

/** The states of a federated evaluation; {@link EvaluationMachine} lists the transitions. */
public sealed interface EvaluationState extends PhaseState {
  @Override
  default int attempt() {
    return EvaluationMachine.ATTEMPT;
  }

  /** Asked sites and where they stand. */
  @Override
  default SiteTasks tasks() {
    return SiteTasks.EMPTY;
  }

  /** Nothing has happened yet. */
  record Idle() implements EvaluationState {}

  /** Waiting for sites; these are connected. */
  record Gathering(SortedSet<SiteName> connected, long sinceMillis) implements EvaluationState {
    /** Copies the sites. */
    public Gathering {
      connected = Collections.unmodifiableSortedSet(new TreeSet<>(connected));
    }
  }

  /**
   * Sites are at work.
   *
   * @param startedMillis when they were asked
   * @param enoughMillis since when all that must answer have done so
   * @param tasks every asked site
   */
  record Evaluating(
      long startedMillis, OptionalLong enoughMillis, SiteTasks tasks, boolean inOvertime)
      implements EvaluationState {}

  /** Over, with or without reports; the reason why it closed is for people. */
  record Finished(String reason, SiteTasks tasks) implements EvaluationState {
    @Override
    public boolean isEnded() {
      return true;
    }
  }
}
