package io.tributary.client.draft;

import io.tributary.common.analysis.AnalysisFormat;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.methods.Analyses;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.TreeRules;
import java.util.List;

/** The {@code trees} block of a draft: tuned, and as deep and fine as its histograms allow. */
final class DraftTrees {
  /** A site then sends about 2 MB in the largest of some hundred rounds. */
  private static final int MAX_SUMS = 1 << 18;

  /** Stumps learn no interaction, so the second level is worth more sums. */
  private static final int MAX_SUMS_OF_DEPTH_2 = 1 << 21;

  /** XGBoost's softmax doubles each Hessian, and so halves each step. */
  private static final String RATE_OF_SOFTMAX = ", learning-rate: 0.2";

  private record Size(int depth, int bins) {
    String keys(String more) {
      return "trees: {tune: true, max-depth: %s, max-bins: %s%s}".formatted(depth, bins, more);
    }

    int maxSums() {
      return depth <= 2 ? MAX_SUMS_OF_DEPTH_2 : MAX_SUMS;
    }
  }

  /** Each has about twice the sums of the one before it. */
  private static final List<Size> SIZES =
      List.of(
          new Size(1, 16),
          new Size(2, 16),
          new Size(3, 16),
          new Size(3, 32),
          new Size(4, 32),
          new Size(4, 64),
          new Size(5, 64),
          new Size(6, 64));

  private DraftTrees() {}

  /** Completes a job whose text ends inside its analysis block. */
  static String complete(String start, boolean nonNegative) {
    AnalysisRules rules =
        JobSpec.fromYaml(start + "  " + SIZES.get(0).keys("") + "\nround: {cohort: 1}").analysis();
    int fitting =
        (int) SIZES.stream().takeWhile(size -> sums(rules, size) <= size.maxSums()).count();
    return start
        + "  "
        + SIZES
            .get(Math.max(0, fitting - 1))
            .keys(
                rules.outcome().levels().size() > 2
                    ? RATE_OF_SOFTMAX
                    : nonNegative ? ", non-negative: true" : "")
        + "  # the validation loss chooses the depth, and when to stop: docs/reference/trees.md\n"
        + (fitting < SIZES.size()
            ? "  "
                + JobDraft.ASSUMED
                + "max-depth or max-bins is below its default, to keep the histograms of so many columns and classes small\n"
            : "");
  }

  private static int sums(AnalysisRules rules, Size size) {
    TreeRules trees =
        TreeRules.builder().tune(true).maxDepth(size.depth).maxBins(size.bins).build();
    return Analyses.of(
            AnalysisPlan.of(Kinds.with(rules, "trees", trees), 1, false, 0, AnalysisFormat.V4))
        .mostWords();
  }
}
