package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.Moments;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.result.Regression;
import io.tributary.common.model.AnalysisRules;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** A logistic model of one category is its cross table with the outcome, in other numbers. */
final class CrudeCells {
  private CrudeCells() {}

  /** Why a converged fit is withheld, if a reader could compute a small cell of that table. */
  static Optional<String> failure(AnalysisPlan plan, RegressionState state, List<String> sites) {
    AnalysisRules rules = plan.rules();
    if (rules.method() != AnalysisRules.Method.LOGISTIC
        || rules.covariates().size() != 1
        || rules.showsSites()) {
      return Optional.empty();
    }
    Regression fit = new Estimates(plan, state, sites).regression();
    List<Regression.Term> terms = fit.terms();
    List<List<Double>> covariance = fit.covariance();
    for (int term = 1; term < terms.size(); term++) {
      for (double code : codes(rules.covariates().get(0), Objects.requireNonNull(state.census()))) {
        double logOdds = terms.get(0).estimate() + code * terms.get(term).estimate();
        double variance =
            covariance.get(0).get(0)
                + code * (2 * covariance.get(0).get(term) + code * covariance.get(term).get(term));
        // The odds are a / b, and the variance of their logarithm is 1 / a + 1 / b.
        if (Verdict.isSmall(
            Math.round((1 + StrictMath.exp(-Math.abs(logOdds))) / variance), rules.cellBound())) {
          return Optional.of(
              "the result is withheld, because it would give away the table of %s by %s, which has a count below %s: merge levels, or lower analysis.least-cell if such a count may be published"
                  .formatted(
                      rules.outcome().name(), rules.covariates().get(0).name(), rules.cellBound()));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * The two values of an indicator, or of a number whose moments are those of two adjacent codes.
   */
  private static List<Double> codes(AnalysisRules.Variable covariate, Census census) {
    if (covariate.values() != null) {
      return List.of(0.0, 1.0);
    }
    Moments moments = census.covariates().get(0);
    double lower = Math.floor(moments.mean());
    double share = moments.mean() - lower;
    double variance = moments.deviation() * moments.deviation() * (1 - 1.0 / census.rows().used());
    return variance > 0 && Math.abs(variance - share * (1 - share)) < 1e-9
        ? List.of(lower, lower + 1)
        : List.of();
  }
}
