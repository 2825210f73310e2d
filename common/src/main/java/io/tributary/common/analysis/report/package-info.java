/** The result of an analysis for people: tables, plots and a methods paragraph. */
package io.tributary.common.analysis.report;
