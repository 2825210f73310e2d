package io.tributary.coordinator.job;

import com.google.protobuf.ByteString;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.MaskRow;
import io.tributary.coordinator.round.Recovered;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.RoundPlan;
import io.tributary.coordinator.round.RoundState;
import io.tributary.coordinator.round.RoundState.Collecting;
import io.tributary.coordinator.round.SiteTasks;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps in the ledger what a later process needs to go on with a round: its attempts, their tasks,
 * and the time that they have used. Confined to the owner's thread.
 */
@NullMarked
final class AttemptRecorder {
  /** Most of a deadline that a crash can give back. */
  private static final long ELAPSED_INTERVAL_MILLIS = 1_000;

  private final JobContext context;
  private final Ledger ledger;
  private final RoundPlan plan;
  private final ModelReference model;
  private final OpenRound round;
  private Runnable cancelTick = () -> {};

  AttemptRecorder(JobContext context, RoundPlan plan, ModelReference model, OpenRound round) {
    this.context = context;
    this.ledger = context.ledger();
    this.plan = plan;
    this.model = model;
    this.round = round;
  }

  void persist(RoundEffect.Persist effect) {
    String job = context.runId();
    int sequence = plan.round();
    switch (effect) {
      case RoundEffect.OpenAttempt(int attempt, SiteTasks tasks) -> {
        ledger.openAttempt(job, sequence, attempt, model.digest(), AttemptRows.rows(tasks));
        context.crash().reached(CrashMoment.ATTEMPT_OPENED);
      }
      case RoundEffect.ReplaceTasks(int attempt, SiteTasks tasks) -> {
        ledger.replaceTasks(job, sequence, attempt, AttemptRows.rows(tasks));
        context.crash().reached(CrashMoment.ATTEMPT_OPENED);
      }
      case RoundEffect.RefuseTask(SiteName site, int attempt, String reason) ->
          ledger.refuseTask(job, sequence, attempt, site, OneLine.of(reason));
      case RoundEffect.CloseAttempt(int attempt, String why, SiteTasks tasks) -> {
        ledger.closeAttempt(job, sequence, attempt, why, tasks.durable(), AttemptRows.rows(tasks));
        context.crash().reached(CrashMoment.ATTEMPT_CLOSED);
      }
      case RoundEffect.AbortAttempt(int attempt, String why, boolean last, SiteTasks tasks) -> {
        ledger.abortAttempt(
            job, sequence, attempt, why, last, tasks.durable(), AttemptRows.rows(tasks));
        context.crash().reached(CrashMoment.ATTEMPT_ABORTED);
      }
    }
  }

  /** Writes down, again and again, how much of the open attempt's deadline is used up. */
  void tick(RoundState of, Runnable afterEach) {
    cancelTick =
        context
            .timer()
            .schedule(
                context.now() + ELAPSED_INTERVAL_MILLIS,
                () -> { // perhaps too late to have been cancelled
                  RoundState state = round.state();
                  if (!round.isDetached()
                      && state.getClass() == of.getClass()
                      && state.attempt() == of.attempt()) {
                    recordElapsed(state);
                    afterEach.run();
                    tick(of, afterEach);
                  }
                });
  }

  void stopTicking() {
    cancelTick.run();
  }

  void recordElapsed(RoundState of) {
    if (of instanceof Collecting collecting) {
      ledger.recordElapsed(
          context.runId(),
          plan.round(),
          collecting.attempt(),
          Math.max(0, context.now() - collecting.startedMillis()));
    } else if (of instanceof RoundState.Opening open) {
      long millis =
          round.isPausing() ? 0 : context.now() - open.sinceMillis(); // a resumed job waits anew
      ledger.keepMask(
          context.runId(),
          new MaskRow(
              plan.round(),
              MaskRow.Kind.OPENING,
              "",
              ByteString.copyFromUtf8(Long.toString(millis))));
    }
  }

  /** Gives a masked round that had closed the time which its opening has used. */
  Recovered withOpeningTime(Recovered known) {
    return plan.masks().isEmpty() || known.stage() != Recovered.Stage.CLOSED
        ? known
        : Kinds.with(
            known,
            "elapsed-millis",
            JobMasks.row(ledger, context.job(), plan.round(), MaskRow.Kind.OPENING)
                .map(row -> Long.parseLong(row.value().toStringUtf8()))
                .orElse(0L));
  }

  /** Returns an upper bound of the time for which the closed attempt has collected updates. */
  long collectingMillis() {
    return Math.max(
        plan.deadlineMillis(),
        ledger.attempt(context.runId(), plan.round()).orElseThrow().elapsedMillis());
  }
}
