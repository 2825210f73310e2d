package io.tributary.training;

import io.tributary.common.job.AnswerSums;
import io.tributary.common.scores.RightAnswers;
import org.jspecify.annotations.Nullable;

/**
 * A model's cross-entropy on held-out data.
 *
 * @param totalLoss sum over what was to be predicted
 * @param targetCount number of predictions: tokens, or of a classifier texts
 * @param rightCount those whose right answer the model held most probable
 * @param answers of a classifier or a regression
 * @param rightAnswers of conversations; null if no whole answer was counted
 */
public record Evaluation(
    double totalLoss,
    long targetCount,
    long rightCount,
    AnswerSums answers,
    @Nullable RightAnswers rightAnswers) {
  /** Without whole answers. */
  public Evaluation(double totalLoss, long targetCount, long rightCount, AnswerSums answers) {
    this(totalLoss, targetCount, rightCount, answers, null);
  }

  /** Mean of −ln p over the predictions; NaN if there was none. */
  public double meanLoss() {
    return targetCount == 0 ? Double.NaN : totalLoss / targetCount;
  }

  /** Share of right answers; NaN if there was no prediction. */
  public double accuracy() {
    return targetCount == 0 ? Double.NaN : (double) rightCount / targetCount;
  }
}
