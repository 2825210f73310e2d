/** Kaplan–Meier curves and the log-rank test, on a time grid without small cells. */
package io.tributary.common.analysis.survival;
