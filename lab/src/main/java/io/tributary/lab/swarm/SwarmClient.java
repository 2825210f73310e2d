package io.tributary.lab.swarm;

import io.netty.buffer.ByteBuf;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.OutcomeCode;
import io.tributary.common.wire.v1.TaskOffer;
import io.tributary.common.wire.v1.TaskOutcome;
import io.tributary.common.wire.v1.UploadStatus;
import java.util.Map;
import java.util.Optional;

/**
 * One client of a swarm: the real protocol over a real connection, training that takes no time, and
 * no memory for models: chunks are counted, not kept.
 *
 * <pre>
 *   TaskOffer ─► TaskAnswer (lacks all, or nothing of a model it has) ─► chunks ─► TaskProgress
 *     TRAIN:    UploadOffer ─► UploadStatus ─► chunks ─► UploadCommit ─► TaskOutcome with receipt
 *     EVALUATE: EvaluationReport ─► TaskOutcome
 * </pre>
 *
 * <p>Confined to the event loop of its connection. Whatever is not as it should be ends the swarm:
 * a benchmark has no second attempt.
 */
final class SwarmClient implements WireListener {
  private static final double NATS = 250;
  private static final long BYTES = 100;

  private final int client;
  private final SiteName name;
  private final WireLimits limits;
  private final Deltas deltas;
  private final Manifests manifests;
  private final Optional<KeptModels> kept;
  private final SwarmEvents events;

  private Digest had; // the model that came whole last
  private TaskId receiving; // null when no model is under way
  private Manifest model;
  private ChunkSet lacking;
  private boolean over;

  SwarmClient(
      int client,
      SiteName name,
      WireLimits limits,
      Deltas deltas,
      Manifests manifests,
      Optional<KeptModels> kept,
      SwarmEvents events) {
    this.client = client;
    this.name = name;
    this.limits = limits;
    this.deltas = deltas;
    this.manifests = manifests;
    this.kept = kept;
    this.events = events;
  }

  SiteName name() {
    return name;
  }

  @Override
  public void opened(WireConnection connection) {}

  @Override
  public void control(WireConnection connection, Envelope message) {
    switch (message.getMessageCase()) {
      case TASK_OFFER -> offered(connection, message.getTaskOffer());
      case UPLOAD_STATUS -> upload(connection, message.getUploadStatus());
      case TASK_OUTCOME -> outcome(message.getTaskOutcome());
      case LOG_ENTRIES -> events.logEntries();
      case FAREWELL -> {
        over = true;
        events.farewell(message.getFarewell().getCompleted(), message.getFarewell().getReason());
      }
      default -> throw new ProtocolException("a site takes no " + message.getMessageCase());
    }
  }

  private void offered(WireConnection connection, TaskOffer offer) {
    TaskId task = TaskId.fromProto(offer.getKey());
    events.offered(task);
    model = Manifest.fromProto(offer.getModel(), limits);
    boolean known = model.digest().equals(had);
    lacking = known ? ChunkSet.none(model.chunkCount()) : ChunkSet.all(model.chunkCount());
    connection.send(ClientMessages.accepted(task, lacking));
    if (known) {
      work(connection, task);
    } else {
      receiving = task;
    }
  }

  @Override
  public void chunk(WireConnection connection, TaskId task, int index, ByteBuf data) {
    if (!task.equals(receiving)) {
      throw new ProtocolException("a chunk of " + task + " came, which is not under way");
    }
    if (index >= model.chunkCount() || data.readableBytes() != model.chunkLength(index)) {
      throw new ProtocolException("chunk " + index + " is none of the model's");
    }
    kept.ifPresent(models -> models.put(task, model, index, data));
    if (lacking.remove(index) && lacking.isEmpty()) {
      receiving = null;
      had = model.digest();
      events.modelReceived(task, model.totalBytes());
      work(connection, task);
    }
  }

  private void work(WireConnection connection, TaskId task) {
    boolean train = task.kind() == TaskId.Kind.TRAIN;
    connection.send(ClientMessages.progress(task, 1, 1));
    connection.send(
        train
            ? ClientMessages.uploadOffer(
                task, manifests.of(client, task.round()), deltas.weight(client), Map.of())
            : ClientMessages.report(task, NATS, BYTES));
  }

  private void upload(WireConnection connection, UploadStatus status) {
    TaskId task = TaskId.fromProto(status.getKey());
    Manifest update = manifests.of(client, task.round());
    ChunkSet wanted = ClientMessages.lackingOf(update, status);
    events.uploading(task);
    var unused =
        connection
            .sendChunks(task, new DeltaSource(deltas, client, task.round(), update), wanted)
            .whenComplete((nothing, failure) -> {
              if (failure != null) {
                events.failed(name + " cannot send its update: " + failure.getMessage());
                return;
              }
              connection.send(ClientMessages.uploadCommit(task));
            });
  }

  private void outcome(TaskOutcome outcome) {
    TaskId task = TaskId.fromProto(outcome.getKey());
    if (outcome.getCode() != OutcomeCode.OUTCOME_CODE_ACCEPTED) {
      events.failed(
          "%s was told %s of %s: %s".formatted(name, outcome.getCode(), task, outcome.getReason()));
    } else if (task.kind() == TaskId.Kind.EVALUATE) {
      events.evaluated(task);
    } else if (!outcome.hasReceipt()) {
      events.failed(name + " got no receipt for " + task);
    } else {
      events.receipt(client, task, outcome.getReceipt());
    }
  }

  @Override
  public void closed(WireConnection connection, String reason) {
    if (!over) {
      events.failed(name + " lost its connection: " + reason);
    }
  }
}
