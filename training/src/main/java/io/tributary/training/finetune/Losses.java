package io.tributary.training.finetune;

import io.tributary.common.model.HeadRules;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.LogitLoss;
import io.tributary.training.engine.TokenBatch;
import java.util.Arrays;

/** The loss of each kind of head, as transformers has it, with its gradient by the logits. */
final class Losses {
  private Losses() {}

  /**
   * Returns the sum of the rows' losses, and turns the logits into share · their gradient.
   *
   * @param slots of the batch, one for each row of the logits
   */
  static double sumAndGradient(
      HeadRules head, Matrix logits, TokenBatch batch, int[] slots, float share) {
    if (!head.realTargets()) {
      return crossEntropy(logits, Arrays.stream(slots).map(batch::target).toArray(), share);
    }
    LogitLoss loss = LogitLoss.of(head);
    float[] values = new float[logits.columns];
    double sum = 0;
    for (int row = 0; row < logits.rows; row++) {
      logits.get(row, values);
      for (int i = 0; i < values.length; i++) {
        float target = batch.value(slots[row], i);
        sum += loss.value(values[i], target);
        values[i] = (float) (share * loss.slope(values[i], target) / values.length);
      }
      logits.put(row, values);
    }
    return sum / values.length;
  }

  /** Returns the sum of the losses, and turns the logits into share · (softmax − one-hot). */
  private static double crossEntropy(Matrix logits, int[] targets, float share) {
    double[] losses = new double[logits.rows];
    ComputeThreads.splitRows(
        logits.rows,
        logits.columns,
        (from, to) -> {
          float[] values = new float[logits.columns];
          for (int row = from; row < to; row++) {
            logits.get(row, values);
            float right = values[targets[row]];
            losses[row] = Vectors.softmax(values, share, values.length) - right;
            values[targets[row]] -= share;
            logits.put(row, values);
          }
        });
    return Arrays.stream(losses).reduce(0, Double::sum);
  }
}
