package io.tributary.coordinator.internal.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.SummedValues;
import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.store.Sha256;
import io.tributary.coordinator.job.JobRounds;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.store.ImportedModels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues a new job in place of one that a restore stops. It is a run of its own, so no log gets a
 * second history.
 */
public final class Successors {
  private static final Logger LOG = LoggerFactory.getLogger(Successors.class);
  private static final int MAX_NAME = 63;

  private final Path home;
  private final Ledger ledger;
  private final Audit audit;
  private final Instant overtakenAt;

  /** The home's own jobs are all older than {@code overtakenAt}. */
  public Successors(Path home, Ledger ledger, Audit audit, Instant overtakenAt) {
    this.home = home;
    this.ledger = ledger;
    this.audit = audit;
    this.overtakenAt = overtakenAt;
  }

  /**
   * Returns the successor's name. One that an interrupted command has queued is not queued again.
   */
  public String queue(JobRow job, Instant now) {
    for (int number = 1; ; number++) {
      String suffix = "-restored" + (number == 1 ? "" : "-" + number);
      String name =
          job.name().substring(0, Math.min(job.name().length(), MAX_NAME - suffix.length()))
              + suffix;
      // The same for the same run, which is how a second command knows the first one's work.
      String runId =
          name
              + "."
              + Sha256.hex((job.runId() + overtakenAt).getBytes(StandardCharsets.UTF_8))
                  .substring(0, 8);
      if (ledger.jobNamed(name).isEmpty()) {
        add(runId, rest(job, name), job, now);
      }
      if (ledger.job(runId).isPresent()) {
        return name;
      }
    }
  }

  private void add(String runId, JobSpec spec, JobRow before, Instant now) {
    byte[] pseudonymKey = new byte[Pseudonyms.KEY_BYTES];
    new SecureRandom().nextBytes(pseudonymKey);
    JobRow row =
        new JobRow(
            runId,
            spec.name(),
            spec,
            JobState.QUEUED,
            "",
            ByteString.copyFrom(pseudonymKey),
            now.isAfter(overtakenAt) ? now : overtakenAt);
    audit.require(
        Audit.user(),
        "submitted",
        "run",
        runId,
        "job",
        row.jobDigest().hex(),
        "reason",
        "in place of " + before.runId());
    boolean unusedAdded = ledger.addJob(row);
    ledger.submitter(before.runId()).ifPresent(who -> ledger.keepSubmitter(runId, who));
    if (before.state() == JobState.PAUSED) {
      ledger.setJobState(
          runId,
          JobState.PAUSED,
          before
              .reason()
              .replaceFirst(
                  "^" + JobRow.STRANDED, "$0 for job " + before.name() + ", which it replaces")
              .replace("job resume " + before.name() + "`", "job resume " + spec.name() + "`"));
    }
  }

  /** The remaining rounds from the newest checkpoint, or else the whole job. */
  private JobSpec rest(JobRow job, String name) {
    ObjectNode keys = ConfigReader.readJson(job.spec().toJson(), ObjectNode.class, job.name());
    JobSpec whole = SummedValues.inNewestFormat(read(keys.put("name", name)));
    ModelRow head = ledger.head(job.runId()).orElse(null);
    int done = JobRounds.done(ledger, job);
    if (head == null
        || done == 0
        || whole.analysis() != null
        || whole.asksStatistics()
        || whole.hasOwnModels()) {
      return whole;
    }
    keys.put("rounds", Math.max(1, whole.rounds() - done));
    keys.withObjectProperty("model").put("initial-weights", head.digest());
    try {
      JobSpec rest = SummedValues.inNewestFormat(read(keys));
      ImportedModels.of(home).require(rest);
      return rest;
    } catch (UserErrorException e) {
      LOG.warn(
          "job={} begins anew, because it cannot go on from round {}: {}",
          name,
          done,
          e.getMessage());
      return whole;
    }
  }

  private static JobSpec read(ObjectNode keys) {
    return ConfigReader.readJson(
        keys.toString().getBytes(StandardCharsets.UTF_8), JobSpec.class, "the resubmitted job");
  }
}
