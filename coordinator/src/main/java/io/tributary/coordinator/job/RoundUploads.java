package io.tributary.coordinator.job;

import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.UploadOffer;
import io.tributary.coordinator.job.UploadStore.Commit;
import io.tributary.coordinator.job.UploadStore.UploadFacts;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.RoundEvent;
import io.tributary.coordinator.round.RoundPlan;
import io.tributary.coordinator.round.SiteState;
import io.tributary.coordinator.round.SiteTask;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a round's updates from their offer through the {@link UploadStore} to their commit, and
 * tells the round what became of each. Confined to the owner's thread.
 */
@NullMarked
final class RoundUploads {
  // The log shows a logger's name, and operators know a round's lines by this one.
  private static final Logger LOG = LoggerFactory.getLogger(RoundDriver.class);

  private record Offered(TaskId task, UploadFacts facts) {}

  private final JobContext context;
  private final PendingWork pending;
  private final TaskMessages messages;
  private final RoundPlan plan;
  private final ModelReference model;
  private final OpenRound round;
  private final Map<SiteName, Offered> offered = new HashMap<>();

  /** The sites whose updates are being stored, and so may still enter the ledger. */
  private final Set<SiteName> committing = new HashSet<>();

  private final Queue<UploadRow> committedRows = new ArrayDeque<>(); // read, and not taken yet
  private int uploadsRead;

  RoundUploads(
      JobContext context,
      TaskMessages messages,
      RoundPlan plan,
      ModelReference model,
      OpenRound round) {
    this.context = context;
    this.pending = context.pending();
    this.messages = messages;
    this.plan = plan;
    this.model = model;
    this.round = round;
  }

  boolean isCommitting(SiteName site) {
    return committing.contains(site);
  }

  void offered(SiteName site, TaskId task, UploadOffer offer) {
    Manifest manifest = Manifest.fromProto(offer.getUpdate(), context.limits());
    context.activity().stopped(site, context.now());
    context.progress().holds(site);
    round.handle(
        new RoundEvent.UploadAdvanced(
            context.now(), site, task.attempt(), 0, manifest.totalBytes()));
    if (!isUploading(site, task)) {
      return; // the machine has answered
    }
    UploadFacts facts =
        new UploadFacts(
            manifest,
            offer.getWeight(),
            StoredMetrics.withTodaysNames(offer.getMetricsMap()),
            model.digest());
    Optional<String> violation =
        facts
            .violation(
                context.spec(), context.uploadBytes(model.next()), context.content(model.next()))
            .or(() ->
                context
                    .masks()
                    .filter(any -> !committing.contains(site))
                    .flatMap(masks -> masks.offered(site, model, offer)));
    if (violation.isPresent()) {
      refuse(site, task, violation.get());
      return;
    }
    offered.put(site, new Offered(task, facts));
    pending.whenDone(
        context.uploads().open(site, task, manifest, context.content(model.next())),
        lacking -> askFor(site, task, lacking),
        failure -> failed(site, task, "spool", failure));
  }

  /** Chunks of an update have arrived. */
  void advanced(SiteName site, TaskId task, long doneBytes, long totalBytes) {
    if (isUploading(site, task)) {
      round.handle(
          new RoundEvent.UploadAdvanced(
              context.now(), site, task.attempt(), doneBytes, totalBytes));
    }
  }

  void committed(SiteName site, TaskId task) {
    if (!round.isOpen(site, task)) {
      // Answered by what the machine knows of the task: the same receipt, or why there is none.
      round.handle(new RoundEvent.UploadAdvanced(context.now(), site, task.attempt(), 0, 0));
      return;
    }
    Offered upload = offered.get(site);
    if (upload == null || !upload.task().equals(task) || !isUploading(site, task)) {
      // No answer to it would come, and the site would wait.
      throw new ProtocolException("task " + task + ": commit before an upload was offered");
    }
    committing.add(site);
    context.progress().holds(site);
    pending.whenDone(
        context.uploads().commit(site, task, upload.facts()),
        commit -> settled(site, task, commit),
        failure -> {
          committing.remove(site);
          failed(site, task, "keep", failure);
        });
  }

  private void settled(SiteName site, TaskId task, Commit commit) {
    committing.remove(site);
    if (round.isPausing() && round.isDetached()) {
      messages.answerAgain(site, task); // by the ledger: a receipt if there is a row
      return;
    }
    switch (commit) {
      case Commit.Durable(var receipt) ->
          durable(new RoundEvent.UpdateDurable(context.now(), site, task.attempt(), receipt));
      case Commit.Refused(String reason) -> refuse(site, task, reason);
      case Commit.Incomplete(ChunkSet lacking) -> askFor(site, task, lacking);
      case Commit.Closed(String reason) -> {
        LOG.info("task={} site={} update is late: {}", task, site, reason);
        messages.conclude(
            new RoundEffect.Conclude(site, task.attempt(), RoundEffect.Outcome.LATE, reason), task);
        context.uploads().erase(site, task);
      }
    }
  }

  private void askFor(SiteName site, TaskId task, ChunkSet lacking) {
    if (isUploading(site, task)) {
      messages.status(site, task, lacking);
    }
  }

  /**
   * Takes updates in the order of their rows, not of the news of them: a coordinator that dies now
   * finds that order in the ledger, and must find the same ones to be the cohort.
   */
  private void durable(RoundEvent.UpdateDurable event) {
    if (!round.isDetached() && plan.target() > plan.cohort() && isAwaited(event.site())) {
      UploadRow row = nextUpload();
      while (row != null && !isOf(row, event)) {
        if (row.state() == UploadRow.State.COMMITTED && isAwaited(row.site())) {
          round.handle(
              new RoundEvent.UpdateDurable(
                  event.nowMillis(), row.site(), row.attempt(), AttemptRows.receipt(row)));
        }
        row = nextUpload();
      }
    }
    round.handle(event);
  }

  private static boolean isOf(UploadRow row, RoundEvent.UpdateDurable event) {
    return row.site().equals(event.site()) && row.attempt() == event.attempt();
  }

  /** Whether an update of the site could still count. */
  private boolean isAwaited(SiteName site) {
    SiteTask known = round.state().tasks().get(site);
    return known != null && known.isOpen();
  }

  /** The round's next update in the order of commit, each once; null if there is none yet. */
  private @Nullable UploadRow nextUpload() {
    if (committedRows.isEmpty()) {
      List<UploadRow> more = context.ledger().uploads(context.runId(), plan.round(), uploadsRead);
      committedRows.addAll(more);
      uploadsRead += more.size();
    }
    return committedRows.poll();
  }

  private boolean isUploading(SiteName site, TaskId task) {
    SiteTask known = round.state().tasks().get(site);
    return round.isOpen(site, task)
        && known != null
        && known.state() instanceof SiteState.Uploading;
  }

  private void refuse(SiteName site, TaskId task, String reason) {
    LOG.warn("task={} site={} update refused: {}", task, site, reason);
    round.handle(new RoundEvent.UpdateRefused(context.now(), site, task.attempt(), reason));
  }

  /**
   * A disk that fails is not the site's fault: its update stays in its outbox, and it comes back
   * and goes on where it stood until the round's deadline.
   */
  private void failed(SiteName site, TaskId task, String what, Throwable failure) {
    switch (failure) {
      case IOException disk -> {
        String reason =
            "the coordinator cannot " + what + " the update: " + PendingWork.reason(disk);
        LOG.error("task={} site={} {}", task, site, reason);
        if (round.isOpen(site, task)) {
          context.gateway().disconnect(site, reason);
        }
      }
      case ProtocolException broken -> {
        LOG.warn("task={} site={} broke the protocol: {}", task, site, broken.getMessage());
        context.gateway().refuse(site, broken.code(), broken.getMessage());
      }
      case Error error -> throw error;
      case RuntimeException defect -> throw defect;
      default ->
          throw new IllegalStateException("task " + task + ": the upload store failed", failure);
    }
  }
}
