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
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One column that the design matrix may have. Every level has one: which of them is the reference
 * depends on the levels that occur.
 *
 * @param place of the covariate for a number, of the level, or of the site
 */
record Predictor(Kind kind, String column, @Nullable String level, int place) {
  enum Kind {
    INTERCEPT,
    NUMBER,
    LEVEL,
    SITE
  }

  static final String SITE_COLUMN = "site";

  /** All of them, in the job's order. */
  static List<Predictor> all(AnalysisRules rules, List<String> sites) {
    List<Predictor> all = new ArrayList<>();
    if (rules.method() != Method.COX) {
      all.add(new Predictor(Kind.INTERCEPT, Regression.INTERCEPT, null, 0));
    }
    for (int c = 0; c < rules.covariates().size(); c++) {
      Variable covariate = rules.covariates().get(c);
      if (covariate.values() == null) {
        all.add(new Predictor(Kind.NUMBER, covariate.name(), null, c));
      }
      all.addAll(levels(Kind.LEVEL, covariate.name(), covariate.levels()));
    }
    if (rules.showsSites()) {
      all.addAll(levels(Kind.SITE, SITE_COLUMN, sites));
    }
    return all;
  }

  /** The same before the sites have names. */
  static List<Predictor> all(AnalysisPlan plan) {
    return all(plan.rules(), Collections.nCopies(plan.sites(), ""));
  }

  private static List<Predictor> levels(Kind kind, String column, List<String> levels) {
    return IntStream.range(0, levels.size())
        .mapToObj(i -> new Predictor(kind, column, levels.get(i), i))
        .toList();
  }

  /** Most coefficients of a job. */
  static int coefficients(AnalysisPlan plan) {
    return (int) all(plan).stream().filter(each -> each.level == null || each.place > 0).count();
  }

  String name() {
    return level == null ? column : column + "=" + level;
  }

  /** Its values at a site; numbers are standardised. */
  double[] values(SiteRows rows, Census census, int site) {
    double[] values = new double[rows.count()];
    if (kind == Kind.NUMBER || kind == Kind.LEVEL) {
      double[] given = rows.column(column);
      Moments by = scaling(census);
      for (int i = 0; i < values.length; i++) {
        values[i] =
            kind == Kind.NUMBER ? (given[i] - by.mean()) / by.scale() : given[i] == place ? 1 : 0;
      }
    } else if (kind == Kind.INTERCEPT || place == site) {
      Arrays.fill(values, 1);
    }
    return values;
  }

  Moments scaling(Census census) {
    return kind == Kind.NUMBER ? census.covariates().get(place) : new Moments(0, 1);
  }
}
