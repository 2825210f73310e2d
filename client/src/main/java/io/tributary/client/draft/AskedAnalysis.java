package io.tributary.client.draft;

import io.tributary.common.model.AnalysisRules.Method;
import java.util.List;

/** The analysis that a user wants drafted. All but the method are null unless stated. */
public record AskedAnalysis(
    Method method,
    List<String> covariates,
    String time,
    String event,
    String exposure,
    String group) {
  public boolean isSurvival() {
    return method == Method.COX || method == Method.KAPLAN_MEIER;
  }
}
