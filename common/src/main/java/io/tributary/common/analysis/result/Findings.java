package io.tributary.common.analysis.result;

import java.util.List;

/** The figures of one kind of analysis. */
public sealed interface Findings permits Regression, SurvivalCurves, TableOne, BoostedTrees {
  /** Which rows they are of. */
  RowCounts rows();

  /** Sentences that must be shown with them. */
  List<String> warnings();
}
