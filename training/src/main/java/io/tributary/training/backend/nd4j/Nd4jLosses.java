package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.nd4j.Ops.Function;
import io.tributary.training.engine.LogitLoss;
import org.nd4j.linalg.api.ndarray.INDArray;

/**
 * The losses in ND4J. The logits are dense and (rows, classes), and become scale · their gradient.
 * Only one number for each row comes back to the host.
 */
final class Nd4jLosses {
  private final Buffers buffers;
  private final Transfers transfers;
  private final Ops ops;

  Nd4jLosses(Buffers buffers, Transfers transfers, Ops ops) {
    this.buffers = buffers;
    this.transfers = transfers;
    this.ops = ops;
  }

  /** A row's loss is ln Σ e^logit less the target's logit, and its gradient softmax − one-hot. */
  double crossEntropy(INDArray logits, int[] targets, float scale) {
    INDArray classes = transfers.upload("targets", targets);
    INDArray oneHot = buffers.take("one-hot", logits.shape());
    INDArray ofTarget = buffers.take("loss.of-target", targets.length, 1);
    INDArray losses = buffers.take("loss.rows", targets.length, 1);
    ops.rowMaxima(logits, ofTarget);
    ops.subtract(logits, ofTarget, logits); // so that no exponential overflows
    ops.oneHot(classes, oneHot);
    ops.multiply(oneHot, logits, oneHot);
    ops.rowSums(oneHot, 1, ofTarget);
    ops.apply(Function.EXP, logits, logits);
    ops.rowSums(logits, 1, losses);
    ops.divide(logits, losses, logits);
    ops.apply(Function.LOG, losses, losses);
    ops.subtract(losses, ofTarget, losses);
    ops.oneHot(classes, oneHot);
    ops.subtract(logits, oneHot, logits);
    scale(logits, scale);
    return total(losses);
  }

  double logitLoss(LogitLoss loss, INDArray logits, float[] values, float scale) {
    INDArray targets = transfers.upload("real-targets", values, logits.shape());
    INDArray each = buffers.take("loss.each", logits.shape());
    long classes = logits.size(1);
    switch (loss) {
      case SQUARED_ERROR -> {
        ops.subtract(logits, targets, logits);
        ops.multiply(logits, logits, each);
        scale(logits, 2 * scale / classes);
      }
      case BINARY_CROSS_ENTROPY -> { // max(x, 0) − x · target + ln(1 + e^−|x|)
        INDArray term = buffers.take("loss.term", logits.shape());
        ops.apply(Function.SIGN, logits, each);
        ops.multiply(each, logits, each);
        ops.multiply(each, -1, each);
        ops.apply(Function.SOFTPLUS, each, each);
        ops.relu(logits, term);
        ops.add(each, term, each);
        ops.multiply(logits, targets, term);
        ops.subtract(each, term, each);
        ops.apply(Function.SIGMOID, logits, logits);
        ops.subtract(logits, targets, logits);
        scale(logits, scale / classes);
      }
    }
    INDArray losses = buffers.take("loss.rows", logits.size(0), 1);
    ops.rowSums(each, 1.0 / classes, losses);
    return total(losses);
  }

  /** The scale changes from batch to batch, so it is not kept as a constant. */
  private void scale(INDArray gradient, float scale) {
    ops.multiply(gradient, transfers.upload("loss-scale", new float[] {scale}, 1), gradient);
  }

  private double total(INDArray losses) {
    float[] values = new float[(int) losses.length()];
    transfers.download(losses, values);
    double sum = 0;
    for (float value : values) {
      sum += value;
    }
    return sum;
  }
}
