package io.tributary.training.finetune;

import io.tributary.common.model.HeadRules;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.LogitLoss;
import io.tributary.training.engine.TokenBatch;
import java.util.Arrays;

/** The loss of each kind of head, as transformers has it, with its gradient by the logits. */
public final class Losses {
  private Losses() {}

  /**
   * Returns the sum of the rows' losses, and turns the logits into share · their gradient.
   *
   * @param slots of the batch, one for each row of the logits
   */
  static double sumAndGradient(
      HeadRules head, Matrix logits, TokenBatch batch, int[] slots, float share) {
    double[] losses = new double[logits.rows];
    ComputeThreads.splitRows(
        logits.rows,
        logits.columns,
        (from, to) -> {
          float[] values = new float[logits.columns];
          for (int row = from; row < to; row++) {
            logits.get(row, values);
            losses[row] = ofSlot(head, values, batch, slots[row], share);
            logits.put(row, values);
          }
        });
    return Arrays.stream(losses).reduce(0, Double::sum);
  }

  /** The same for the logits of one slot. */
  public static double ofSlot(
      HeadRules head, float[] logits, TokenBatch batch, int slot, float share) {
    if (!head.realTargets()) {
      return crossEntropy(logits, batch.target(slot), share);
    }
    LogitLoss loss = LogitLoss.of(head);
    double sum = 0;
    for (int i = 0; i < logits.length; i++) {
      sum += loss.value(logits[i], batch.value(slot, i));
      logits[i] = (float) (share * loss.slope(logits[i], batch.value(slot, i)) / logits.length);
    }
    return sum / logits.length;
  }

  /** Leaves share · (softmax − one-hot). */
  private static double crossEntropy(float[] logits, int target, float share) {
    float right = logits[target];
    double loss = Vectors.softmax(logits, share, logits.length) - right;
    logits[target] -= share;
    return loss;
  }
}
