package io.tributary.common.analysis.result;

import java.util.List;

/**
 * All that a completed analysis says.
 *
 * @param method as the job names it
 * @param sites whose rows are in every sum
 * @param masked whether secure aggregation hid each site's sums
 * @param confidence of all intervals, such as 0.95
 */
public record AnalysisResult(
    String method,
    List<String> sites,
    int rounds,
    boolean masked,
    double confidence,
    Findings findings) {}
