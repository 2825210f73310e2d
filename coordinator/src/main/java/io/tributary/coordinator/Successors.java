package io.tributary.coordinator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.DpSgd;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.store.Sha256;
import io.tributary.coordinator.job.JobRounds;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.store.ImportedModels;
import io.tributary.coordinator.store.StoredHistories;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.coordinator.views.JobHistories;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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
  private final Map<String, Integer> shownRounds;

  /**
   * The home's own jobs are all older than {@code overtakenAt}.
   *
   * @param shownRounds by run, the last round that the site which noticed the restore knows of
   */
  public Successors(
      Path home,
      Ledger ledger,
      Audit audit,
      Instant overtakenAt,
      Map<String, Integer> shownRounds) {
    this.home = home;
    this.ledger = ledger;
    this.audit = audit;
    this.overtakenAt = overtakenAt;
    this.shownRounds = shownRounds;
  }

  /** Counts further lost rounds that another site shows later, so that the stated epsilon grows. */
  public static synchronized void noteLateEvidence(Path home, Map<String, Integer> shownRounds) {
    StoredHistories stored = new StoredHistories(home);
    shownRounds.forEach((run, round) -> {
      if (stored.releasedRounds(run).filter(counted -> counted <= round).isPresent()) {
        stored.keepReleasedRounds(run, round + 1);
        LOG.warn(
            "job={} had reached round {}, more than its restore allowed for: `tributary job show` gives its successor's larger epsilon",
            run,
            round);
      }
    });
  }

  /** Sites may have sent their updates for one round more than anybody shows. */
  private int releasedRounds(JobRow job) {
    if (ledger.head(job.runId()).isEmpty() && !shownRounds.containsKey(job.runId())) {
      return 0;
    }
    return Math.max(JobRounds.done(ledger, job), shownRounds.getOrDefault(job.runId(), 0)) + 1;
  }

  private boolean hasSpentEpsilon(JobRow job) {
    return job.spec().protectsRecords() && releasedRounds(job) > 0;
  }

  private double epsilonLeft(JobRow job) {
    return DpSgd.of(job.spec()).epsilonLeftAfter(releasedRounds(job));
  }

  /**
   * Returns the successor's name, or nothing if a private job has no epsilon left. One that an
   * interrupted command has queued is not queued again.
   */
  public Optional<String> queue(JobRow job, Instant now) {
    if (hasSpentEpsilon(job) && epsilonLeft(job) == 0) {
      return Optional.empty();
    }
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
        return Optional.of(name);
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
    keepHistory(row, before);
    StoredPlans stored = new StoredPlans(home);
    stored.keepStatedTimes(row, stored.statedTimes(before));
    stored.keepNotes(runId, stored.notes(before));
    stored
        .stated(before)
        .ifPresent(stated -> stored.keepStated(runId, statedOf(spec, stated, before.spec())));
    boolean unusedAdded = ledger.addJob(row);
    ledger.submitter(before.runId()).ifPresent(who -> ledger.keepSubmitter(runId, who));
    if (spec.protectsRecords() && !shownRounds.containsKey(before.runId())) {
      ledger.setJobState(
          runId,
          JobState.PAUSED,
          "no site has shown how much epsilon job %s spent after the backup: compare `tributary client budget` at its sites, and then run `tributary job resume %s`"
              .formatted(before.name(), spec.name()));
    } else if (before.state().isPaused()) {
      ledger.setJobState(
          runId,
          before.state(),
          before
              .reason()
              .replaceFirst(
                  "^" + JobRow.STRANDED, "$0 for job " + before.name() + ", which it replaces")
              .replace("job resume " + before.name() + "`", "job resume " + spec.name() + "`"));
    }
  }

  /** A successor states what its job did, and what {@link #rest} has changed. */
  private static StatedJob statedOf(JobSpec successor, StatedJob stated, JobSpec before) {
    Map<String, String> changes = new HashMap<>();
    for (String key : List.of("name", "rounds", "privacy.epsilon", "model.initial-weights")) {
      JsonNode value = JobKeys.at(JobKeys.of(successor), key);
      if (!value.equals(JobKeys.at(JobKeys.of(before), key))) {
        changes.put(key, value.toString());
      }
    }
    return stated
        .edited(List.of(), changes, "--resubmit", successor.name())
        .continuing(stated, before);
  }

  private void keepHistory(JobRow successor, JobRow before) {
    JobHistories histories = new JobHistories(ledger, home);
    StoredHistories stored = new StoredHistories(home);
    boolean continues =
        !Objects.equals(
            successor.spec().model().initialWeights(), before.spec().model().initialWeights());
    ModelHistory start =
        continues || before.spec().protectsRecords()
            ? histories.at(before, ledger.head(before.runId()).map(ModelRow::digest).orElse(null))
            : histories.startOf(before);
    if (before.spec().protectsRecords()) { // even with no round so far: a site may show some later
      var interruption = new DpSgd.Interruption(releasedRounds(before), successor.runId());
      stored.keepReleasedRounds(before.runId(), interruption.releasedRounds());
      start =
          start.withEachJob(job -> before.runId().equals(job.run()) ? job.with(interruption) : job);
    }
    stored.keepStart(successor.runId(), start);
  }

  /**
   * The remaining rounds from the newest checkpoint, or else the whole job. A private job does not
   * repeat lost rounds, whose epsilon is spent.
   */
  private JobSpec rest(JobRow job, String name) {
    ObjectNode keys = ConfigReader.readJson(job.spec().toJson(), ObjectNode.class, job.name());
    if (hasSpentEpsilon(job)) {
      keys.put("rounds", job.spec().rounds() - releasedRounds(job));
      keys.withObjectProperty("privacy").put("epsilon", epsilonLeft(job));
    }
    JobSpec whole = AnalysisProgram.inNewestFormat(read(keys.put("name", name)));
    ModelRow head = ledger.head(job.runId()).orElse(null);
    int done = JobRounds.done(ledger, job);
    if (head == null
        || done == 0
        || whole.method().isAnalysis()
        || whole.hasNoModel()
        || whole.hasOwnModels()) {
      return whole;
    }
    if (!hasSpentEpsilon(job)) {
      keys.put("rounds", Math.max(1, whole.rounds() - done));
    }
    keys.withObjectProperty("model").put("initial-weights", head.digest());
    try {
      JobSpec rest = AnalysisProgram.inNewestFormat(read(keys));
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
    return JobKeys.job(keys, "the resubmitted job");
  }
}
