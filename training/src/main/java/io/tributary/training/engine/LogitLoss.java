package io.tributary.training.engine;

import io.tributary.common.model.HeadRules;

/** The loss of one logit with a real target. A text's loss is the mean over its logits. */
public enum LogitLoss {
  SQUARED_ERROR,
  BINARY_CROSS_ENTROPY;

  /** The loss of a head with {@link HeadRules#realTargets}. */
  public static LogitLoss of(HeadRules head) {
    return head.kind() == HeadRules.Kind.REGRESSION ? SQUARED_ERROR : BINARY_CROSS_ENTROPY;
  }

  /** The loss. */
  public double value(double logit, double target) {
    return switch (this) {
      case SQUARED_ERROR -> (logit - target) * (logit - target);
      case BINARY_CROSS_ENTROPY ->
          Math.max(logit, 0) - logit * target + StrictMath.log1p(StrictMath.exp(-Math.abs(logit)));
    };
  }

  /** Its derivative by the logit. */
  public double slope(double logit, double target) {
    return switch (this) {
      case SQUARED_ERROR -> 2 * (logit - target);
      case BINARY_CROSS_ENTROPY -> sigmoid(logit) - target;
    };
  }

  /** The probability that a logit stands for. */
  public static double sigmoid(double logit) {
    return 1 / (1 + StrictMath.exp(-logit));
  }
}
