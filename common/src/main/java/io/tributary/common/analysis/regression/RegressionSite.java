package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.FollowUp;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.config.Checks;
import io.tributary.common.model.AnalysisRules;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A site's part in a regression. */
final class RegressionSite implements Analysis.Site<RegressionState> {
  private final AnalysisPlan plan;
  private final SiteRows all;
  private final SiteRows rows;
  private final @Nullable FollowUp followUp;
  private final Map<Integer, double[]> columns = new HashMap<>();

  RegressionSite(AnalysisPlan plan, SiteRows all) {
    this.plan = plan;
    this.all = all;
    SiteRows complete = all.completeCases();
    followUp = plan.rules().time() == null ? null : new FollowUp(complete, plan.rules().time());
    rows = followUp == null ? complete : followUp.rows();
  }

  @Override
  public List<Verdict> verdicts(int leastCell) {
    return RegressionRules.atSite(plan, rows, leastCell);
  }

  @Override
  public void answer(RegressionState state, int round, int place, SumWriter sums) {
    if (round == 1) {
      Census.write(plan, all, rows, sums);
      if (plan.rules().poolsCells()) {
        RareRows.of(plan).forEach(check -> check.write(rows, sums));
      }
      return;
    }
    boolean tests = state.hazards() != null && plan.rules().proportionalHazardsTest() != null;
    for (int power = 0; power < (tests ? HazardsTest.POWERS : 1); power++) {
      derivatives(
              Objects.requireNonNull(state.census()),
              Objects.requireNonNull(state.newton()),
              place,
              power)
          .write(sums);
    }
    if (round == 2 && !plan.masked()) {
      sums.skip(place * RegressionState.SiteFacts.words(plan));
      sums.whole(rows.count());
      Census.writeLacking(plan, rows, sums);
    }
  }

  /** In a Cox regression, each event is weighted by this power of its time. */
  private Derivatives derivatives(Census census, Newton newton, int place, int power) {
    Checks.range("the number of terms", newton.terms().size(), 0, Predictor.coefficients(plan));
    List<Predictor> predictors = Predictor.all(plan);
    double[][] x =
        newton.terms().stream()
            .map(term ->
                columns.computeIfAbsent(
                    term, any -> predictors.get(term).values(rows, census, place)))
            .toArray(double[][]::new);
    double[] eta = Vectors.combined(x, Vectors.array(newton.beta()), rows.count());
    double[][] by =
        newton.basis().isEmpty()
            ? x
            : IntStream.range(0, x.length)
                .mapToObj(j ->
                    Vectors.combined(
                        x,
                        newton.basis().stream().mapToDouble(row -> row.get(j)).toArray(),
                        rows.count()))
                .toArray(double[][]::new);
    AnalysisRules rules = plan.rules();
    return followUp == null
        ? new GlmLikelihood(rules, rows, census.outcome()).at(eta, by, newton.trail() == null)
        : CoxLikelihood.at(
            eta,
            by,
            rows.column(rules.event().name()),
            followUp.ends(),
            rules.ties() != AnalysisRules.Ties.BRESLOW,
            row -> power == 0 ? 1 : StrictMath.pow(rows.column(rules.time())[row], power));
  }
}
