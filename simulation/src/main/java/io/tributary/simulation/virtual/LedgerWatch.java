package io.tributary.simulation.virtual;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.ledger.ForwardingLedger;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.TaskRow;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The real ledger, and an ear at it: what is settled there is what the simulation goes by. Sites
 * that dropped out come back when their attempt is settled, and a recorded round is a line of its
 * tables.
 */
final class LedgerWatch extends ForwardingLedger {
  private final Runnable attemptSettled;
  private final Consumer<String> recorded;

  /**
   * Watches a ledger.
   *
   * @param attemptSettled called after an attempt at a round has taken its last update
   * @param recorded called with the record of an attempt, after it is kept
   */
  LedgerWatch(Ledger ledger, Runnable attemptSettled, Consumer<String> recorded) {
    super(ledger);
    this.attemptSettled = attemptSettled;
    this.recorded = recorded;
  }

  @Override
  public void closeAttempt(
      String runId,
      int round,
      int attempt,
      String reason,
      Set<SiteName> contributors,
      List<TaskRow> tasks) {
    super.closeAttempt(runId, round, attempt, reason, contributors, tasks);
    attemptSettled.run();
  }

  @Override
  public void abortAttempt(
      String runId,
      int round,
      int attempt,
      String reason,
      boolean last,
      Set<SiteName> retained,
      List<TaskRow> tasks) {
    super.abortAttempt(runId, round, attempt, reason, last, retained, tasks);
    attemptSettled.run();
  }

  @Override
  public void addRecord(String runId, int round, int attempt, String json) {
    super.addRecord(runId, round, attempt, json);
    recorded.accept(json);
  }

  /** Nobody could resume a simulation, so a pause ends it. */
  @Override
  public void setJobState(String runId, JobState state, String reason) {
    if (state.isPaused()) {
      throw UserErrorException.failed("the simulation cannot go on: " + reason, null);
    }
    super.setJobState(runId, state, reason);
  }
}
