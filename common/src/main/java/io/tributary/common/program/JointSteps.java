package io.tributary.common.program;

import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import org.jspecify.annotations.NullMarked;

/**
 * DP-SGD in which a round is one step of all sites together: docs/design/joint-steps.md. These are
 * the numbers that sites and coordinator derive from the job.
 */
@NullMarked
public final class JointSteps {
  private static final MathContext TWO_DIGITS = new MathContext(2, RoundingMode.FLOOR);

  private JointSteps() {}

  /** Returns the rate by which a site with so many training records is charged for a step. */
  public static double chargedRate(JobSpec job, long records) {
    return job.method() == Method.JOINT_STEPS ? job.local().sampleRate() : drawnRate(job, records);
  }

  /**
   * Returns the rate at which it draws them. That is lower only at a site that alone would exceed
   * the batch, because its size was not known when the job was planned.
   */
  public static double drawnRate(JobSpec job, long records) {
    return Math.min(
        job.method() == Method.JOINT_STEPS ? job.local().sampleRate() : 1,
        (double) job.local().batchSize() / records);
  }

  /** Returns the rate at which the training share of so many records fills a batch. */
  public static double rateFor(JobSpec job, double records) {
    double training = Math.max(1, records * (1 - job.data().heldOutShare()));
    return BigDecimal.valueOf(Math.min(1, job.local().batchSize() / training))
        .round(TWO_DIGITS)
        .doubleValue();
  }

  public static JobSpec withRate(JobSpec job, double rate) {
    return job.method() == Method.JOINT_STEPS
        ? job.withLocal(Kinds.with(job.local(), "sample-rate", rate))
        : job;
  }
}
