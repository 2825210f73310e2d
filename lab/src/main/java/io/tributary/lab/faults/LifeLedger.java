package io.tributary.lab.faults;

import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.ledger.AnswerRow;
import io.tributary.coordinator.ledger.AttemptRow;
import io.tributary.coordinator.ledger.CommitResult;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.MaskRow;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.TaskRow;
import io.tributary.coordinator.ledger.UploadRow;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The ledger as one life of the coordinator sees it: the rows outlive it, and around each
 * transaction it may be killed or find the store failing. Every transaction is durable when it
 * returns, so a power cut takes nothing from it.
 */
final class LifeLedger implements Ledger {
  /** What may happen around a transaction. */
  public interface Faults {
    /** Before it: may end the process, or throw a {@code LedgerException}. */
    void before(String transaction);

    /** After it is durable: may end the process. */
    void after(String transaction);
  }

  private final Ledger rows;
  private final Faults faults;

  /**
   * A view for one life.
   *
   * @param rows that outlive it
   * @param faults asked for reads too, since a dead process reads nothing
   */
  public LifeLedger(Ledger rows, Faults faults) {
    this.rows = rows;
    this.faults = faults;
  }

  private <T> T transaction(String name, Supplier<T> work) {
    faults.before(name);
    T result = work.get();
    faults.after(name);
    return result;
  }

  private void change(String name, Runnable work) {
    transaction(
        name,
        () -> {
          work.run();
          return null;
        });
  }

  private <T> T read(Supplier<T> work) {
    faults.before("");
    return work.get();
  }

  @Override
  public boolean addJob(JobRow run) {
    return transaction("addJob", () -> rows.addJob(run));
  }

  @Override
  public List<JobRow> jobs() {
    return read(rows::jobs);
  }

  @Override
  public List<JobRow> jobs(Set<JobState> states, int most) {
    return read(() -> rows.jobs(states, most));
  }

  @Override
  public int countJobs(Set<JobState> states) {
    return read(() -> rows.countJobs(states));
  }

  @Override
  public Optional<JobRow> job(String runId) {
    return read(() -> rows.job(runId));
  }

  @Override
  public Optional<JobRow> jobNamed(String name) {
    return read(() -> rows.jobNamed(name));
  }

  @Override
  public void replaceJob(String runId, JobSpec spec) {
    change("replaceJob", () -> rows.replaceJob(runId, spec));
  }

  @Override
  public void setJobState(String runId, JobState state, String reason) {
    change("setJobState " + state, () -> rows.setJobState(runId, state, reason));
  }

  @Override
  public void publishInitial(String runId, ModelRow model, SignedStatement entry) {
    change("publishInitial", () -> rows.publishInitial(runId, model, entry));
  }

  @Override
  public Optional<ModelRow> head(String runId) {
    return read(() -> rows.head(runId));
  }

  @Override
  public List<ModelRow> models(String runId, int fromRound) {
    return read(() -> rows.models(runId, fromRound));
  }

  @Override
  public Set<SiteName> sites() {
    return read(rows::sites);
  }

  @Override
  public void openAttempt(
      String runId, int round, int attempt, String baseDigest, List<TaskRow> tasks) {
    change("openAttempt", () -> rows.openAttempt(runId, round, attempt, baseDigest, tasks));
  }

  @Override
  public void recordElapsed(String runId, int round, int attempt, long elapsedMillis) {
    change("recordElapsed", () -> rows.recordElapsed(runId, round, attempt, elapsedMillis));
  }

  @Override
  public void refuseTask(String runId, int round, int attempt, SiteName site, String reason) {
    change("refuseTask", () -> rows.refuseTask(runId, round, attempt, site, reason));
  }

  @Override
  public void replaceTasks(String runId, int round, int attempt, List<TaskRow> tasks) {
    change("replaceTasks", () -> rows.replaceTasks(runId, round, attempt, tasks));
  }

  @Override
  public void closeAttempt(
      String runId,
      int round,
      int attempt,
      String reason,
      Set<SiteName> contributors,
      List<TaskRow> tasks) {
    change(
        "closeAttempt",
        () -> rows.closeAttempt(runId, round, attempt, reason, contributors, tasks));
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
    change(
        "abortAttempt",
        () -> rows.abortAttempt(runId, round, attempt, reason, last, retained, tasks));
  }

  @Override
  public Optional<AttemptRow> attempt(String runId, int round) {
    return read(() -> rows.attempt(runId, round));
  }

  @Override
  public CommitResult commitUpload(UploadRow upload) {
    return transaction("commitUpload " + upload.site(), () -> rows.commitUpload(upload));
  }

  @Override
  public Optional<UploadRow> upload(String runId, int round, SiteName site) {
    return read(() -> rows.upload(runId, round, site));
  }

  @Override
  public List<UploadRow> uploads(String runId, int round) {
    return read(() -> rows.uploads(runId, round));
  }

  @Override
  public List<UploadRow> uploads(String runId, int round, int from) {
    return read(() -> rows.uploads(runId, round, from));
  }

  @Override
  public void discardUpload(String runId, int round, SiteName site, String reason) {
    change("discardUpload " + site, () -> rows.discardUpload(runId, round, site, reason));
  }

  @Override
  public void publish(String runId, int attempt, ModelRow model, SignedStatement entry) {
    change("publish", () -> rows.publish(runId, attempt, model, entry));
  }

  @Override
  public void addRecord(String runId, int round, int attempt, String json) {
    change("addRecord", () -> rows.addRecord(runId, round, attempt, json));
  }

  @Override
  public void replaceRecord(String runId, int round, int attempt, String json) {
    change("replaceRecord", () -> rows.replaceRecord(runId, round, attempt, json));
  }

  @Override
  public void keepSubmitter(String runId, String name) {
    change("keepSubmitter", () -> rows.keepSubmitter(runId, name));
  }

  @Override
  public Optional<String> submitter(String runId) {
    return read(() -> rows.submitter(runId));
  }

  @Override
  public void keepAnswers(String runId, List<AnswerRow> answers) {
    change("keepAnswers", () -> rows.keepAnswers(runId, answers));
  }

  @Override
  public List<AnswerRow> answers(String runId) {
    return read(() -> rows.answers(runId));
  }

  @Override
  public List<SiteName> contributors(String runId) {
    return read(() -> rows.contributors(runId));
  }

  @Override
  public void keepMask(String runId, MaskRow row) {
    change("keepMask", () -> rows.keepMask(runId, row));
  }

  @Override
  public List<MaskRow> masks(String runId, int round, MaskRow.Kind kind) {
    return read(() -> rows.masks(runId, round, kind));
  }

  @Override
  public List<String> records(String runId) {
    return read(() -> rows.records(runId));
  }

  @Override
  public List<SignedStatement> log(String runId, int fromSequence, int limit) {
    return read(() -> rows.log(runId, fromSequence, limit));
  }

  @Override
  public void close() {}
}
