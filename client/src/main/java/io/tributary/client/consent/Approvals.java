package io.tributary.client.consent;

import io.tributary.common.audit.Audit;
import io.tributary.common.job.JobSpec;
import java.util.List;
import java.util.Optional;

/**
 * The jobs that a site knows, by digest, and what its steward has decided. Decisions are made in
 * the name of this process's user.
 */
public final class Approvals {
  private final ApprovalFiles files;

  /**
   * One job for people; its state is waits, approved, refused, or taken if the policy has let it
   * in.
   *
   * @param by who decided
   * @param submittedBy who asks, on the coordinator's word; null if it has not said
   * @param purpose null if the job states none, as its reference
   * @param question what a near repeat could show, until that is approved; else null
   */
  public record Entry(
      String name,
      String digest,
      String state,
      String by,
      String reason,
      String submittedBy,
      String purpose,
      String reference,
      String question) {}

  public Approvals(ApprovalFiles files) {
    this.files = files;
  }

  /** The job of that digest, unless its file is missing or changed. */
  public Optional<JobSpec> job(String digest) {
    return files.job(digest);
  }

  /** All, the newest first. */
  public List<Entry> list() {
    return files.list();
  }

  /** The one job of that name, or whose digest begins so. */
  public Entry find(String word) {
    return files.find(word);
  }

  /**
   * Notes that a person was shown a job; one from a file can then be approved before it is offered.
   */
  public void shown(JobSpec job, String digest) {
    files.shownTo(Audit.user(), job, digest);
  }

  /** Approves a job that was shown, or refuses any; the last decision counts. */
  public void decide(Entry job, boolean approved, String reason) {
    files.decideAs(Audit.user(), job, approved, reason);
  }
}
