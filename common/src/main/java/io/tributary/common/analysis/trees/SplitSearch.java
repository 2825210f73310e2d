package io.tributary.common.analysis.trees;

import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the best split of one node by XGBoost's gain. Of equal ones the first covariate wins, and
 * then the first bin.
 */
final class SplitSearch {
  /** A smaller gain is rounding. */
  private static final double LEAST_GAIN = 1e-6;

  private final TreePlan plan;
  private final TreeState state;
  private final long[] histogram;
  private final GradientSum all;
  private double bestGain = LEAST_GAIN;
  private TreeNode.@Nullable Split best;

  SplitSearch(TreePlan plan, TreeState state, long[] histogram) {
    this.plan = plan;
    this.state = state;
    this.histogram = histogram;
    all =
        IntStream.rangeClosed(0, plan.missingBin(0))
            .mapToObj(bin -> GradientSum.at(histogram, bin))
            .reduce(GradientSum.ZERO, GradientSum::plus);
  }

  /** The node with two leaves, or as a leaf if no split is allowed. */
  TreeNode grown() {
    for (int column = 0; column < plan.columns; column++) {
      if (plan.isCategory(column)) {
        tryLevels(column);
      } else {
        tryCuts(column);
      }
    }
    return node(all, best);
  }

  private void tryLevels(int column) {
    int first = plan.firstBin(column);
    for (int bin = first; bin < plan.missingBin(column); bin++) {
      consider(
          column,
          TreeNode.Rule.LEVEL,
          (float) (bin - first),
          all.minus(GradientSum.at(histogram, bin)));
    }
  }

  private void tryCuts(int column) {
    GradientSum missing = GradientSum.at(histogram, plan.missingBin(column));
    consider(column, TreeNode.Rule.MISSING_LEFT, -Float.MAX_VALUE, missing);
    GradientSum below = GradientSum.ZERO;
    int bin = plan.firstBin(column);
    for (int cut : state.cuts().get(column)) {
      below = below.plus(GradientSum.at(histogram, bin++));
      float threshold = CutSearch.value(cut);
      // Where training saw no missing value, one goes with the most rows.
      if (missing.rows() > 0 || 2 * below.rows() <= all.rows()) {
        consider(column, TreeNode.Rule.MISSING_RIGHT, threshold, below);
      }
      consider(column, TreeNode.Rule.MISSING_LEFT, threshold, below.plus(missing));
    }
  }

  private void consider(int column, TreeNode.Rule rule, float threshold, GradientSum left) {
    GradientSum right = all.minus(left);
    if (!mayBeLeaf(left) || !mayBeLeaf(right)) {
      return;
    }
    double lambda = plan.trees.lambda();
    double gain = left.score(lambda) + right.score(lambda) - all.score(lambda);
    double unscaled = gain * state.totals().scale() * state.totals().scale();
    if (gain > bestGain && unscaled >= plan.trees.gamma()) {
      bestGain = gain;
      best =
          new TreeNode.Split(
              column, rule, threshold, (float) unscaled, node(left, null), node(right, null));
    }
  }

  private boolean mayBeLeaf(GradientSum of) {
    return of.rows() >= plan.rules.cellBound()
        && GradientSum.real(of.hessian()) >= plan.trees.minChildWeight();
  }

  private TreeNode node(GradientSum of, TreeNode.@Nullable Split split) {
    return new TreeNode(
        (float)
            (plan.trees.learningRate() * of.weight(plan.trees.lambda()) * state.totals().scale()),
        (float) GradientSum.real(of.hessian()),
        split);
  }
}
