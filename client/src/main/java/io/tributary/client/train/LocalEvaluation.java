package io.tributary.client.train;

import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.Statistics;
import io.tributary.common.scores.RightAnswers;

/**
 * An evaluation of a model on held-out text.
 *
 * @param lossTotal sum of the losses of all held-out examples: of a language model, the negative
 *     log-likelihoods of its predictions
 * @param exampleCount how many they are
 * @param answers from which accuracy and its likes follow
 * @param statistics of a job that asks for them; else null
 * @param rightAnswers of a language model on conversations; else null
 */
public record LocalEvaluation(
    double lossTotal,
    long exampleCount,
    AnswerSums answers,
    Statistics statistics,
    RightAnswers rightAnswers) {
  /** Without whole answers. */
  public LocalEvaluation(
      double lossTotal, long exampleCount, AnswerSums answers, Statistics statistics) {
    this(lossTotal, exampleCount, answers, statistics, null);
  }

  /** Of a model. */
  public LocalEvaluation(double lossTotal, long exampleCount, AnswerSums answers) {
    this(lossTotal, exampleCount, answers, null);
  }

  /** An evaluation by the loss alone. */
  public LocalEvaluation(double lossTotal, long exampleCount) {
    this(lossTotal, exampleCount, AnswerSums.NONE);
  }

  /**
   * @deprecated Kept for release b11c14c. Use {@link #lossTotal()}.
   */
  @Deprecated
  public double natsTotal() {
    return lossTotal;
  }

  /**
   * @deprecated Kept for release b11c14c. Use {@link #exampleCount()}.
   */
  @Deprecated
  public long byteCount() {
    return exampleCount;
  }
}
