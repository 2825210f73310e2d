package io.tributary.coordinator.round;

import io.tributary.common.tls.SiteName;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What a machine wants done; the driver does it, in this order. A message that gets lost is sent
 * again when its site comes back; a {@link Persist} that got lost did not happen, and nothing that
 * follows it in the list did either. Site and attempt together name a task: the attempt is the one
 * in which it was offered.
 */
public sealed interface RoundEffect {

  /** The effects that a federated evaluation has as well. */
  sealed interface OfTask extends RoundEffect permits Offer, Conclude, WakeAt {}

  /**
   * The effects that are durable before the next effect is performed: whatever sites are told and
   * whatever is erased stands in the ledger first. Their tasks are every selected site's, every
   * retained one's, and those that were refused in an earlier attempt.
   */
  sealed interface Persist extends RoundEffect
      permits OpenAttempt, RefuseTask, ReplaceTasks, CloseAttempt, AbortAttempt {}

  /** An attempt starts. */
  record OpenAttempt(int attempt, SiteTasks tasks) implements Persist {}

  /** A site refused its task, or its update failed a check: it is not asked again in the round. */
  record RefuseTask(SiteName site, int attempt, String reason) implements Persist {}

  /** Tasks of the open attempt that stalled are given up, and other sites are asked instead. */
  record ReplaceTasks(int attempt, SiteTasks tasks) implements Persist {}

  /**
   * It is settled which updates are folded: those that are durable.
   *
   * @param closing why the attempt closed
   * @param tasks as they ended
   */
  record CloseAttempt(int attempt, String closing, SiteTasks tasks) implements Persist {}

  /**
   * An attempt that was opened has failed. Updates that are durable stay for the next one.
   *
   * @param last whether the round has failed with it
   * @param tasks as they ended
   */
  record AbortAttempt(int attempt, String reason, boolean last, SiteTasks tasks)
      implements Persist {}

  /** Send the task to the site. */
  record Offer(SiteName site, int attempt) implements OfTask {}

  /**
   * Tell the site how its task ended; keep the answer for when it is not connected.
   *
   * @param reason why, empty when accepted
   * @param receipt of the accepted update
   */
  record Conclude(
      SiteName site, int attempt, Outcome outcome, String reason, Optional<UpdateReceipt> receipt)
      implements OfTask {
    /** Of a task without an accepted update. */
    public Conclude(SiteName site, int attempt, Outcome outcome, String reason) {
      this(site, attempt, outcome, reason, Optional.empty());
    }

    /** What the site of an ended task is told, every time it asks. */
    static Conclude of(SiteName site, SiteTask task) {
      SiteState state = task.state();
      Outcome outcome = Outcome.LATE;
      if (task.receipt().isPresent() || state instanceof SiteState.Reported) {
        outcome = Outcome.ACCEPTED;
      } else if (state instanceof SiteState.Refused) {
        outcome = Outcome.REFUSED;
      }
      return new Conclude(site, task.attempt(), outcome, state.reason(), task.receipt());
    }
  }

  /** How a task ended, as the site is told. */
  enum Outcome {
    /** The result counts. */
    ACCEPTED,
    /** The result failed a check. */
    REFUSED,
    /** The round closed without it. */
    LATE,
    /** The task was taken back. */
    WITHDRAWN
  }

  /** Send {@link RoundEvent.TimePassed} at this time; replaces any earlier wish. */
  record WakeAt(long atMillis) implements OfTask {}

  /**
   * The deadline ends the attempt, which has waited for these sites until then: they count like
   * sites that stalled. Comes before the attempt's record, which names them.
   */
  record Overdue(Set<SiteName> sites) implements RoundEffect {}

  /**
   * Fold these updates, then send {@link RoundEvent.Folded} or {@link
   * RoundEvent.AggregationFailed}.
   *
   * @param contributions in the order of site names, each site once
   */
  record Fold(int attempt, List<Contribution> contributions) implements RoundEffect {}

  /**
   * Ask the members to open this set, then send {@link RoundEvent.Opened} or {@link
   * RoundEvent.AggregationFailed}.
   */
  record Open(List<Contribution> contributions) implements RoundEffect {}

  /** The members have not answered in time: pause the job. */
  record SetAside() implements RoundEffect {}

  /** The last attempt has ended with these tasks, for lack of time: keep the round for a resume. */
  record OutOfTime(SiteTasks tasks) implements RoundEffect {}

  /** One update of a fold; its attempt may be an earlier one. */
  record Contribution(SiteName site, int attempt, UpdateReceipt receipt) {}

  /**
   * Publish what was folded, then send {@link RoundEvent.Published} or {@link
   * RoundEvent.AggregationFailed}.
   */
  record Publish(int attempt) implements RoundEffect {}

  /**
   * The site's update is no longer needed. Never one that was accepted: those are erased with their
   * round, when its end is durable.
   */
  record EraseUpload(SiteName site, int attempt) implements RoundEffect {}

  /**
   * Write down for people how an attempt ended that was opened; once for each.
   *
   * @param modelDigest of the published model, if the attempt was committed
   * @param reason why it was aborted or closed
   * @param tasks every selected site and every retained one
   */
  record RecordAttempt(int attempt, Optional<String> modelDigest, String reason, SiteTasks tasks)
      implements RoundEffect {}
}
