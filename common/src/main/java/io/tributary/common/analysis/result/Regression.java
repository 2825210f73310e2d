package io.tributary.common.analysis.result;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A generalised linear model or a Cox regression.
 *
 * @param formula as R writes it
 * @param references the reference level of each category
 * @param statistic {@code z} or {@code t}
 * @param ratio what exp(estimate) is, such as {@code odds ratio}; null for a linear model
 * @param aliased terms without an estimate
 * @param covariance of the estimates, in the order of the terms
 * @param events of a logistic or Cox regression
 * @param deviance null for Cox
 * @param tests of all terms together: likelihood ratio, and for Cox also Wald and score; none for a
 *     linear model
 * @param termTests the Wald test of each spline or interaction that has several coefficients; none
 *     for a linear model
 * @param proportionalHazards the test of each term and then the global one, if the job asks for
 *     them
 */
public record Regression(
    String formula,
    RowCounts rows,
    Map<String, String> references,
    String statistic,
    @Nullable String ratio,
    List<Term> terms,
    List<String> aliased,
    List<List<Double>> covariance,
    @Nullable Long events,
    double logLikelihood,
    double aic,
    @Nullable Deviance deviance,
    List<ChiSquaredTest> tests,
    List<ChiSquaredTest> termTests,
    List<ChiSquaredTest> proportionalHazards,
    List<String> warnings)
    implements Findings {
  /** The name of the constant term. */
  public static final String INTERCEPT = "(Intercept)";

  /**
   * One coefficient in the job's units, with its Wald interval. A p below 1e-308 may be 0.
   *
   * @param term such as {@code age} or {@code sex=male}
   * @param level null unless the column is a category
   */
  public record Term(
      String term,
      String column,
      @Nullable String level,
      double estimate,
      double standardError,
      double statistic,
      double p,
      double lower,
      double upper,
      @Nullable Ratio ratio) {}

  /** The exponentials of an estimate and its interval; they may be infinite. */
  public record Ratio(double estimate, double lower, double upper) {}

  /**
   * How well a generalised linear model fits.
   *
   * @param dispersion the residual variance of a linear model; else 1
   * @param explained 1 − residual / null deviance: R² of a linear model
   */
  public record Deviance(
      double residual,
      long residualDf,
      double ofNull,
      long nullDf,
      double dispersion,
      double explained) {}
}
