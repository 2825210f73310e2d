package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.TargetScores;
import io.tributary.training.backend.nd4j.Kernels.Function;
import io.tributary.training.backend.nd4j.RowMoves.Rows;
import io.tributary.training.engine.LogitLoss;

/**
 * The losses in ND4J. The logits are dense and (rows, classes), and become scale · their gradient.
 * Only a few numbers for each row come back to the host.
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
  double crossEntropy(Nd4jTensor logits, int[] targets, float scale) {
    Nd4jTensor ofTarget = buffers.take("loss.of-target", targets.length, 1);
    RowMoves cells =
        RowMoves.upload("targets", Rows.cells(logits, targets), Rows.all(ofTarget), transfers);
    Nd4jTensor losses = buffers.take("loss.rows", targets.length, 1);
    subtractMaxima(logits, ofTarget);
    ops.move(cells, logits, ofTarget);
    ops.apply(Function.EXP, logits, logits);
    ops.rowSums(logits, 1, losses);
    ops.divide(logits, losses, logits);
    ops.apply(Function.LOG, losses, losses);
    ops.subtract(losses, ofTarget, losses);

    ops.move(cells, logits, ofTarget);
    ops.add(ofTarget, -1, ofTarget);
    ops.move(cells.back(), ofTarget, logits);
    ops.scale(logits, scale);
    return total(losses);
  }

  /** Overwrites the logits. */
  void score(Nd4jTensor logits, int[] targets, TargetScores each) {
    Nd4jTensor column = buffers.take("loss.rows", targets.length, 1);
    subtractMaxima(logits, column);
    ops.move(
        RowMoves.upload("targets", Rows.cells(logits, targets), Rows.all(column), transfers),
        logits,
        column);
    float[] ofTarget = transfers.download(column);
    Nd4jTensor exponentials = buffers.take("loss.each", logits.shape());
    ops.apply(Function.EXP, logits, exponentials);
    ops.rowSums(exponentials, 1, column);
    float[] sums = transfers.download(column);

    // The largest logits are now 0, so sign · classes − index is largest at the first of them.
    int classes = logits.columns();
    ops.apply(Function.SIGN, logits, logits);
    ops.multiply(logits, classes, logits);
    ops.subtract(logits, transfers.range("classes", 0, 1, classes), logits);
    ops.rowMaxima(logits, column);
    float[] negatedAnswers = transfers.download(column);
    for (int row = 0; row < targets.length; row++) {
      double loss = Math.log(sums[row]) - ofTarget[row];
      each.accept(row, loss, !Double.isNaN(loss) && (int) -negatedAnswers[row] == targets[row]);
    }
  }

  /** After this, no exponential overflows. */
  private void subtractMaxima(Nd4jTensor logits, Nd4jTensor maxima) {
    ops.rowMaxima(logits, maxima);
    ops.subtract(logits, maxima, logits);
  }

  double logitLoss(LogitLoss loss, Nd4jTensor logits, float[] values, float scale) {
    Nd4jTensor targets = transfers.upload("real-targets", values, logits.shape());
    Nd4jTensor each = buffers.take("loss.each", logits.shape());
    long classes = logits.size(1);
    switch (loss) {
      case SQUARED_ERROR -> {
        ops.subtract(logits, targets, logits);
        ops.multiply(logits, logits, each);
        ops.scale(logits, 2 * scale / classes);
      }
      case BINARY_CROSS_ENTROPY -> { // max(x, 0) − x · target + ln(1 + e^−|x|)
        Nd4jTensor term = buffers.take("loss.term", logits.shape());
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
        ops.scale(logits, scale / classes);
      }
    }
    Nd4jTensor losses = buffers.take("loss.rows", logits.size(0), 1);
    ops.rowSums(each, 1.0 / classes, losses);
    return total(losses);
  }

  private double total(Nd4jTensor losses) {

    double sum = 0;
    for (float value : transfers.download(losses)) {
      sum += value;
    }
    return sum;
  }
}
