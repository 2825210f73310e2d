package io.tributary.client.agent;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.RoundRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.tensor.Layout;
import io.tributary.common.wire.WireLimits;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** A job small enough for every test: 2,728 parameters, eleven chunks of 1 KiB. */
public final class TestJobs {
  static final String JOB = "tiny";

  /** As the coordinator names a run of the job. */
  public static final String RUN = JOB + ".0123abcd";

  /** Chunks small enough that a tiny model has several, buffers small enough to hold them back. */
  public static final WireLimits LIMITS =
      new WireLimits(
          1 << 20, 16 << 10, 1 << 10, 1 << 16, 1L << 30, 16_384, 20_000, 500, 5_000, 500, 4 << 10,
          2 << 10, 4 << 20, 8, 64, 64);

  private TestJobs() {}

  public static JobSpec job() {
    return job(UpdateRules.DEFAULT);
  }

  public static JobSpec job(UpdateRules update) {
    return job(update, LocalTraining.builder().learningRate(0.003).batchSize(4).steps(5).build());
  }

  static JobSpec job(UpdateRules update, LocalTraining local) {
    return JobSpec.builder()
        .name(JOB)
        .seed(7L)
        .rounds(3)
        .objective(Objective.LANGUAGE_MODEL)
        .model(
            ModelSpec.builder()
                .vocabularySize(256)
                .width(8)
                .layers(1)
                .heads(2)
                .feedForwardWidth(16)
                .contextLength(8)
                .build())
        .data(DataRules.DEFAULT)
        .local(local)
        .round(new RoundRules(2, null, null, null, null, null, null, null))
        .update(update)
        .build();
  }

  public static Layout layout() {
    return job().model().config().layout();
  }

  public static float[] weights(long seed) {
    return InitialWeights.create(layout(), seed);
  }

  public static byte[] bytes(float[] values) {
    ByteBuffer buffer =
        ByteBuffer.allocate(values.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    buffer.asFloatBuffer().put(values);
    return buffer.array();
  }
}
