package io.tributary.coordinator.job;

import com.google.protobuf.ByteString;
import io.tributary.common.config.OneLine;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Farewell;
import io.tributary.common.wire.v1.LogEntries;
import io.tributary.common.wire.v1.OutcomeCode;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.TaskOutcome;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.UpdateReceipt;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the ledger answers sites, the same every time and after every restart: what became of an
 * update, and the entries of a job's transparency log.
 */
public final class LedgerAnswers {
  private static final Logger LOG = LoggerFactory.getLogger(LedgerAnswers.class);

  /** Most entries in one message. */
  public static final int MAX_ENTRIES = 64;

  /** Tags, lengths and the run id of the message around the entries. */
  private static final int ENVELOPE_BYTES = 256;

  private static final int ENTRY_OVERHEAD_BYTES = 8;

  private final Ledger ledger;
  private final WireLimits limits;

  /** Answers from this ledger, in control frames of that size. */
  public LedgerAnswers(Ledger ledger, WireLimits limits) {
    this.ledger = ledger;
    this.limits = limits;
  }

  /** Entries from one on, as many as one control frame holds; nothing if there are none. */
  public Optional<Envelope> entries(String runId, int from, int most) {
    List<SignedStatement> entries = ledger.log(runId, from, most);
    LogEntries.Builder message = LogEntries.newBuilder().setRunId(runId);
    int bytes = ENVELOPE_BYTES;
    for (SignedStatement entry : entries) {
      bytes += entry.getSerializedSize() + ENTRY_OVERHEAD_BYTES;
      if (bytes > limits.maxControlFrameBytes()) {
        break;
      }
      message.addEntries(entry);
    }
    if (message.getEntriesCount() > 0) {
      return Optional.of(Envelope.newBuilder().setLogEntries(message).build());
    }
    if (!entries.isEmpty()) {
      LOG.warn(
          "job={} log entry {} is larger than a control frame of {} bytes: not sent",
          runId,
          from,
          limits.maxControlFrameBytes());
    }
    return Optional.empty();
  }

  /** How a site's training task ended, if an update of it was ever committed. */
  public Optional<TaskOutcome> ofUpload(SiteName site, TaskId task) {
    if (task.kind() != TaskId.Kind.TRAIN || task.round() == 0) {
      return Optional.empty();
    }
    return ledger
        .upload(task.runId(), task.round(), site)
        .filter(upload -> upload.attempt() == task.attempt())
        .map(upload ->
            switch (upload.state()) {
              case COMMITTED, FOLDED -> accepted(task, AttemptRows.receipt(upload));
              case LATE -> ended(task, OutcomeCode.OUTCOME_CODE_LATE, upload.reason());
              case DISCARDED -> ended(task, OutcomeCode.OUTCOME_CODE_WITHDRAWN, upload.reason());
            });
  }

  /** The outcome with the receipt of a site's update, if that round has folded one. */
  public Optional<TaskOutcome> ofFolded(SiteName site, String runId, int round) {
    return ledger
        .upload(runId, round, site)
        .filter(upload -> upload.state() == UploadRow.State.FOLDED)
        .map(upload ->
            accepted(
                new TaskId(runId, round, upload.attempt(), TaskId.Kind.TRAIN),
                AttemptRows.receipt(upload)));
  }

  /** The answer to a durable update: the same bytes every time. */
  static TaskOutcome accepted(TaskId task, UpdateReceipt receipt) {
    return TaskOutcome.newBuilder()
        .setKey(task.toProto())
        .setCode(OutcomeCode.OUTCOME_CODE_ACCEPTED)
        .setUpdateDigest(ByteString.copyFrom(Digest.fromHex(receipt.updateDigest()).bytes()))
        .setWeight(receipt.weight())
        .setReceipt(receipt.statement())
        .build();
  }

  /** The answer to a task that ended without an accepted result. */
  public static TaskOutcome ended(TaskId task, OutcomeCode code, String reason) {
    return TaskOutcome.newBuilder()
        .setKey(task.toProto())
        .setCode(code)
        .setReason(OneLine.of(reason))
        .build();
  }

  /** What sites are told when a job has ended. */
  public static Envelope jobEnded(Ledger ledger, JobRow job, BestRound best) {
    Farewell.Builder farewell =
        Farewell.newBuilder()
            .setRunId(job.runId())
            .setCompleted(job.state() == JobState.COMPLETED)
            .setStopped(job.state() == JobState.STOPPED)
            .setReason(OneLine.of(job.reason()));
    best.kept(true)
        .filter(any -> farewell.getCompleted())
        .ifPresent(kept ->
            farewell.setModel(JobRounds.finished(ledger, job, kept).setJobJson(job.jobJson())));
    return Envelope.newBuilder().setFarewell(farewell).build();
  }
}
