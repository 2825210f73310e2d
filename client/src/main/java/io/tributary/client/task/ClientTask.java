package io.tributary.client.task;

import io.tributary.client.home.ModelDownload;
import io.tributary.client.ports.TaskExecutor;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.client.terms.TaskOrder;
import io.tributary.common.algorithm.FedBuff;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.program.Stage;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.ConversationFit;
import io.tributary.common.wire.v1.TaskOffer;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The task a client is at, from its offer to its outcome, over any number of connections. Changed
 * by {@link ClientTasks} and its parts only, on the agent's thread.
 *
 * <pre>
 *   offered ──► Receiving ──► Working ──► UpdateReady ──► (receipt, or another outcome)
 *      │            │            ├──────► ReportReady ──► (outcome)
 *      │ (model in  │            │
 *      │  cache) ───│───────────►│
 *      └────────────┴────────────┴──────► Refused ──────► (outcome, or the next offer)
 * </pre>
 *
 * An outcome or another task's offer ends it in any state, but for an update that may be committed
 * already: its outcome is awaited first. A restored update starts as UpdateReady.
 */
final class ClientTask {
  /** Least time between two reports of how far a task's work is. */
  static final long PROGRESS_MILLIS = 500;

  /** Where the task stands. */
  sealed interface State {
    /** The offer is being checked. */
    record Offered() implements State {}

    /**
     * The offer waits for its base model, without whose tokenizer nothing can be planned. The
     * download is null until the manifest is here. The files are all that its job needs.
     */
    record ReceivingBase(
        TaskOffer offer, BaseModel base, List<BaseModel> files, ModelDownload download)
        implements State {}

    /** The offer waits until the site's changed data has been read, or is tokenized for it. */
    record Reading(TaskOffer offer, Manifest model, boolean prepares) implements State {}

    /** The model is not whole yet. */
    record Receiving(TaskOrder order, ModelDownload download) implements State {}

    /** The model is here; training or evaluation runs or waits to run. */
    record Working(TaskExecutor.Ticket ticket) implements State {}

    /** The update is kept: it waits to be sent, is being sent, or waits for its receipt. */
    record UpdateReady(ReadyUpdate update) implements State {}

    /** The evaluation waits for its outcome. */
    record ReportReady(SiteReport report) implements State {}

    /** This client will not do it, or could not. */
    record Refused(String reason) implements State {}

    /** It is at its end. */
    record Over() implements State {}
  }

  final Digest job;
  TaskId id; // another one when late work goes on in a later round
  Stage stage;
  Optional<ConversationFit> conversations = Optional.empty();
  private Digest model;

  /** The last round in which its update can count; 0 if only in its own. */
  private int lastRound;

  private final AtomicLong nextCountMillis = new AtomicLong(Long.MIN_VALUE);
  private final AtomicLong nextUncountedMillis = new AtomicLong(Long.MIN_VALUE);

  State state = new State.Offered();

  /** About what it writes to the disk: a missing base model, its model and its update. */
  long diskBytes;

  /**
   * With it the site has declined its whole job. If it is offered again, the site has changed its
   * mind.
   */
  boolean declinedJob;

  /** The coordinator wants no result of it. */
  boolean unwanted;

  /** The coordinator has been asked to count the update. */
  boolean commitSent;

  /**
   * Connections in a row on which the coordinator did not say what became of the update, though
   * another task waits.
   */
  int unanswered;

  /** Steps or predictions that are done, of so many. */
  long done;

  long total;

  /** A task that was just offered. */
  ClientTask(TaskId id, Digest job, Digest model) {
    this.id = id;
    this.stage = Stage.training(id.round());
    this.job = job;
    this.model = model;
  }

  /** A task whose update an earlier process left: its commit may have been sent. */
  static ClientTask restored(ReadyUpdate update) {
    ClientTask task = new ClientTask(update.task(), update.job(), update.model());
    task.state = new State.UpdateReady(update);
    task.commitSent = true;
    return task;
  }

  /**
   * Whether an offer is this very task come again: same name, same job, same model. A coordinator
   * that names two tasks alike gets the second one done too, not the first one's result.
   */
  boolean isOfferedAgainBy(TaskId otherId, Digest otherJob, Digest otherModel) {
    return id.equals(otherId) && job.equals(otherJob) && model.equals(otherModel);
  }

  /**
   * Whether there may be a receipt of this task's update that this client has not got: then only
   * the coordinator's answer ends it.
   */
  boolean mayBeCommitted() {
    return state instanceof State.UpdateReady && commitSent;
  }

  /** What it is receiving: its model, or before that its base model. */
  Optional<ModelDownload> download() {
    return Optional.ofNullable(
        state instanceof State.Receiving model
            ? model.download()
            : state instanceof State.ReceivingBase base ? base.download() : null);
  }

  /** The download that takes the chunks of this key; on any thread. */
  Optional<ModelDownload> download(TaskId key) {
    State now = state;
    if (now instanceof State.ReceivingBase lacks
        && key.equals(TaskId.ofBase(lacks.base().digest()))) {
      return Optional.ofNullable(lacks.download());
    }
    return now instanceof State.Receiving receives && key.equals(id)
        ? Optional.of(receives.download())
        : Optional.empty();
  }

  void closeDownload() {
    try {
      if (download().isPresent()) {
        download().get().close();
      }
    } catch (IOException e) {
      // Its chunks are verified again whenever it is opened, so nothing is lost by this.
      ClientTasks.LOG.warn("task={} cannot close the model's file", id, e);
    }
  }

  void admitted(JobSpec spec, Optional<ConversationFit> fit) {
    conversations = fit;
    if (id.kind() == TaskId.Kind.TRAIN && spec.algorithmUsed() instanceof FedBuff buffered) {
      lastRound = Math.min(spec.rounds(), id.round() + buffered.maxStaleness());
    }
  }

  /** Whether its late work can still count, now that another task is offered. */
  boolean mayCountIn(TaskId offered, Digest offeredJob) {
    return job.equals(offeredJob)
        && id.runId().equals(offered.runId())
        && offered.publishedRounds() < lastRound;
  }

  /** Whether its work is worth something in a later round. */
  boolean outlastsItsRound() {
    return lastRound > id.round()
        && (state instanceof State.Working || state instanceof State.UpdateReady);
  }

  /** The work goes on as that of a later offer. */
  void goOnAs(TaskId later, Digest offeredModel) {
    id = later;
    stage = Stage.training(later.round());
    model = offeredModel;
    commitSent = false;
    unanswered = 0;
  }

  /**
   * Whether to report progress now. In each interval one count passes, whichever thread asks, and
   * one report without a count, so that these cannot crowd out the counts.
   */
  boolean mayReport(long nowMillis, long total) {
    AtomicLong nextReportMillis = total == 0 ? nextUncountedMillis : nextCountMillis;
    long next = nextReportMillis.get();
    return nowMillis >= next && nextReportMillis.compareAndSet(next, nowMillis + PROGRESS_MILLIS);
  }

  @Override
  public String toString() {
    return id + " " + state.getClass().getSimpleName();
  }
}
