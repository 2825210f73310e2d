package io.tributary.common.head;

import io.tributary.common.model.table.LogLink;
import org.jspecify.annotations.Nullable;

/**
 * A linear head. Its coefficients are one row for each output: the weights, and then the bias.
 *
 * @param width of the vectors that it reads
 * @param hasBias false for a decoder's classifier, whose biases stay zero
 * @param link of a number; null for none
 */
public record HeadShape(
    Loss loss, int width, int outputs, boolean hasBias, @Nullable LogLink link) {
  /** A larger head does not fit a coordinator's default heap, and is solved block by block. */
  public static final int MAX_HELD = 300_000;

  private static final int BLOCK_VALUES = 1 << 15;

  /** What the head minimizes. */
  public enum Loss {
    /** One class for each vector. */
    SOFTMAX,
    /** Any number of labels. */
    LOGISTIC,
    /** A number. The loss is half the squared error, or that of its link. */
    SQUARED
  }

  public HeadShape(Loss loss, int width, int outputs, boolean hasBias) {
    this(loss, width, outputs, hasBias, null);
  }

  public int size() {
    return outputs * (width + 1);
  }

  /** Returns the index of an output's first weight. */
  public int row(int output) {
    return output * (width + 1);
  }

  /** Returns the index of an output's bias. */
  public int bias(int output) {
    return row(output) + width;
  }

  /** Returns a head's logits for one vector. */
  public double[] logits(float[] head, float[] vector) {
    double[] logits = new double[outputs];
    for (int output = 0; output < outputs; output++) {
      logits[output] = head[bias(output)] + Dense.dot(head, row(output), vector);
    }
    return logits;
  }

  /** Whether it is solved in blocks, and from shorter sums. */
  public boolean isLarge() {
    return size() > MAX_HELD;
  }

  /** Returns the first output of a block. */
  int firstOf(int block) {
    return Math.min(
        outputs, block * (isLarge() ? Math.max(1, BLOCK_VALUES / (width + 1)) : outputs));
  }

  int blocks() {
    return (outputs - 1) / firstOf(1) + 1;
  }

  int outputsOf(int block) {
    return firstOf(block + 1) - firstOf(block);
  }

  /** Returns the second derivative of the loss by a logit, given its prediction. */
  double curvature(double answer) {
    return link != null ? link.curvature(answer) : loss == Loss.SQUARED ? 1 : answer * (1 - answer);
  }

  /** Returns the logit that predicts a number. See {@link LogLink#output}. */
  double logitOf(double number, double minFactor) {
    return link == null ? number : link.output(number, minFactor);
  }

  /** Turns logits into predictions in place, and returns their loss. */
  double predict(double[] logits, float[] targets) {
    double normalizer = loss == HeadShape.Loss.SOFTMAX ? logSumExp(logits) : 0;
    double sum = 0;
    for (int i = 0; i < logits.length; i++) {
      double logit = logits[i];
      switch (loss) {
        case SOFTMAX -> {
          sum += targets[i] * (normalizer - logit);
          logits[i] = StrictMath.exp(logit - normalizer);
        }
        case LOGISTIC -> {
          sum += logSumExp(0, logit) - targets[i] * logit;
          logits[i] = 1 / (1 + StrictMath.exp(-logit));
        }
        case SQUARED -> {
          sum +=
              link == null
                  ? (logit - targets[i]) * (logit - targets[i]) / 2
                  : link.loss(logit, targets[i]);
          logits[i] = link == null ? logit : link.answer(logit);
        }
      }
    }
    return sum;
  }

  private static double logSumExp(double... logits) {
    double largest = logits[0];
    for (double logit : logits) {
      largest = Math.max(largest, logit);
    }
    double sum = 0;
    for (double logit : logits) {
      sum += StrictMath.exp(logit - largest);
    }
    return largest + StrictMath.log(sum);
  }
}
