package io.tributary.lab.bench;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.RoundRules;

/** Jobs of one size for benchmarks of transfer and recovery: nobody trains in them. */
final class BenchJobs {
  private static final int WIDTH = 512;
  private static final int FEED_FORWARD_WIDTH = 4 * WIDTH;
  private static final int CONTEXT = 32;
  private static final int LAYER_PARAMETERS = 12 * WIDTH * WIDTH;
  private static final long LONGEST_MILLIS = 3_600_000;

  private BenchJobs() {}

  /** One round of {@code sites} updates of about so many parameters, at least one layer's. */
  static JobSpec oneRound(long parameters, int sites) {
    int layers = (int) Math.max(1, Math.round((double) parameters / LAYER_PARAMETERS));
    return JobSpec.builder()
        .name("bench")
        .seed(1L)
        .rounds(1)
        .model(
            ModelSpec.builder()
                .vocabularySize(256)
                .width(WIDTH)
                .layers(layers)
                .heads(8)
                .feedForwardWidth(FEED_FORWARD_WIDTH)
                .contextLength(CONTEXT)
                .build())
        .local(LocalTraining.builder().learningRate(0.1).batchSize(1).steps(1).build())
        .round(
            new RoundRules(
                sites,
                null,
                sites,
                LONGEST_MILLIS,
                LONGEST_MILLIS,
                LONGEST_MILLIS,
                LONGEST_MILLIS,
                1))
        .build();
  }
}
