package io.tributary.client.process;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.RoundRules;

/** A job with few parameters. */
final class ProcessJobs {
  private ProcessJobs() {}

  static JobSpec job() {
    return JobSpec.builder()
        .name("tiny")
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
        .local(LocalTraining.builder().learningRate(0.003).batchSize(4).steps(5).build())
        .round(new RoundRules(2, null, null, null, null, null, null, null))
        .update(UpdateRules.DEFAULT)
        .build();
  }
}
