package io.tributary.training.jobs;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.model.BaseModel;
import io.tributary.common.program.Exchanges;
import io.tributary.common.stated.DefaultRates;
import org.jspecify.annotations.NullMarked;

/** Replaces joint steps by local steps in small batches, which suit training without noise. */
@NullMarked
public final class SmallSteps {
  private SmallSteps() {}

  /** Any other job stays as it is. The base must be on this machine. */
  public static JobSpec of(JobSpec job) {
    if (job.method() != Method.JOINT_STEPS) {
      return job;
    }
    BaseModel base = job.model().base();
    DefaultRates rates = DefaultRates.of(base == null ? null : WeightSizes.of(base));
    return Exchanges.withOwnNoise(job)
        .withLocal(
            LocalTraining.builder()
                .learningRate(rates.scaled(DefaultRates.FIRST_BALANCED))
                .finalLearningRate(rates.scaled(DefaultRates.LAST_BALANCED))
                .batchSize(4)
                .steps(10)
                .build());
  }
}
