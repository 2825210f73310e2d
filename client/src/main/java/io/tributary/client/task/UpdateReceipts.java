package io.tributary.client.task;

import static io.tributary.client.task.ClientTasks.LOG;

import io.tributary.client.log.ReceiptStore;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.common.config.OneLine;
import io.tributary.common.receipts.Receipt;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.common.wire.v1.TaskOutcome;
import java.io.IOException;
import java.util.Optional;
import java.util.function.BiConsumer;

/** Verifies the coordinator's receipts for this site's updates, and keeps them. */
final class UpdateReceipts {
  private final SiteName site;
  private final ClientStorage storage;
  private final StatementVerifier verifier;
  private final CrashPoint crash;
  private boolean missesOne; // of an update that the outbox has lost: it may come unasked

  /** Created after {@link ClientStorage#restore}, which finds out whether an update is lost. */
  UpdateReceipts(
      SiteName site, ClientStorage storage, StatementVerifier verifier, CrashPoint crash) {
    this.site = site;
    this.storage = storage;
    this.verifier = verifier;
    this.crash = crash;
    this.missesOne = storage.lostAnUpdate();
  }

  /** Returns the receipt of an accepted update once it is stored. If it is not, hangs up. */
  Optional<Receipt> keep(
      TaskId id, TaskOutcome outcome, ReadyUpdate update, BiConsumer<RefusalCode, String> hangUp) {
    crash.reached(CrashMoment.RECEIPT_RECEIVED);
    try {
      if (!outcome.hasReceipt()) {
        throw new StatementException("no receipt came with it");
      }
      Receipt receipt = ReceiptStore.check(outcome.getReceipt(), update, site, verifier);
      if (storage.keepReceipt(outcome.getReceipt(), id) == ReceiptStore.Kept.CONFLICT) {
        LOG.error(
            "task={} THE COORDINATOR HAS SIGNED TWO RECEIPTS for this round: both are kept; see"
                + " 'tributary client receipts verify'",
            id);
      }
      crash.reached(CrashMoment.RECEIPT_STORED);
      return Optional.of(receipt);
    } catch (StatementException e) {
      LOG.error(
          "task={} THE RECEIPT IS NOT VALID: {}. The update stays in the outbox; ask whoever runs"
              + " the coordinator",
          id,
          e.getMessage());
      hangUp.accept(
          RefusalCode.REFUSAL_CODE_PROTOCOL_ERROR,
          "the receipt of task " + id + " is not valid: " + e.getMessage());
    } catch (IOException e) {
      LOG.error(
          "task={} cannot keep its receipt ({}): make room, check permissions", id, OneLine.of(e));
      hangUp.accept(
          RefusalCode.REFUSAL_CODE_SHUTTING_DOWN, "this site cannot keep the receipt now");
    }
    return Optional.empty();
  }

  /**
   * Takes the outcome of a task whose update is gone: only signature, site and task are checked.
   */
  void keepIfMissed(TaskId id, TaskOutcome outcome, boolean askedFor) {
    if (!(askedFor || missesOne) || !outcome.hasReceipt()) {
      LOG.info("task={} outcome {} ignored: it is not at hand", id, outcome.getCode());
      return;
    }
    try {
      Receipt receipt = verifier.receipt(outcome.getReceipt());
      if (!receipt.site().equals(site) || !receipt.task().equals(id)) {
        throw new StatementException("it is of another site or task");
      }
      missesOne &= storage.keepReceipt(outcome.getReceipt(), id) == ReceiptStore.Kept.KNOWN;
      LOG.info("task={} its receipt is kept, though its update has left the outbox", id);
    } catch (StatementException | IOException e) {
      LOG.error("task={} its receipt is not kept: {}", id, OneLine.of(e));
    }
  }
}
