package io.tributary.coordinator.job;

import com.google.protobuf.ByteString;
import io.tributary.common.program.RoundStep;
import io.tributary.common.program.Stage;
import io.tributary.common.program.Trait;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.OutcomeCode;
import io.tributary.common.wire.v1.TaskAnswer;
import io.tributary.common.wire.v1.TaskOffer;
import io.tributary.common.wire.v1.TaskOutcome;
import io.tributary.common.wire.v1.UploadStatus;
import io.tributary.coordinator.ledger.NewestMap;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.SiteTask;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * What one job tells its sites about their tasks: turns effects of the machines into messages, and
 * remembers what each site was told, so that it hears the same again when it asks again, and hears
 * it at all when it was away. What became of an update stands in the ledger and is read there every
 * time; only the rest is kept in memory. Confined to the owner's thread.
 */
final class TaskMessages {
  /** Most answers kept; a site that asks for an older one is told that it is late. */
  static final int MAX_ANSWERS = 8192;

  private record Key(SiteName site, TaskId task) {}

  private final JobContext context;
  private final LedgerAnswers ledger;
  private final Map<Key, TaskOutcome> answers = new NewestMap<>(MAX_ANSWERS);
  private final Map<SiteName, TaskOutcome> undelivered = new NewestMap<>(MAX_ANSWERS);
  private final Map<SiteName, TaskId> lastTold =
      new NewestMap<>(MAX_ANSWERS); // on the site's connection

  private final Map<SiteName, Integer> held = new HashMap<>();
  private int heldUpTo; // the round

  TaskMessages(JobContext context, LedgerAnswers ledger) {
    this.context = context;
    this.ledger = ledger;
  }

  void offer(SiteName site, TaskId task, ModelReference model, long remainingMillis) {
    offer(site, task, model, remainingMillis, task.kind() == TaskId.Kind.TRAIN);
  }

  /** A site of a masked job masks its answer if the offer has the committee. */
  void offer(
      SiteName site,
      TaskId task,
      ModelReference model,
      long remainingMillis,
      boolean withCommittee) {
    TaskOffer.Builder offer =
        TaskOffer.newBuilder()
            .setKey(task.toProto())
            .setJobJson(context.job().jobJson())
            .setModel(model.manifest().toProto())
            .setRemainingMillis(Math.max(1, remainingMillis))
            .setUpdatesHeld(updatesHeld(site, task));
    RoundStep next = model.next();
    if (context.program().has(Trait.EXTRA_STEPS) || next.stage().retreat().count() > 0) {
      offer.setStage(
          (task.kind() == TaskId.Kind.TRAIN ? next.stage() : Stage.training(next.roundsDone()))
              .toProto());
    }
    if (withCommittee) {
      context
          .masks()
          .ifPresent(masks ->
              offer
                  .setCommittee(masks.members().committee())
                  .setJoinsSolve(masks.joining().contains(site)));
    }
    boolean unusedSent =
        context.gateway().send(site, Envelope.newBuilder().setTaskOffer(offer).build());
    context.progress().awaits(site);
  }

  /** Starts sending the chunks that the site lacks. */
  void accepted(SiteName site, TaskId task, TaskAnswer answer, ModelReference model) {
    byte[] bitmap = answer.getAccepted().getLackingModelChunks().toByteArray();
    ChunkSet lacking = ChunkSet.fromBytes(model.manifest().chunkCount(), bitmap);
    context.gateway().sendModel(site, task, model, lacking);
  }

  void status(SiteName site, TaskId task, ChunkSet lacking) {
    UploadStatus status =
        UploadStatus.newBuilder()
            .setKey(task.toProto())
            .setLackingChunks(ByteString.copyFrom(lacking.toBytes()))
            .build();
    boolean unusedSent =
        context.gateway().send(site, Envelope.newBuilder().setUploadStatus(status).build());
    context.progress().awaits(site);
  }

  /** Tells the site how its task ended, now or when it comes back. */
  void conclude(RoundEffect.Conclude conclude, TaskId task) {
    SiteName site = conclude.site();
    context.activity().stopped(site, context.now());
    context.progress().concluded(site, task.kind(), conclude.outcome());
    TaskOutcome outcome =
        conclude
            .receipt()
            .map(receipt -> LedgerAnswers.accepted(task, receipt))
            .orElseGet(
                () -> LedgerAnswers.ended(task, code(conclude.outcome()), conclude.reason()));
    if (!outcome.hasReceipt()) {
      answers.put(new Key(site, task), outcome);
    }
    context.gateway().stopModel(site);
    if (send(site, task, outcome)) {
      undelivered.remove(site);
    } else {
      undelivered.put(site, outcome);
    }
  }

  /** Takes an open task back. */
  void withdraw(SiteName site, SiteTask open, TaskId task, String reason) {
    if (open.state().isWorking()) {
      conclude(
          new RoundEffect.Conclude(site, open.attempt(), RoundEffect.Outcome.WITHDRAWN, reason),
          task);
    }
  }

  /** Answers a message about a task that is not open any more. */
  void answerAgain(SiteName site, TaskId task) {
    Optional<TaskOutcome> ofUpload =
        task.runId().equals(context.runId()) ? ledger.ofUpload(site, task) : Optional.empty();
    TaskOutcome answer =
        ofUpload
            .or(() -> Optional.ofNullable(answers.get(new Key(site, task))))
            .orElseGet(() ->
                LedgerAnswers.ended(
                    task,
                    OutcomeCode.OUTCOME_CODE_LATE,
                    "this task is not open: wait for the next offer"));
    boolean unusedSent = send(site, task, answer);
  }

  /**
   * The same for a message that its site sends without waiting for an answer, such as progress: one
   * answer on a connection is enough for all of them.
   */
  void answerOnce(SiteName site, TaskId task) {
    if (!task.equals(lastTold.get(site))) {
      answerAgain(site, task);
    }
  }

  /** A new connection: what was told on an older one may not have arrived. */
  void connected(SiteName site) {
    lastTold.remove(site);
  }

  /** The site is back: it hears what it missed, unless it has been told since. */
  void deliverMissed(SiteName site) {
    TaskOutcome missed = undelivered.remove(site);
    if (missed != null) {
      boolean unusedSent = send(site, TaskId.fromProto(missed.getKey()), missed);
    }
  }

  private boolean send(SiteName site, TaskId task, TaskOutcome outcome) {
    boolean sent =
        context.gateway().send(site, Envelope.newBuilder().setTaskOutcome(outcome).build());
    if (sent) {
      lastTold.put(site, task);
    }
    return sent;
  }

  /** By this a site whose home was restored learns what it has spent since. */
  private int updatesHeld(SiteName site, TaskId task) {
    while (context.spec().protectsRecords() && heldUpTo < task.publishedRounds()) {
      context.ledger().uploads(context.runId(), ++heldUpTo).stream()
          .map(UploadRow::site)
          .distinct()
          .forEach(each -> held.merge(each, 1, Integer::sum));
    }
    return held.getOrDefault(site, 0);
  }

  private static OutcomeCode code(RoundEffect.Outcome outcome) {
    return switch (outcome) {
      case ACCEPTED -> OutcomeCode.OUTCOME_CODE_ACCEPTED;
      case REFUSED -> OutcomeCode.OUTCOME_CODE_REFUSED;
      case LATE -> OutcomeCode.OUTCOME_CODE_LATE;
      case WITHDRAWN -> OutcomeCode.OUTCOME_CODE_WITHDRAWN;
    };
  }
}
