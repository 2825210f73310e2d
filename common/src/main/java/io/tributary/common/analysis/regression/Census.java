package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.Moments;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.result.RowCounts;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Method;
import io.tributary.common.model.AnalysisRules.Variable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * What round 1 finds of the pooled rows.
 *
 * @param covariates the moments of each covariate, then of each derived {@link Predictor}
 * @param outcome of a linear model without its offset; of Cox, the event
 * @param exposure its sum, in a Poisson model
 * @param saturated the log-likelihood of the saturated Poisson model
 * @param lacking for each {@link Predictor}, the number of sites without a row of its level
 */
record Census(
    RowCounts rows,
    List<Moments> covariates,
    Moments outcome,
    double exposure,
    double saturated,
    List<Long> lacking) {
  static int words(AnalysisPlan plan) {
    return 2
        + plan.rules().columnNames().size()
        + (scaled(plan) + 1) * Moments.WORDS
        + 2 * SumWriter.REAL_WORDS
        + Predictor.all(plan).size();
  }

  private static int scaled(AnalysisPlan plan) {
    return plan.rules().covariates().size() + Predictor.derived(plan).size();
  }

  static void write(AnalysisPlan plan, SiteRows all, SiteRows complete, SumWriter sums) {
    AnalysisRules rules = plan.rules();
    all.writeCounts(complete.count(), sums);
    for (Variable covariate : rules.covariates()) {
      Moments.write(
          Predictor.isPlainNumber(covariate) ? complete.column(covariate.name()) : new double[0],
          sums);
    }
    Predictor.derived(plan).forEach(each -> Moments.write(each.unscaled(complete), sums));
    double[] outcome =
        rules.method() == Method.COX
            ? complete.column(rules.event().name())
            : GlmLikelihood.outcome(rules, complete);
    Moments.write(outcome, sums);
    double exposure = 0;
    double saturated = 0;
    if (rules.method() == Method.POISSON) {
      double[] offset = GlmLikelihood.offset(rules, complete);
      for (int i = 0; i < outcome.length; i++) {
        exposure += StrictMath.exp(offset[i]);
        saturated += GlmLikelihood.saturatedPoisson(outcome[i]);
      }
    }
    sums.real(exposure);
    sums.real(saturated);
    writeLacking(plan, complete, sums);
  }

  static void writeLacking(AnalysisPlan plan, SiteRows complete, SumWriter sums) {
    for (Predictor each : Predictor.all(plan)) {
      sums.flag(
          each.kind() == Predictor.Kind.LEVEL
              && DoubleStream.of(complete.column(each.column()))
                  .noneMatch(level -> level == each.place()));
    }
  }

  static Census read(AnalysisPlan plan, SumReader sums) {
    RowCounts rows = sums.rowCounts(plan.rules());
    return new Census(
        rows,
        IntStream.range(0, scaled(plan)).mapToObj(any -> Moments.read(rows.used(), sums)).toList(),
        Moments.read(rows.used(), sums),
        sums.real(),
        sums.real(),
        LongStream.of(sums.wholes(Predictor.all(plan).size())).boxed().toList());
  }

  /** Why no model can be fitted, if so. */
  Optional<String> obstacle(AnalysisRules rules) {
    if (rows.used() == 0) {
      return Optional.of("no row is complete. " + rows.warning().orElse(""));
    }
    boolean counts = rules.method() == Method.COX || rules.method() == Method.POISSON;
    return (counts ? outcome.mean() : outcome.deviation()) > 0
        ? Optional.empty()
        : Optional.of(
            (counts ? "no row has an event" : "the outcome is the same in all rows")
                + ": check the column and its values");
  }

  /** The intercept of the model without covariates. */
  double nullIntercept(Method method) {
    return method == Method.LOGISTIC
        ? StrictMath.log(outcome.mean() / (1 - outcome.mean()))
        : method == Method.POISSON ? StrictMath.log(outcome.mean() * rows.used() / exposure) : 0;
  }

  /**
   * The predictors that are fitted: all but each category's first level that occurs, and its
   * products.
   */
  List<Integer> fitted(AnalysisPlan plan) {
    List<Predictor> all = Predictor.all(plan);
    Set<String> withReference = new HashSet<>();
    Set<Factor> unused = new HashSet<>();
    List<Integer> fitted = new ArrayList<>();
    for (int i = 0; i < all.size(); i++) {
      Predictor each = all.get(i);
      if (lacking.get(i) >= plan.sites()
          || (each.level() != null && withReference.add(each.column()))) {
        unused.addAll(each.factors());
      } else if (Collections.disjoint(unused, each.factors())) {
        fitted.add(i);
      }
    }
    return fitted;
  }
}
