package io.tributary.coordinator.store;

import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.receipts.Receipt;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.job.UploadStore.Commit;
import io.tributary.coordinator.job.UploadStore.UploadFacts;
import io.tributary.coordinator.ledger.CommitResult;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.UpdateReceipt;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Commits updates to the ledger and signs their receipts. It also says which updates the ledger
 * has. Safe on any thread.
 */
@NullMarked
final class UploadReceipts {

  private static final String ANOTHER_STANDS = "another update of this site stands for the round";

  private final JobRow job;
  private final Ledger ledger;
  private final ReceiptSigner signer;
  private final Clock clock;
  private final CrashPoint crash;

  private final Pseudonyms pseudonyms;

  UploadReceipts(JobRow job, Ledger ledger, ReceiptSigner signer, Clock clock, CrashPoint crash) {
    this.job = job;
    this.ledger = ledger;
    this.signer = signer;
    this.clock = clock;
    this.crash = crash;
    this.pseudonyms = new Pseudonyms(job.pseudonymKey());
  }

  int openRound() {
    return ledger.head(job.runId()).map(ModelRow::round).orElse(0) + 1;
  }

  List<UploadRow> committed() {
    return ledger.uploads(job.runId(), openRound()).stream()
        .filter(row -> row.state() == UploadRow.State.COMMITTED)
        .toList();
  }

  /** The update that stands for a task, if it was committed, in this process or before. */
  Optional<UploadRow> standing(SiteName site, TaskId task) {
    return ledger
        .upload(job.runId(), task.round(), site)
        .filter(row -> row.attempt() == task.attempt())
        .filter(row ->
            row.state() == UploadRow.State.COMMITTED || row.state() == UploadRow.State.FOLDED);
  }

  /** What to answer to a commit of an update whose task has one already. */
  static Commit again(UploadRow row, UploadFacts facts) {
    return isSame(row, facts) ? durable(row) : new Commit.Closed(ANOTHER_STANDS);
  }

  private static boolean isSame(UploadRow row, UploadFacts facts) {
    return row.digest().equals(facts.manifest().digest().hex()) && row.weight() == facts.weight();
  }

  /**
   * The site has the receipt of an update that was discarded here. When it sends the same one
   * again, that promise is kept, and no second one is made.
   */
  private Optional<SignedStatement> promised(SiteName site, TaskId task, UploadFacts facts) {
    return ledger
        .upload(job.runId(), task.round(), site)
        .filter(row -> row.attempt() == task.attempt() && isSame(row, facts))
        .map(UploadRow::receipt);
  }

  /**
   * Commits an update whose spool is forced. The receipt is signed first and stands in the row, so
   * whatever was ever sent is the receipt of the row; one that a crash kept out of the ledger was
   * never sent.
   */
  Commit settle(SiteName site, TaskId task, UploadFacts facts) {
    Digest digest = facts.manifest().digest();
    SignedStatement receipt =
        promised(site, task, facts)
            .orElseGet(() ->
                signer.sign(
                    new Receipt(
                        task,
                        site,
                        pseudonyms.of(site),
                        digest,
                        facts.weight(),
                        Digest.fromHex(facts.baseDigest()),
                        clock.instant())));
    CommitResult result =
        ledger.commitUpload(
            new UploadRow(
                job.runId(),
                task.round(),
                site,
                task.attempt(),
                digest.hex(),
                facts.manifest().totalBytes(),
                facts.manifest().chunkBytes(),
                facts.weight(),
                facts.metrics(),
                UploadRow.State.COMMITTED,
                "",
                receipt));
    if (result instanceof CommitResult.Committed committed) {
      crash.reached(CrashMoment.UPLOAD_COMMITTED);
      return durable(committed.row()); // an earlier commit's receipt, if there was one
    }
    return result instanceof CommitResult.Closed closed
        ? new Commit.Closed(closed.reason())
        : new Commit.Closed(ANOTHER_STANDS);
  }

  private static Commit durable(UploadRow row) {
    return new Commit.Durable(new UpdateReceipt(row.digest(), row.weight(), row.receipt()));
  }
}
