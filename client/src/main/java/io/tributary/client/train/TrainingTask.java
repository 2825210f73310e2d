package io.tributary.client.train;

import io.tributary.common.job.JobSpec;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.tls.SiteName;
import java.util.BitSet;

/**
 * One round's training at one site.
 *
 * @param job what to train and how
 * @param round from 1
 * @param site this site, whose name is part of its batches' seed
 * @param weights the model of the round, one value for each parameter of the job's layout; owned by
 *     the trainer from here on
 * @param correction that the job's algorithm adds to the gradient of every step, over the trainable
 *     tensors in layout order; null for none. A trainer that cannot must refuse
 * @param leftOut the classes that must not be learned. It is empty for a trainer without {@link
 *     LocalTrainer#personsByClass}
 */
@SuppressWarnings("ArrayRecordComponent") // a record of one big array, never compared
public record TrainingTask(
    JobSpec job, int round, SiteName site, float[] weights, float[] correction, BitSet leftOut) {
  /** A task that learns all classes. */
  public TrainingTask(JobSpec job, int round, SiteName site, float[] weights, float[] correction) {
    this(job, round, site, weights, correction, new BitSet());
  }

  /** A task without a correction. */
  public TrainingTask(JobSpec job, int round, SiteName site, float[] weights) {
    this(job, round, site, weights, null);
  }

  /** Checks the length of the weights. */
  public TrainingTask {
    if (round < 1) {
      throw new IllegalArgumentException("round is " + round + " but training starts in round 1");
    }
    EvaluationTask.requireParameters(job, weights);
  }

  /**
   * Seed of this task's batches: from (job seed, site, round) only. Not from the attempt, so that a
   * repeated round trains on the same batches and gives the same update.
   */
  public long batchSeed() {
    return seed(job, site, round);
  }

  /** The same without a task. */
  public static long seed(JobSpec job, SiteName site, int round) {
    return CounterRandom.deriveSeed(job.seed(), CounterRandom.streamOf(site.value()), round);
  }

  /** Learning rate of this round by the job's schedule. */
  public double learningRate() {
    // A round beyond the last can only come from a coordinator at fault; the schedule ends there.
    return job.local().learningRate(Math.min(round, job.rounds()), job.rounds());
  }
}
