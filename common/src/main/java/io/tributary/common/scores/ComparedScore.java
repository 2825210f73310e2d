package io.tributary.common.scores;

import org.jspecify.annotations.NullMarked;

/**
 * A score by which models are compared across sites. Each is the ratio of two sums over records.
 * Reports and stored jobs have the names of these constants.
 */
@NullMarked
public enum ComparedScore {
  RIGHT_CALLS("right calls"),
  NEEDLESS_CALLS("needless calls"),
  RIGHT_ANSWERS("right answers"),
  ROUGE_L("ROUGE-L"),
  /** Each record has its jackknife pseudo-value, whose variance is DeLong's. */
  AUC("AUC"),
  ACCURACY("accuracy"),
  F1("F1"),
  /** The root of its ratio. */
  RMSE("RMSE"),
  LOSS("loss");

  private final String title;

  ComparedScore(String title) {
    this.title = title;
  }

  public String title() {
    return title;
  }

  public boolean lowerIsBetter() {
    return this == NEEDLESS_CALLS || !isAtMostOne();
  }

  boolean isAtMostOne() {
    return this != RMSE && this != LOSS;
  }

  /** Whether it counts answers that are either right or wrong. */
  boolean isShare() {
    return this == RIGHT_CALLS
        || this == NEEDLESS_CALLS
        || this == RIGHT_ANSWERS
        || this == ACCURACY;
  }
}
