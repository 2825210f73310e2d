package io.tributary.client;

import io.tributary.client.internal.terms.UpdateTerms;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.WireLimits;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;

/**
 * What leaves a site for one training task, in memory: the very stages that an agent's outbox file
 * passes, for whoever runs sites without an agent, such as a simulator.
 *
 * @deprecated Kept for release b11c14c. A {@link ClientAgent} does this itself.
 */
@Deprecated
@SuppressWarnings("ArrayRecordComponent") // a record of one big array, never compared
public record SiteResult(
    byte[] bytes, Manifest manifest, long weight, Map<String, Double> metrics) {
  /**
   * Checks and clips an update. Its bytes are plain 32-bit floats, the only form of that release.
   */
  public static SiteResult of(JobSpec job, LocalPlan plan, LocalUpdate update, WireLimits limits) {
    if (job.masksUpdates() || job.protectsRecords()) {
      throw new TaskRefusedException(
          "the job states privacy, which SiteResult cannot give: use ClientAgent");
    }
    UpdateTerms terms = new UpdateTerms(job, plan, limits);
    float[] values = terms.prepare(update);
    ByteBuffer bytes = ByteBuffer.allocate(Math.multiplyExact(values.length, Float.BYTES));
    bytes.order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer().put(values);
    return new SiteResult(
        bytes.array(),
        Manifest.of(bytes, terms.chunkBytes()),
        terms.weight(),
        terms.declared(update.metrics()));
  }

  /** Returns the evaluation, if it is one that may be reported. */
  public static LocalEvaluation of(LocalEvaluation evaluation) {
    if (!Double.isFinite(evaluation.lossTotal()) || evaluation.lossTotal() < 0) {
      throw new TaskRefusedException(
          "the held-out loss is " + evaluation.lossTotal() + ": the model gives no probabilities");
    }
    if (evaluation.exampleCount() < 1) {
      throw new TaskRefusedException("this site has no held-out text to judge a model by");
    }
    return evaluation;
  }
}
