package io.tributary.coordinator.job;

import io.tributary.common.algorithm.UpdateSource;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.UpdateReceipt;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Where updates are spooled, checked and kept until their round is published. Chunks reach it from
 * the connections directly; the round only opens, commits and erases.
 */
public interface UploadStore {
  /** Whether an upload's values can be checked as they arrive. */
  enum Content {
    VALUES,
    /** Sums and masked values are checked only in their total, and a ticket has none. */
    OPAQUE
  }

  /**
   * What a site said of its update, and what the coordinator adds for the receipt.
   *
   * @param manifest of the update
   * @param weight it is folded with, at least 1
   * @param metrics declared ones
   * @param baseDigest SHA-256 of the weights that the round starts from, in hex
   */
  record UploadFacts(
      Manifest manifest, long weight, Map<String, Double> metrics, String baseDigest) {
    /** Copies the metrics, in the order in which the site sent them. */
    public UploadFacts {
      metrics = Collections.unmodifiableMap(new LinkedHashMap<>(metrics));
    }

    /**
     * What the offer must keep to before a byte of the update is taken: shape, weight, declared
     * metrics.
     *
     * @param uploadBytes that every upload of the job has
     * @return why it is refused, or nothing
     */
    Optional<String> violation(JobSpec job, long uploadBytes, Content content) {
      int valueBytes = content == Content.OPAQUE ? 1 : job.update().encoding().unitBytes();
      long maxWeight = job.update().maxWeight();
      List<String> declaredMetrics = job.trainingMetrics();
      if (manifest.totalBytes() != uploadBytes) {
        return Optional.of(
            "update has %s bytes but %s trainable parameters need %s"
                .formatted(
                    manifest.totalBytes(), job.updateLayout().trainableCount(), uploadBytes));
      }
      if (manifest.chunkBytes() % valueBytes != 0) {
        return Optional.of(
            ("update comes in chunks of %s bytes, which cut values of %s: send chunks of a multiple"
                    + " of that")
                .formatted(manifest.chunkBytes(), valueBytes));
      }
      if (weight < 1 || weight > maxWeight) {
        return Optional.of(
            "weight is %s but must be 1 to update.max-weight, %s"
                .formatted(Long.toUnsignedString(weight), maxWeight));
      }
      for (Map.Entry<String, Double> metric : metrics.entrySet()) {
        if (!declaredMetrics.contains(metric.getKey())) {
          return Optional.of(
              "metric \"%s\" is not declared by the job: only %s may be sent"
                  .formatted(OneLine.of(metric.getKey()), declaredMetrics));
        }
        if (!Double.isFinite(metric.getValue())) {
          return Optional.of(
              "metric " + metric.getKey() + " is " + metric.getValue() + " but must be finite");
        }
      }
      return Optional.empty();
    }
  }

  /** What became of a commit. */
  sealed interface Commit {
    /**
     * All checks passed; update, row and receipt are durable. The same receipt for a repeated
     * commit, also after a restart.
     */
    record Durable(UpdateReceipt receipt) implements Commit {}

    /** A check failed, for a reason that names values and bounds; the update is gone. */
    record Refused(String reason) implements Commit {}

    /** Chunks are missing. */
    record Incomplete(ChunkSet lacking) implements Commit {}

    /** The attempt is not open any more; the ledger has no row of the update. */
    record Closed(String reason) implements Commit {}
  }

  /**
   * Prepares to receive an update, or to go on receiving it, also after a restart.
   *
   * @return the chunks that are lacking; fails when the disk does
   */
  CompletableFuture<ChunkSet> open(SiteName site, TaskId task, Manifest manifest, Content content);

  /**
   * Checks and settles an opened update.
   *
   * @return fails with an {@link java.io.IOException} when the disk does: then nothing is settled
   *     and the site may resume
   */
  CompletableFuture<Commit> commit(SiteName site, TaskId task, UploadFacts facts);

  /**
   * After a restart: checks every committed update of the open round against its row, byte by byte,
   * so that only what was accepted is ever folded. Deletes nothing.
   *
   * @return fails with a {@link io.tributary.common.config.UserErrorException} that names what is
   *     damaged or missing and what is safe to do
   */
  CompletableFuture<Void> reopen(List<UploadRow> committed);

  /** Reads the open round's updates once more; fails as {@link #reopen} does. */
  CompletableFuture<Void> verify();

  /** Returns where a durable update can be read. */
  UpdateSource source(SiteName site, TaskId task);

  /** Forgets an update and deletes its file. Harmless when there is none. */
  void erase(SiteName site, TaskId task);

  /**
   * A round is published or has failed: erases (or keeps for replay) what is left of it, and
   * destroys its key. Harmless when there is nothing left.
   */
  void roundEnded(int round);
}
