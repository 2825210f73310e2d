package io.tributary.training.backend.cpu;

import io.tributary.training.backend.TargetScores;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.LogitLoss;
import io.tributary.training.kernels.Simd;
import java.util.Arrays;

/** The losses of the CPU back end. Each turns the logits into scale · their gradient. */
final class CpuLosses {
  private CpuLosses() {}

  private interface RowLoss {
    double of(float[] logits, int row);
  }

  /** Leaves scale · (softmax − one-hot). */
  static double crossEntropy(Matrix logits, int[] targets, float scale) {
    return sumOverRows(
        logits,
        (values, row) -> {
          float right = values[targets[row]];
          double loss = Vectors.softmax(values, scale, values.length) - right;
          values[targets[row]] -= scale;
          return loss;
        });
  }

  static double logitLoss(LogitLoss loss, Matrix logits, float[] targets, float scale) {
    return sumOverRows(
        logits,
        (values, row) -> {
          double sum = 0;
          for (int i = 0; i < values.length; i++) {
            float target = targets[row * values.length + i];
            sum += loss.value(values[i], target);
            values[i] = (float) (scale * loss.slope(values[i], target) / values.length);
          }
          return sum / values.length;
        });
  }

  /** Leaves the logits as they are. */
  static void score(Matrix logits, int[] targets, TargetScores each) {
    int n = logits.columns;
    double[] losses = new double[logits.rows];
    boolean[] right = new boolean[logits.rows];
    ComputeThreads.splitRows(
        logits.rows,
        n,
        (from, to) -> {
          float[] values = new float[n];
          for (int row = from; row < to; row++) {
            logits.get(row, values);
            int target = targets[row];
            float ofTarget = values[target];
            float max = Simd.KERNELS.max(values, n);
            boolean first =
                ofTarget == max && (target == 0 || Simd.KERNELS.max(values, target) < max);
            Simd.KERNELS.exp(values, max, 1, n);
            losses[row] = StrictMath.log(Vectors.sum(values, n)) + max - ofTarget;
            right[row] = first && !Double.isNaN(losses[row]);
          }
        });
    for (int row = 0; row < logits.rows; row++) {
      each.accept(row, losses[row], right[row]);
    }
  }

  private static double sumOverRows(Matrix logits, RowLoss loss) {
    double[] losses = new double[logits.rows];
    ComputeThreads.splitRows(
        logits.rows,
        logits.columns,
        (from, to) -> {
          float[] values = new float[logits.columns];
          for (int row = from; row < to; row++) {
            logits.get(row, values);
            losses[row] = loss.of(values, row);
            logits.put(row, values);
          }
        });
    return Arrays.stream(losses).reduce(0, Double::sum);
  }
}
