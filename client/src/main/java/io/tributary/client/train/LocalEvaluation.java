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

  /** An evaluation by the loss alone. */
  public LocalEvaluation(double lossTotal, long exampleCount) {
    this(lossTotal, exampleCount, AnswerSums.NONE, null, null);
  }
}
