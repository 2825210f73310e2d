package io.tributary.common.analysis.methods;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.regression.RegressionAnalysis;
import io.tributary.common.analysis.summary.TableOneAnalysis;
import io.tributary.common.analysis.survival.KaplanMeier;
import io.tributary.common.analysis.survival.MergedIntervals;
import io.tributary.common.analysis.trees.Boosting;

/** Finds the analysis of a job. */
public final class Analyses {
  private Analyses() {}

  /** The analysis; throws {@link IllegalArgumentException} if the plan makes none. */
  public static Analysis<?> of(AnalysisPlan plan) {
    return switch (plan.rules().method()) {
      case LINEAR, LOGISTIC, POISSON, COX -> new RegressionAnalysis(plan);
      case KAPLAN_MEIER ->
          plan.hasFirstFormat() ? new MergedIntervals(plan) : new KaplanMeier(plan);
      case TABLE_ONE -> new TableOneAnalysis(plan);
      case TREES -> new Boosting(plan);
    };
  }
}
