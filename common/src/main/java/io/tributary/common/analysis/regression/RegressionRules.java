package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.FollowUp;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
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
        new ArrayList<>(
            disclosure(
                plan,
                rows.count(),
                least,
                variable ->
                    variable.values() == null
                        ? new long[] {exceptions(rows.column(variable.name()))}
                        : rows.levelCounts(variable)));
    if (rules.method() == Method.COX) {
      verdicts.add(FollowUp.verdict(rows, rules.time()));
    } else if (rules.method() == Method.POISSON) {
      verdicts.add(
          Verdict.of(
              rules.outcome().name() + " is a whole number from 0",
              DoubleStream.of(rows.column(rules.outcome().name()))
                  .allMatch(y -> y >= 0 && y == Math.rint(y)),
              "mend these rows; for a rate, state the count and analysis.exposure"));
      verdicts.add(
          Verdict.of(
              "an exposure is above 0, and an offset within ±" + (int) MAX_OFFSET,
              DoubleStream.of(GlmLikelihood.offset(rules, rows))
                  .allMatch(offset -> Math.abs(offset) <= MAX_OFFSET),
              "mend these rows; analysis.offset takes a logarithm, and analysis.exposure the time itself"));
    }
    return verdicts;
  }

  /**
   * The rows that differ from the value that most rows have (Boyer and Moore's vote); 0 if there is
   * no such value.
   */
  private static long exceptions(double[] values) {
    double usual = 0;
    int lead = 0;
    for (double value : values) {
      usual = lead == 0 ? value : usual;
      lead += value == usual ? 1 : -1;
    }
    long others = unlike(values, usual);
    return 2 * others <= values.length ? others : 0;
  }

  private static long unlike(double[] values, double usual) {
    return DoubleStream.of(values).filter(value -> value != usual).count();
  }

  static int pooledWords(AnalysisRules rules) {
    return rules.poolsCells()
        ? rules.variables().stream().mapToInt(RegressionRules::cells).sum()
        : 0;
  }

  private static int cells(Variable variable) {
    return Math.max(2, variable.levels().size());
  }

  /** Writes the counts that {@link #pooled} judges; those of a number find a rare 0 or 1. */
  static void writeCells(AnalysisRules rules, SiteRows rows, SumWriter sums) {
    for (Variable variable : rules.variables()) {
      double[] values = rows.column(variable.name());
      sums.wholes(
          variable.values() == null
              ? new long[] {unlike(values, 0), unlike(values, 1)}
              : rows.levelCounts(variable));
    }
  }

  static List<Verdict> pooled(AnalysisPlan plan, long rows, SumReader sums) {
    return disclosure(
        plan, rows, plan.rules().cellBound(), variable -> sums.wholes(cells(variable)));
  }

  private static List<Verdict> disclosure(
      AnalysisPlan plan, long rows, int least, Function<Variable, long[]> cells) {
    if (least == 1) {
      return List.of();
    }
    List<String> rare = new ArrayList<>();
    for (Variable variable : plan.rules().variables()) {
      long[] counts = cells.apply(variable);
      for (int i = 0; i < counts.length; i++) {
        if (Verdict.isSmall(counts[i], least)) {
          rare.add(
              variable.values() == null
                  ? variable.name() + " is the same in nearly all rows: leave it out"
                  : variable.name()
                      + "="
                      + variable.levels().get(i)
                      + " is rarer: merge it with another value, or leave the column out");
        }
      }
    }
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
