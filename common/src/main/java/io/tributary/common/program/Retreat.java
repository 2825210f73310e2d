package io.tributary.common.program;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.ProtocolException;
import org.jspecify.annotations.NullMarked;

/**
 * How often a job has diverged and gone back to an earlier model. Each time lowers its learning
 * rate, and ends what the coordinator and the sites remember of the rounds before.
 *
 * @param round of the job, in which it last went back; 0 if it never did
 */
@NullMarked
public record Retreat(int count, int round) {
  public static final Retreat NONE = new Retreat(0, 0);

  /** If 1/256 of the rate still diverges, the rate is not the cause. */
  public static final int MAX_COUNT = 4;

  /** Algorithms that divide by the rate refuse a lower one. */
  private static final double MIN_RATE = 1e-9;

  public Retreat {
    if (count < 0 || count > MAX_COUNT || round < count) {
      throw new ProtocolException(
          "retreats is %d and last_retreat is %d, but a job goes back at most %d times, and once in a round"
              .formatted(count, round, MAX_COUNT));
    }
  }

  /** Returns the number by which the job's learning rate is divided. */
  public int divisor() {
    return 1 << (2 * count);
  }

  /** Returns the job with the lowered rate. */
  public JobSpec slowed(JobSpec job) {
    if (count == 0) {
      return job;
    }
    LocalTraining local = job.local();
    JobSpec slowed = job.withLocal(lowered(local, local.learningRate(), local.finalLearningRate()));
    ServerRules server = job.server();
    // An adaptive step is as long for short updates as for long ones.
    return server.optimizer().usualLearningRate() < 1
        ? slowed.withServer(lowered(server, server.learningRate(), server.finalLearningRate()))
        : slowed;
  }

  private <T extends Record> T lowered(T rules, double first, double last) {
    return Kinds.with(
        Kinds.with(rules, "learning-rate", lowered(first)), "final-learning-rate", lowered(last));
  }

  private double lowered(double rate) {
    return Math.max(rate / divisor(), Math.min(rate, MIN_RATE));
  }
}
