package io.tributary.client.scoring;

import io.tributary.training.scoring.Bootstrap;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * A model that a baseline may keep.
 *
 * @param examples how many its training has read
 * @param losses of each of the baseline's own validation records
 */
@SuppressWarnings("ArrayRecordComponent") // equal only to itself
record Checkpoint(float[] weights, long examples, double[] losses) {
  /** Infinite if the model has diverged. */
  double loss() {
    double sum = Arrays.stream(losses).sum();
    return Double.isFinite(sum) ? sum : Double.POSITIVE_INFINITY;
  }

  /**
   * Whether the loss is lower by more than so many standard errors of the paired difference. On few
   * records, the best of many checkpoints is often just the luckiest. If they are too few for a
   * standard error, each of them must gain.
   */
  boolean beats(Checkpoint other, int standardErrors) {
    if (Double.isInfinite(other.loss())) {
      return Double.isFinite(loss());
    }
    int count = losses.length;
    if (count < Bootstrap.MIN_RECORDS) {
      return count > 0 && IntStream.range(0, count).allMatch(i -> losses[i] < other.losses[i]);
    }
    double gain = (other.loss() - loss()) / count;
    double squares = 0;
    for (int i = 0; i < count; i++) {
      squares += Math.pow(other.losses[i] - losses[i] - gain, 2);
    }
    return gain > standardErrors * Math.sqrt(squares / count / (count - 1));
  }
}
