package io.tributary.common.base;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.internal.StatedWeight;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import org.jspecify.annotations.NullMarked;

/** The default of fine-tuning by which a site counts with all its examples, however large it is. */
@NullMarked
final class FullWeights {
  /**
   * With so many bits after the point, rounding moves a mean over 100 examples by about 0.00001.
   */
  private static final int MIN_MASKED_SCALE_BITS = 10;

  private FullWeights() {}

  /** Lifts the bounds that the job's file does not state. */
  static JobSpec of(JobSpec job, ObjectNode stated) {
    if (stated.hasNonNull("aggregation")) {
      return job;
    }
    JobSpec unbounded = job.withAggregation(job.aggregation().unbounded());
    if (!job.masksUpdates() || stated.path("update").hasNonNull("max-weight")) {
      return unbounded;
    }
    // Weights and precision share the bits of a masked value.
    int spareBits = Math.max(0, job.maskFormat().scaleBits() - MIN_MASKED_SCALE_BITS);
    long maxWeight =
        (long)
            Math.min(
                (double) StatedWeight.STORED,
                Math.scalb(job.update().maxWeight().doubleValue(), spareBits));
    return unbounded.withUpdate(Kinds.with(job.update(), "max-weight", maxWeight));
  }
}
