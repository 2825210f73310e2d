package io.tributary.client.terms;

import io.tributary.common.wire.ChunkSource;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import java.util.Map;
import java.util.Optional;

/**
 * An update that has passed everything and waits for its receipt.
 *
 * @param task whose it is
 * @param job SHA-256 of the job's JSON as it was offered
 * @param model digest of the manifest of the model that it was made from
 * @param bytes what leaves
 * @param weight examples it stands for
 * @param metrics the declared ones
 * @param context of its masks, in hexadecimal; null without masks
 */
public record ReadyUpdate(
    TaskId task,
    Digest job,
    Digest model,
    ChunkSource bytes,
    long weight,
    Map<String, Double> metrics,
    String context) {
  public ReadyUpdate {
    metrics = Map.copyOf(metrics);
  }

  /** The update that a task has given. */
  public static ReadyUpdate of(TaskOrder order, ChunkSource bytes, Map<String, Double> metrics) {
    return new ReadyUpdate(
        order.id(),
        order.jobDigest(),
        order.model().digest(),
        bytes,
        order.terms().weight(),
        metrics,
        order.context());
  }

  public Manifest manifest() {
    return bytes.manifest();
  }

  /** The same bytes for an order with the same run, round, job and model, whatever its attempt. */
  public Optional<ReadyUpdate> answering(TaskOrder order) {
    boolean same =
        task.runId().equals(order.id().runId())
            && task.round() == order.id().round()
            && job.equals(order.jobDigest())
            && model.equals(order.model().digest());
    return same ? Optional.of(under(order.id())) : Optional.empty();
  }

  /** The same bytes as the update of another task. */
  public ReadyUpdate under(TaskId other) {
    return new ReadyUpdate(other, job, model, bytes, weight, metrics, context);
  }
}
