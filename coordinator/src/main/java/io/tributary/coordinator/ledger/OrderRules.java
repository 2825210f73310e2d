package io.tributary.coordinator.ledger;

import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.ledger.AttemptRow.Phase;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The order in which a {@link Ledger} may be written to, for every implementation: each asks here
 * inside its transaction, before it writes anything.
 *
 * <pre>
 * job      QUEUED | RUNNING | PAUSED | STRANDED, in any order → COMPLETED | FAILED | STOPPED
 * attempt  OPEN → CLOSED → PUBLISHED;   OPEN | CLOSED → ABORTED (the next attempt) | FAILED
 * upload   COMMITTED → FOLDED | LATE | DISCARDED
 * </pre>
 */
final class OrderRules {
  /** As in {@code SiteState.Refused}. */
  static final String REFUSED = "refused";

  /** As in {@code SiteState.Late}; in an open attempt, of a task that was given up. */
  private static final String LATE = "late";

  private OrderRules() {}

  static void requireQueued(JobRow job) {
    require(
        job.state() == JobState.QUEUED,
        "job " + job.runId() + " is added as " + job.state() + ": a job starts as QUEUED");
  }

  static void requireNewRunId(Optional<JobRow> sameId, JobRow job) {
    require(sameId.isEmpty(), "run id " + job.runId() + " is taken by a job of another name");
  }

  static JobRow known(Optional<JobRow> job, String runId) {
    return job.orElseThrow(() -> new IllegalStateException("there is no job " + runId));
  }

  static JobRow live(Optional<JobRow> found, String runId) {
    JobRow job = known(found, runId);
    require(!job.state().isEnded(), "job " + runId + " has ended: it is " + job.state());
    return job;
  }

  static void requireFirstModel(Optional<ModelRow> head, ModelRow model) {
    require(head.isEmpty(), "the job has its initial model already");
    require(model.round() == 0, "the initial model is of round " + model.round() + ", not 0");
  }

  static void requireNextAttempt(
      Optional<ModelRow> head,
      Optional<AttemptRow> newest,
      int round,
      int attempt,
      String baseDigest,
      List<TaskRow> tasks) {
    String name = name(round, attempt);
    ModelRow base =
        head.orElseThrow(() -> new IllegalStateException(name + " needs the initial model"));
    require(
        round == base.round() + 1, name + " cannot open: the newest model is of " + base.round());
    require(
        baseDigest.equals(base.digest()), name + " starts from weights that are not the newest");
    require(
        newest.isEmpty() || newest.get().phase() == Phase.ABORTED,
        name + " cannot open: the one before it was not aborted");
    require(
        attempt == newest.map(AttemptRow::attempt).orElse(0) + 1,
        name + " is not the next: " + newest.map(AttemptRow::attempt).orElse(0) + " came before");
    requireOneTaskEach(tasks);
  }

  /** The newest attempt, if it is the one that is named and in one of these phases. */
  static AttemptRow inPhase(
      Optional<AttemptRow> newest, int round, int attempt, Set<Phase> phases) {
    String name = name(round, attempt);
    AttemptRow row =
        newest
            .filter(found -> found.attempt() == attempt)
            .orElseThrow(() -> new IllegalStateException(name + " is not the newest"));
    require(phases.contains(row.phase()), name + " is " + row.phase() + ", not one of " + phases);
    return row;
  }

  static void requireOneTaskEach(List<TaskRow> tasks) {
    Set<SiteName> sites = new HashSet<>();
    for (TaskRow task : tasks) {
      require(sites.add(task.site()), "site " + task.site() + " has two tasks");
    }
  }

  static void requireCommitted(Set<SiteName> sites, Collection<SiteName> committed) {
    for (SiteName site : sites) {
      require(committed.contains(site), "site " + site + " has no COMMITTED upload");
    }
  }

  static void requireHasTask(boolean has, SiteName site) {
    require(has, "site " + site + " has no task in this attempt");
  }

  static void requireNewUpload(UploadRow upload) {
    require(
        upload.state() == UploadRow.State.COMMITTED && upload.reason().isEmpty(),
        "an upload is inserted as COMMITTED without a reason, not as " + upload.state());
  }

  /** What an upload gets instead of a row of its own; nothing when it may be inserted. */
  static Optional<CommitResult> answerTo(
      UploadRow upload,
      JobRow job,
      Optional<UploadRow> standing,
      Optional<AttemptRow> newest,
      Optional<TaskRow> task) {
    if (standing.isPresent()) {
      // Also when the attempt is not open any more: a site that asks again hears the same again.
      return Optional.of(
          isSame(standing.get(), upload)
              ? new CommitResult.Committed(standing.get())
              : new CommitResult.Conflict(standing.get()));
    }
    if (job.state().isEnded()) {
      return closed("the job has ended: " + job.reason());
    }
    String name = name(upload.round(), upload.attempt());
    if (newest.isEmpty() || newest.get().attempt() != upload.attempt()) {
      return closed(name + " is not open");
    }
    if (newest.get().phase() != Phase.OPEN) {
      return closed(name + " has ended: " + newest.get().reason());
    }
    if (task.isPresent()
        && Set.of(REFUSED, TaskRow.DECLINED, TaskRow.EJECTED, LATE).contains(task.get().state())) {
      return closed("the task was " + task.get().state() + ": " + task.get().reason());
    }
    return Optional.empty();
  }

  static void requirePublishable(Optional<ModelRow> head, ModelRow model) {
    require(
        head.map(ModelRow::round).orElse(-1) == model.round() - 1,
        "a model of round "
            + model.round()
            + " cannot be published after "
            + head.map(before -> "round " + before.round()).orElse("none"));
  }

  private static Optional<CommitResult> closed(String reason) {
    return Optional.of(new CommitResult.Closed(reason));
  }

  private static boolean isSame(UploadRow standing, UploadRow upload) {
    return standing.attempt() == upload.attempt()
        && standing.digest().equals(upload.digest())
        && standing.weight() == upload.weight();
  }

  private static String name(int round, int attempt) {
    return "round " + round + ", attempt " + attempt;
  }

  private static void require(boolean kept, String message) {
    if (!kept) {
      throw new IllegalStateException(message);
    }
  }

  /** The log names a job's digest from its first model on. */
  static void requireNoModel(Optional<ModelRow> head) {
    if (head.isPresent()) {
      throw new IllegalStateException("a job that has a model never changes");
    }
  }
}
