package io.tributary.common.analysis.result;

/** A test whose statistic has a chi-squared distribution. A p below 1e-308 may be 0. */
public record ChiSquaredTest(String name, double statistic, int df, double p) {}
