package io.tributary.coordinator.ledger;

import com.google.protobuf.ByteString;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobStudy;
import io.tributary.common.job.ShownState;
import io.tributary.common.wire.Digest;
import java.time.Instant;

/**
 * A submitted job.
 *
 * @param runId the job's name, a dot and eight hexadecimal digits drawn at submission, so that no
 *     update of another job of the same name can ever be taken for one of this; the run id on the
 *     wire
 * @param name the job's name, once in a ledger
 * @param spec what to do
 * @param jobJson the job in the very bytes that were written down when it was submitted, in which
 *     sites get it and of which its log names the digest: another version may spell the same job
 *     otherwise, with a key that this one did not know. They lack the job's study
 * @param state where it stands
 * @param reason why it is paused or has ended; empty otherwise
 * @param pseudonymKey 32 secret bytes: sites' names in the transparency log are keyed with it
 * @param submittedAt by the coordinator's clock
 */
public record JobRow(
    String runId,
    String name,
    JobSpec spec,
    ByteString jobJson,
    JobState state,
    String reason,
    ByteString pseudonymKey,
    Instant submittedAt) {
  /** How the reason of a stranded job begins. */
  public static final String STRANDED = "too few sites";

  /** A job that is submitted to this version. */
  public JobRow(
      String runId,
      String name,
      JobSpec spec,
      JobState state,
      String reason,
      ByteString pseudonymKey,
      Instant submittedAt) {
    this(
        runId,
        name,
        spec,
        ByteString.copyFrom(JobStudy.without(spec).toJson()),
        state,
        reason,
        pseudonymKey,
        submittedAt);
  }

  /** SHA-256 of the job as it was written down: what every entry of the job's log names. */
  public Digest jobDigest() {
    return Digest.sha256(jobJson.toByteArray());
  }

  /** The same run with other settings. */
  JobRow with(JobSpec other) {
    return new JobRow(runId, name, other, state, reason, pseudonymKey, submittedAt);
  }

  /** Whether an earlier release has given its name to another run. */
  public boolean isReplaced() {
    return !name.equals(spec.name());
  }

  /** The same in another state. */
  public JobRow in(JobState otherState, String otherReason) {
    return new JobRow(
        runId, name, spec, jobJson, otherState, otherReason, pseudonymKey, submittedAt);
  }

  public boolean isStranded() {
    return state == JobState.STRANDED;
  }

  /** Returns the state that people and sites are told. */
  public ShownState shownState() {
    return state.shown();
  }
}
