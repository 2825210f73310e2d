package io.tributary.coordinator.ledger;

import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.SignedStatement;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The coordinator's memory: what must outlive any crash and is not a blob. Every method is one
 * transaction, durable when it returns; none is ever half done. Safe for use by several threads.
 *
 * <p>Every method throws {@link LedgerException} when the store fails, and {@link
 * IllegalStateException} when the caller breaks an order that is stated here: then nothing was
 * written. A job that is not known, or has ended, is written to by none of them but where it says
 * so; reading of an unknown one finds nothing.
 */
public interface Ledger extends AutoCloseable {
  // ---- jobs ----

  /**
   * Adds a QUEUED job; its id is taken by no other.
   *
   * @return false, and nothing is written, when the name is taken
   */
  boolean addJob(JobRow job);

  /** All jobs, in the order in which they were added. */
  List<JobRow> jobs();

  /** The newest jobs in one of these states, at most {@code most}, oldest first. */
  List<JobRow> jobs(Set<JobState> states, int most);

  /** How many jobs are in one of these states. */
  int countJobs(Set<JobState> states);

  /** One job. */
  Optional<JobRow> job(String runId);

  /** The job of a name. */
  Optional<JobRow> jobNamed(String name);

  /**
   * Moves a job; an ended one never moves again.
   *
   * <p>When it moves to an ended state, its COMMITTED uploads become DISCARDED with this reason.
   */
  void setJobState(String runId, JobState state, String reason);

  /** Replaces the settings of a job that has no model yet, and so no log that names them. */
  void replaceJob(String runId, JobSpec spec);

  /** Keeps who has submitted a job. */
  void keepSubmitter(String runId, String name);

  /** Who has submitted a job, if that is known. */
  Optional<String> submitter(String runId);

  /** Keeps answers, each in place of its site's earlier one. */
  void keepAnswers(String runId, List<AnswerRow> answers);

  /** The answers to a job, by site. */
  List<AnswerRow> answers(String runId);

  /** The sites with an update in a published round, by name. */
  List<SiteName> contributors(String runId);

  // ---- models ----

  /** Makes the initial model the head and starts the transparency log with its entry 0. Once. */
  void publishInitial(String runId, ModelRow model, SignedStatement entry);

  /** The newest published model. */
  Optional<ModelRow> head(String runId);

  /** Every published model, by round. */
  default List<ModelRow> models(String runId) {
    return models(runId, 0);
  }

  /** Those from a round on. */
  List<ModelRow> models(String runId, int fromRound);

  // ---- attempts ----

  /**
   * Starts an attempt: the first of round head + 1, or the one after an ABORTED one.
   *
   * @param baseDigest the head's
   * @param tasks every selected site as {@link TaskRow#WORKING}, and every retained one
   */
  void openAttempt(String runId, int round, int attempt, String baseDigest, List<TaskRow> tasks);

  /** Every site that was ever asked in any job, whatever became of it. */
  Set<SiteName> sites();

  /** Writes down how much of an open attempt's deadline is used up; never less than before. */
  void recordElapsed(String runId, int round, int attempt, long elapsedMillis);

  /**
   * Other sites are asked in an OPEN attempt in place of some that stalled.
   *
   * @param tasks all of the attempt as they stand now; one that was given up is {@code late}, and
   *     no upload is accepted for it any more
   */
  void replaceTasks(String runId, int round, int attempt, List<TaskRow> tasks);

  /**
   * A site refused its task in an OPEN attempt or was ejected, or its update failed a check. Should
   * a COMMITTED upload have come first, it becomes LATE with this reason, and none is accepted
   * afterwards: the round does not wait for it any more.
   */
  void refuseTask(String runId, int round, int attempt, SiteName site, String reason);

  /**
   * Settles what is folded: the attempt becomes CLOSED, COMMITTED uploads of the round by other
   * sites than the contributors become LATE with the attempt's reason.
   *
   * @param contributors each with a COMMITTED upload in this round
   * @param tasks as they ended
   */
  void closeAttempt(
      String runId,
      int round,
      int attempt,
      String reason,
      Set<SiteName> contributors,
      List<TaskRow> tasks);

  /**
   * Ends an OPEN or CLOSED attempt without a model.
   *
   * @param last whether the round has failed with it: then it is FAILED, and COMMITTED uploads
   *     become DISCARDED with this reason; otherwise it is ABORTED
   * @param retained sites whose COMMITTED uploads stay for the next attempt, each with one; those
   *     of others become LATE with this reason; not looked at when it is the last
   * @param tasks as they ended
   */
  void abortAttempt(
      String runId,
      int round,
      int attempt,
      String reason,
      boolean last,
      Set<SiteName> retained,
      List<TaskRow> tasks);

  /** The newest attempt at a round, its tasks by name. */
  Optional<AttemptRow> attempt(String runId, int round);

  // ---- uploads ----

  /**
   * Inserts a COMMITTED upload, if its job has not ended, its attempt is OPEN, its task is not
   * refused and the site has none in the round. The same update (attempt, digest, weight) again is
   * answered with the row that stands, whatever has become of its attempt since.
   */
  CommitResult commitUpload(UploadRow upload);

  /** A site's COMMITTED or FOLDED upload in a round, or else its newest one. */
  Optional<UploadRow> upload(String runId, int round, SiteName site);

  /** All uploads of a round, in the order in which they were committed. */
  List<UploadRow> uploads(String runId, int round);

  /** The same without the first {@code from}: what was committed since they were read. */
  List<UploadRow> uploads(String runId, int round, int from);

  /** Takes a damaged COMMITTED upload out of its round, so that its site is asked again. */
  void discardUpload(String runId, int round, SiteName site, String reason);

  // ---- publication ----

  /**
   * Everything that changes when a round's model becomes the head: the attempt is PUBLISHED, its
   * COMMITTED uploads are FOLDED, the head moves, the log grows by one entry.
   *
   * @param attempt a CLOSED one of the model's round
   * @param model the new head; its blob is durable already
   * @param entry of the transparency log, its sequence is the round
   */
  void publish(String runId, int attempt, ModelRow model, SignedStatement entry);

  // ---- masked jobs ----

  /** Keeps a fact, in place of one with its round, kind and name. */
  void keepMask(String runId, MaskRow row);

  /** The facts of a round and kind, by name. */
  List<MaskRow> masks(String runId, int round, MaskRow.Kind kind);

  // ---- records and log ----

  /**
   * Keeps the JSON of an attempt's record; the first one kept for an attempt stands. Also for a job
   * that has ended.
   */
  void addRecord(String runId, int round, int attempt, String json);

  /** The same in place of the record that stands. */
  void replaceRecord(String runId, int round, int attempt, String json);

  /** All records in the order of rounds and attempts. */
  List<String> records(String runId);

  /** Entries of the transparency log, at most {@code limit} from a sequence on. */
  List<SignedStatement> log(String runId, int fromSequence, int limit);

  @Override
  void close();
}
