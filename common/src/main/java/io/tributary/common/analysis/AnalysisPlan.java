package io.tributary.common.analysis;

import io.tributary.common.model.AnalysisRules;

/** All of a job that decides an analysis. */
public record AnalysisPlan(AnalysisRules rules, int sites, boolean masked, long seed) {}
