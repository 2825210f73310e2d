package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.Moments;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.result.Regression;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Method;
import io.tributary.common.model.AnalysisRules.Variable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One column that the design matrix may have. Every level has one: which of them is the reference
 * depends on the levels that occur.
 *
 * @param place of a number's moments in the {@link Census}, of the level, or of the site
 * @param factors whose product it is; none for the intercept or a site
 */
record Predictor(
    Kind kind, String column, @Nullable String level, int place, List<Factor> factors) {
  enum Kind {
    INTERCEPT,
    NUMBER,
    /** A logarithm, a basis function of a spline, or a product of two factors. */
    DERIVED,
    LEVEL,
    SITE
  }

  static final String SITE_COLUMN = "site";

  /** All of them, in the job's order. Interactions come last, as in R. */
  static List<Predictor> all(AnalysisRules rules, List<String> sites) {
    List<Predictor> all = new ArrayList<>();
    if (rules.method() != Method.COX) {
      all.add(new Predictor(Kind.INTERCEPT, Regression.INTERCEPT, null, 0, List.of()));
    }
    int derived = rules.covariates().size();
    for (int c = 0; c < rules.covariates().size(); c++) {
      Variable covariate = rules.covariates().get(c);
      String name = covariate.name();
      List<String> levels = covariate.levels();
      for (Factor factor : Factor.of(covariate)) {
        if (factor.isLevel()) {
          all.add(
              new Predictor(
                  Kind.LEVEL, name, levels.get(factor.index()), factor.index(), List.of(factor)));
        } else if (isPlainNumber(covariate)) {
          all.add(new Predictor(Kind.NUMBER, name, null, c, List.of(factor)));
        } else {
          all.add(new Predictor(Kind.DERIVED, name, null, derived++, List.of(factor)));
        }
      }
    }
    for (int s = 0; rules.showsSites() && s < sites.size(); s++) {
      all.add(new Predictor(Kind.SITE, SITE_COLUMN, sites.get(s), s, List.of()));
    }
    for (Interaction pair : Interaction.of(rules)) {
      for (Factor second : Factor.of(pair.second())) {
        for (Factor first : Factor.of(pair.first())) {
          all.add(
              new Predictor(Kind.DERIVED, pair.name(), null, derived++, List.of(first, second)));
        }
      }
    }
    return all;
  }

  /** The same before the sites have names. */
  static List<Predictor> all(AnalysisPlan plan) {
    return all(plan.rules(), Collections.nCopies(plan.sites(), ""));
  }

  static List<Predictor> derived(AnalysisPlan plan) {
    return all(plan).stream().filter(each -> each.kind == Kind.DERIVED).toList();
  }

  static boolean isPlainNumber(Variable covariate) {
    return covariate.values() == null && covariate.log() == null && covariate.knots() == null;
  }

  /**
   * Most coefficients of a job. It lists no predictors, so it is cheap for a job that has too many.
   */
  static int coefficients(AnalysisPlan plan) {
    AnalysisRules rules = plan.rules();
    long count =
        (rules.method() == Method.COX ? 0 : 1)
            + rules.covariates().stream().mapToLong(Predictor::coefficients).sum()
            + (rules.showsSites() ? plan.sites() - 1 : 0)
            + Interaction.of(rules).stream()
                .mapToLong(pair -> (long) coefficients(pair.first()) * coefficients(pair.second()))
                .sum();
    return (int) Math.min(Integer.MAX_VALUE, count);
  }

  static int coefficients(Variable covariate) {
    return Factor.of(covariate).size() - (covariate.values() == null ? 0 : 1);
  }

  String name() {
    if (kind == Kind.DERIVED) {
      return factors.stream().map(Factor::name).collect(Collectors.joining(":"));
    }
    return level == null ? column : column + "=" + level;
  }

  /** The term of the formula that it belongs to, such as {@code ns(age):sex}. */
  String term() {
    return factors.isEmpty()
        ? column
        : factors.stream()
            .map(factor -> Factor.term(factor.variable()))
            .collect(Collectors.joining(":"));
  }

  /** The product of its factors in each row. */
  double[] unscaled(SiteRows rows) {
    double[] values = new double[rows.count()];
    Arrays.fill(values, 1);
    for (Factor factor : factors) {
      double[] given = rows.column(factor.variable().name());
      DoubleUnaryOperator function = factor.function();
      Arrays.setAll(values, i -> values[i] * function.applyAsDouble(given[i]));
    }
    return values;
  }

  /** Its values at a site; numbers are standardised. */
  double[] values(SiteRows rows, Census census, int site) {
    if (kind == Kind.SITE && place != site) {
      return new double[rows.count()];
    }
    double[] values = unscaled(rows);
    Moments by = scaling(census);
    Arrays.setAll(values, i -> (values[i] - by.mean()) / by.scale());
    return values;
  }

  Moments scaling(Census census) {
    return kind == Kind.NUMBER || kind == Kind.DERIVED
        ? census.covariates().get(place)
        : new Moments(0, 1);
  }
}
