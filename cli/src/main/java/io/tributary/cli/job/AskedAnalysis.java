package io.tributary.cli.job;

import io.tributary.common.model.AnalysisRules.Method;
import java.util.List;

/** The analysis that a user wants drafted. All but the method are null unless stated. */
record AskedAnalysis(
    Method method,
    List<String> covariates,
    String time,
    String event,
    String exposure,
    String group) {
  boolean isSurvival() {
    return method == Method.COX || method == Method.KAPLAN_MEIER;
  }
}
