package io.tributary.coordinator.job;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.RoundStep;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.time.Timeout;
import io.tributary.common.wire.WireLimits;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.round.Overtime;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Everything a job works with: one place to swap the world for a fake one.
 *
 * @param wallClock for time stamps in records; all else goes by the timer
 * @param journal is given the records of ended attempts
 * @param crash is called at the moments at which a crash would hurt most
 * @param masks of a masked job, unless a simulation leaves them out
 * @param takesTickets see {@link RemoteSum}
 * @param statedTimes the keys under {@code round} whose default value the job has stated
 */
record JobContext(
    JobRow job,
    WireLimits limits,
    Pace pace,
    PendingWork pending,
    Timer timer,
    Clock wallClock,
    SiteGateway gateway,
    UploadStore uploads,
    ModelStore models,
    Ledger ledger,
    Consumer<RoundRecord> journal,
    CrashPoint crash,
    ActivityMeter activity,
    ProgressWatch progress,
    Forecast forecast,
    Optional<JobMasks> masks,
    boolean takesTickets,
    List<String> statedTimes) {

  private static final RoundRules DEFAULTS = RoundRules.builder().cohort(1).build();
  private static final long MAX_GRACE_MILLIS = 600_000;

  /** Whether a lost site never uses up the last attempt. A job's own bound holds regardless. */
  boolean outlastsLostSites() {
    return gateway.waitsForSites() && spec().round().maxAttempts().equals(DEFAULTS.maxAttempts());
  }

  /** Whether a time gives way to slow sites. Simulated sites are late only by design. */
  boolean isFlexible(Timeout timeout, Long storedMillis) {
    return gateway.waitsForSites()
        && !statedTimes.contains(timeout.key())
        && timeout.isDefault(
            storedMillis, spec().model().base() != null || spec().compare() != null);
  }

  /** Returns the wanted overtime, unless the deadline is firm or nothing else ends a hung task. */
  Overtime overtime(Timeout deadline, long storedMillis, Overtime wanted) {
    Long stallMillis = spec().round().stallMillis();
    return isFlexible(deadline, storedMillis)
            && (stallMillis == null || stallMillis < Overtime.LIMIT_MILLIS)
        ? wanted
        : Overtime.NONE;
  }

  /**
   * A large site needs minutes to restart, and has much work saved. So in fine-tuning the default
   * grace grows to half the time that sites have computed.
   */
  long extraGraceMillis() {
    RoundRules rules = spec().round();
    return !spec().files().isEmpty()
            && isFlexible(Timeout.DEADLINE, rules.deadlineMillis())
            && rules.rejoinGraceMillis().equals(DEFAULTS.rejoinGraceMillis())
        ? Math.max(
            0,
            Math.min(MAX_GRACE_MILLIS, activity.busyMillis(now()) / 2) - rules.rejoinGraceMillis())
        : 0;
  }

  JobSpec spec() {
    return job.spec();
  }

  /** On the wire, in the ledger and in the logs. */
  String runId() {
    return job.runId();
  }

  /** Monotonic milliseconds. */
  long now() {
    return timer.nowMillis();
  }

  RoundProgram program() {
    return RoundProgram.of(spec());
  }

  /** Length of what a site uploads. */
  long uploadBytes(RoundStep step) {
    return takesTickets && step.payload().isUpdate()
        ? RemoteSum.TICKET_BYTES
        : step.bytes() + masks.map(known -> known.members().trailerBytes()).orElse(0);
  }

  UploadStore.Content content(RoundStep step) {
    return takesTickets || step.summed().isPresent()
        ? UploadStore.Content.OPAQUE
        : UploadStore.Content.VALUES;
  }
}
