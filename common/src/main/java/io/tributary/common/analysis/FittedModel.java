package io.tributary.common.analysis;

import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.UsualRange;
import java.util.List;
import java.util.Optional;

/**
 * The result of an analysis that can predict for new rows. A row has a value for each input, as in
 * {@link SiteRows}.
 */
public interface FittedModel {
  /** The columns that it reads. */
  List<AnalysisRules.Variable> inputs();

  /** The outcome's levels; none for a number. */
  List<String> classes();

  /** The probability of each class, or the one number; NaN if the row has no answer. */
  double[] predict(double[] row);

  /** Whether a row with a missing value gets an answer. */
  boolean takesMissingValues();

  /** Empty for a category, and where the model does not know. */
  Optional<UsualRange> usualRange(int input);

  /** What the reader of a prediction should know of its row, besides missing values. */
  default List<String> notes(double[] row) {
    return List.of();
  }

  /** The probabilities of two classes, from the log-odds of the second. */
  static double[] ofLogOdds(double logOdds) {
    return new double[] {1 / (1 + StrictMath.exp(logOdds)), 1 / (1 + StrictMath.exp(-logOdds))};
  }
}
