package io.tributary.coordinator.ledger;

import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.SignedStatement;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A ledger that passes everything on to another: for whoever does or hears one thing besides. */
public abstract class ForwardingLedger implements Ledger {
  private final Ledger rows;

  /** Passes on to this one. */
  protected ForwardingLedger(Ledger rows) {
    this.rows = rows;
  }

  @Override
  public boolean addJob(JobRow job) {
    return rows.addJob(job);
  }

  @Override
  public List<JobRow> jobs() {
    return rows.jobs();
  }

  @Override
  public List<JobRow> jobs(Set<JobState> states, int most) {
    return rows.jobs(states, most);
  }

  @Override
  public int countJobs(Set<JobState> states) {
    return rows.countJobs(states);
  }

  @Override
  public Optional<JobRow> job(String runId) {
    return rows.job(runId);
  }

  @Override
  public Optional<JobRow> jobNamed(String name) {
    return rows.jobNamed(name);
  }

  @Override
  public void replaceJob(String runId, JobSpec spec) {
    rows.replaceJob(runId, spec);
  }

  @Override
  public void setJobState(String runId, JobState state, String reason) {
    rows.setJobState(runId, state, reason);
  }

  @Override
  public void publishInitial(String runId, ModelRow model, SignedStatement entry) {
    rows.publishInitial(runId, model, entry);
  }

  @Override
  public Optional<ModelRow> head(String runId) {
    return rows.head(runId);
  }

  @Override
  public List<ModelRow> models(String runId, int fromRound) {
    return rows.models(runId, fromRound);
  }

  @Override
  public Set<SiteName> sites() {
    return rows.sites();
  }

  @Override
  public void openAttempt(
      String runId, int round, int attempt, String baseDigest, List<TaskRow> tasks) {
    rows.openAttempt(runId, round, attempt, baseDigest, tasks);
  }

  @Override
  public void recordElapsed(String runId, int round, int attempt, long elapsedMillis) {
    rows.recordElapsed(runId, round, attempt, elapsedMillis);
  }

  @Override
  public void refuseTask(String runId, int round, int attempt, SiteName site, String reason) {
    rows.refuseTask(runId, round, attempt, site, reason);
  }

  @Override
  public void replaceTasks(String runId, int round, int attempt, List<TaskRow> tasks) {
    rows.replaceTasks(runId, round, attempt, tasks);
  }

  @Override
  public void closeAttempt(
      String runId,
      int round,
      int attempt,
      String reason,
      Set<SiteName> contributors,
      List<TaskRow> tasks) {
    rows.closeAttempt(runId, round, attempt, reason, contributors, tasks);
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
    rows.abortAttempt(runId, round, attempt, reason, last, retained, tasks);
  }

  @Override
  public Optional<AttemptRow> attempt(String runId, int round) {
    return rows.attempt(runId, round);
  }

  @Override
  public CommitResult commitUpload(UploadRow upload) {
    return rows.commitUpload(upload);
  }

  @Override
  public Optional<UploadRow> upload(String runId, int round, SiteName site) {
    return rows.upload(runId, round, site);
  }

  @Override
  public List<UploadRow> uploads(String runId, int round) {
    return rows.uploads(runId, round);
  }

  @Override
  public List<UploadRow> uploads(String runId, int round, int from) {
    return rows.uploads(runId, round, from);
  }

  @Override
  public void discardUpload(String runId, int round, SiteName site, String reason) {
    rows.discardUpload(runId, round, site, reason);
  }

  @Override
  public void publish(String runId, int attempt, ModelRow model, SignedStatement entry) {
    rows.publish(runId, attempt, model, entry);
  }

  @Override
  public void addRecord(String runId, int round, int attempt, String json) {
    rows.addRecord(runId, round, attempt, json);
  }

  @Override
  public void replaceRecord(String runId, int round, int attempt, String json) {
    rows.replaceRecord(runId, round, attempt, json);
  }

  @Override
  public List<String> records(String runId) {
    return rows.records(runId);
  }

  @Override
  public List<SignedStatement> log(String runId, int fromSequence, int limit) {
    return rows.log(runId, fromSequence, limit);
  }

  @Override
  public void close() {
    rows.close();
  }

  @Override
  public void keepSubmitter(String runId, String name) {
    rows.keepSubmitter(runId, name);
  }

  @Override
  public Optional<String> submitter(String runId) {
    return rows.submitter(runId);
  }

  @Override
  public void keepAnswers(String runId, List<AnswerRow> answers) {
    rows.keepAnswers(runId, answers);
  }

  @Override
  public List<AnswerRow> answers(String runId) {
    return rows.answers(runId);
  }

  @Override
  public List<SiteName> contributors(String runId) {
    return rows.contributors(runId);
  }

  @Override
  public void keepMask(String runId, MaskRow row) {
    rows.keepMask(runId, row);
  }

  @Override
  public List<MaskRow> masks(String runId, int round, MaskRow.Kind kind) {
    return rows.masks(runId, round, kind);
  }
}
