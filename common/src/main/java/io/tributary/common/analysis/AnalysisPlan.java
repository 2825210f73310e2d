package io.tributary.common.analysis;

import io.tributary.common.model.AnalysisRules;
import org.jspecify.annotations.Nullable;

/**
 * All of a job that decides an analysis.
 *
 * @param format of its states and sums; null for format 1, whose stored states lack the key
 */
public record AnalysisPlan(
    AnalysisRules rules, int sites, boolean masked, long seed, @Nullable Integer format) {
  /** The plan of a job in this format. */
  public static AnalysisPlan of(
      AnalysisRules rules, int sites, boolean masked, long seed, AnalysisFormat format) {
    return new AnalysisPlan(
        rules, sites, masked, seed, format == AnalysisFormat.V1 ? null : format.number());
  }

  /** Whether it is in {@link AnalysisFormat#V1}. */
  public boolean hasFirstFormat() {
    return format == null;
  }

  /** Whether it is in this format. */
  public boolean has(AnalysisFormat other) {
    return other.number() == (format == null ? 1 : format);
  }
}
