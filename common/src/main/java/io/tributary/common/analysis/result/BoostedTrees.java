package io.tributary.common.analysis.result;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.scores.ClassScores;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gradient-boosted trees, and how well they predict.
 *
 * @param validationRows those of the used rows that no tree was grown on
 * @param metric of the losses: {@code log loss} or {@code RMSE}
 * @param losses before the first iteration, and after each
 * @param validation null without enough validation rows
 * @param importance the greatest first
 * @param tuning null unless the validation loss chose the trees
 */
public record BoostedTrees(
    RowCounts rows,
    long validationRows,
    String metric,
    List<Loss> losses,
    @Nullable Validation validation,
    List<Importance> importance,
    List<String> warnings,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Tuning tuning)
    implements Findings {
  /** What the validation loss chose, and from what. */
  public record Tuning(int depth, int iterations, List<Trial> tried) {}

  /** The lowest validation loss of a depth, and after how many iterations it came. */
  public record Trial(int depth, int iterations, double validationLoss) {}

  /** A point of the learning curve. */
  public record Loss(double training, @Nullable Double validation) {}

  /** Scores on the validation set: one of the two, by the kind of outcome. */
  public record Validation(@Nullable ClassScores classification, @Nullable Errors regression) {}

  /**
   * Of a numeric outcome.
   *
   * @param meanRmse of always answering the validation set's mean
   * @param r2 null if the outcome is constant there
   */
  public record Errors(double rmse, double meanRmse, @Nullable Double r2) {}

  /** A covariate's splits, and their share of the gain of all splits. */
  public record Importance(String column, long splits, double gainShare) {}
}
