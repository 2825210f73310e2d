package io.tributary.common.stated;

import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;

/** Under which name {@code policy.analyses} allows the exact sums of a table's model. */
public final class TableMethod {
  private TableMethod() {}

  public static AnalysisRules.Method of(JobSpec job) {
    return job.data().classNames() == null
        ? AnalysisRules.Method.LINEAR
        : AnalysisRules.Method.LOGISTIC;
  }
}
