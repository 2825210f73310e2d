package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.FittedModel;
import java.util.Arrays;

/** What boosting minimises, with XGBoost's derivatives. A margin is a sum of leaf values. */
enum TreeLoss {
  SQUARED,
  LOGISTIC,
  SOFTMAX;

  private static final double LEAST_PROBABILITY = 1e-16;

  /** The number, or the probability of each class. */
  double[] prediction(double[] margins) {
    return switch (this) {
      case SQUARED -> margins;
      case LOGISTIC -> FittedModel.ofLogOdds(margins[0]);
      case SOFTMAX -> softmax(margins);
    };
  }

  private static double[] softmax(double[] margins) {
    double most = Arrays.stream(margins).max().orElseThrow();
    double[] shares = new double[margins.length];
    double sum = 0;
    for (int c = 0; c < shares.length; c++) {
      shares[c] = StrictMath.exp(margins[c] - most);
      sum += shares[c];
    }
    for (int c = 0; c < shares.length; c++) {
      shares[c] /= sum;
    }
    return shares;
  }

  double of(double[] prediction, double label) {
    return this == SQUARED
        ? (prediction[0] - label) * (prediction[0] - label)
        : -StrictMath.log(Math.max(LEAST_PROBABILITY, prediction[(int) label]));
  }

  double gradient(double[] prediction, double label, int output) {
    return switch (this) {
      case SQUARED -> prediction[0] - label;
      case LOGISTIC -> prediction[1] - label;
      case SOFTMAX -> prediction[output] - (label == output ? 1 : 0);
    };
  }

  double hessian(double[] prediction, int output) {
    return switch (this) {
      case SQUARED -> 1;
      case LOGISTIC -> prediction[0] * prediction[1];
      case SOFTMAX -> 2 * prediction[output] * (1 - prediction[output]);
    };
  }
}
