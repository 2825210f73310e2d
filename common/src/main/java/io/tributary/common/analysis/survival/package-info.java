/** Kaplan–Meier curves and the log-rank test, on a time grid. */
package io.tributary.common.analysis.survival;
