package io.tributary.simulation.virtual;

import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.analysis.SumsRefusedException;
import io.tributary.common.head.HeadSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Exchanges;

/**
 * Sites that lie: they train like the others, and send their update times a factor. With a negative
 * one the sign-flipping attack, which climbs the loss that the others descend.
 *
 * @param sites how many, the first by name
 * @param factor finite; 1 is no attack
 * @param weight examples that each claims; 0 for as many as it has
 */
public record Liars(int sites, double factor, long weight) {
  /** Every site is honest. */
  public static final Liars NONE = new Liars(0, 1, 0);

  /** Checks the number and the factor. */
  public Liars {
    if (sites < 0 || weight < 0 || !Double.isFinite(factor)) {
      throw new IllegalArgumentException(
          "attack by "
              + sites
              + " sites with factor "
              + factor
              + " and weight "
              + weight
              + ": all must be finite, number and weight at least 0");
    }
  }

  /** What a lying site says of its data. */
  LocalPlan claim(LocalPlan plan) {
    return weight == 0 ? plan : new LocalPlan(weight, plan.steps(), plan.evaluationExamples());
  }

  /** What a lying site sends. */
  LocalUpdate falsify(LocalUpdate update) {
    float[] delta = update.delta();
    for (int i = 0; i < delta.length; i++) {
      delta[i] = (float) (delta[i] * factor);
    }
    return new LocalUpdate(delta, update.exampleCount(), update.metrics());
  }

  /** What it sends in an exchange that solves the head. */
  long[] falsify(JobSpec job, boolean census, long[] words) {
    HeadSums sums = HeadSums.read(Exchanges.layer(job).shape(), census, words);
    sums.scaleGradient(factor);
    try {
      return sums.words();
    } catch (SumsRefusedException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    }
  }
}
