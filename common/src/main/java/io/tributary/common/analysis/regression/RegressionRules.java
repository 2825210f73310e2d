package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.FollowUp;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Method;
import io.tributary.common.model.AnalysisRules.Variable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.DoubleStream;

/**
 * What rows must keep to before a regression is fitted on them. The disclosure rules are those of
 * DataSHIELD.
 */
final class RegressionRules {
  private static final int ROWS_A_COEFFICIENT = 3;
  private static final double MAX_OFFSET = 50;

  private RegressionRules() {}

  static List<Verdict> atSite(AnalysisPlan plan, SiteRows rows, int least) {
    AnalysisRules rules = plan.rules();
    List<Verdict> verdicts =
        new ArrayList<>(disclosure(plan, rows.count(), least, check -> check.in(rows, least)));
    for (Variable variable : rules.variables()) {
      if (variable.log() != null) {
        verdicts.add(
            Verdict.of(
                variable.name() + " is above 0",
                DoubleStream.of(rows.column(variable.name())).allMatch(value -> value > 0),
                "its logarithm needs that: mend these rows, or take knots in place of log"));
      }
    }
    if (rules.method() == Method.COX) {
      verdicts.add(FollowUp.verdict(rows, rules.time()));
    } else if (rules.method() == Method.POISSON) {
      verdicts.add(
          Verdict.of(
              rules.outcome().name() + " is a whole number from 0",
              DoubleStream.of(rows.column(rules.outcome().name()))
                  .allMatch(y -> y >= 0 && y == Math.rint(y)),
              "mend these rows; for a rate, set the count and analysis.exposure"));
      verdicts.add(
          Verdict.of(
              "an exposure is above 0, and an offset within ±" + (int) MAX_OFFSET,
              DoubleStream.of(GlmLikelihood.offset(rules, rows))
                  .allMatch(offset -> Math.abs(offset) <= MAX_OFFSET),
              "mend these rows; analysis.offset takes a logarithm, and analysis.exposure the time itself"));
    }
    return verdicts;
  }

  static int pooledWords(AnalysisPlan plan) {
    return plan.rules().poolsCells()
        ? RareRows.of(plan).stream().mapToInt(RareRows::words).sum()
        : 0;
  }

  static List<Verdict> pooled(AnalysisPlan plan, long rows, SumReader sums) {
    int least = plan.rules().cellBound();
    return disclosure(plan, rows, least, check -> check.in(sums, least));
  }

  private static List<Verdict> disclosure(
      AnalysisPlan plan, long rows, int least, Function<RareRows, List<String>> breaches) {
    if (least == 1) {
      return List.of();
    }
    List<String> rare =
        RareRows.of(plan).stream().map(breaches).flatMap(List::stream).distinct().toList();
    // Within one site, all site effects are the intercept.
    int coefficients =
        Predictor.coefficients(plan) - (plan.rules().showsSites() ? plan.sites() - 1 : 0);
    return List.of(
        Verdict.ofRows(rows, least),
        new Verdict("each category has at least " + least + " rows, or none", rare),
        Verdict.of(
            "there are "
                + ROWS_A_COEFFICIENT
                + " rows for each of the "
                + coefficients
                + " coefficients",
            !Verdict.isSmall(rows, ROWS_A_COEFFICIENT * coefficients),
            "take fewer covariates"));
  }
}
