package io.tributary.training.scoring;

import io.tributary.common.job.Objective;
import java.util.List;

/** A score of a model. */
public enum Metric {
  LOSS("loss", "loss"),
  PERPLEXITY("perplexity", "perplexity"),
  ANSWER_ACCURACY("answerAccuracy", "answer accuracy"),
  ACCURACY("accuracy", "accuracy"),
  BALANCED_ACCURACY("balancedAccuracy", "balanced accuracy"),
  F1("f1", "F1"),
  PRECISION("precision", "precision"),
  RECALL("recall", "recall"),
  MACRO_F1("macroF1", "macro-F1"),
  AUC("auc", "AUC"),
  AVERAGE_PRECISION("averagePrecision", "average precision"),
  BRIER("brier", "Brier score"),
  RMSE("rmse", "RMSE"),
  MAE("mae", "MAE"),
  R2("r2", "R^2"),
  PEARSON("pearson", "Pearson correlation");

  private final String key;
  private final String title;

  Metric(String key, String title) {
    this.key = key;
    this.title = title;
  }

  /**
   * The scores by which two models of an objective are compared, the main one first. A rare class
   * changes them: see {@link ScoredRecords#compared}.
   */
  public static List<Metric> compared(Objective objective) {
    return switch (objective) {
      case CLASSIFICATION -> List.of(ACCURACY, LOSS);
      case TOKEN_CLASSIFICATION, MULTI_LABEL -> List.of(F1, LOSS);
      case REGRESSION -> List.of(RMSE, LOSS);
      default -> List.of(LOSS);
    };
  }

  /** Its name in JSON. */
  public String key() {
    return key;
  }

  public boolean lowerIsBetter() {
    return this == LOSS || this == PERPLEXITY || this == RMSE || this == MAE || this == BRIER;
  }

  @Override
  public String toString() {
    return title;
  }
}
