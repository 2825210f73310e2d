package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.FittedModel;
import io.tributary.common.model.AnalysisRules.Variable;
import io.tributary.common.model.UsualRange;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Optional;

/** Boosted trees that predict. */
public final class Ensemble implements FittedModel {
  private final TreePlan plan;
  private final TreeState state;
  private final List<TreeNode> trees;

  Ensemble(TreePlan plan, TreeState state) {
    this.plan = plan;
    this.state = state;
    trees = state.chosen(plan).trees();
  }

  /** The margins before any tree: one, or of more than two classes one for each. */
  public List<Double> base() {
    return state.totals().base();
  }

  /** They add to the margins in turn. */
  public List<TreeNode> trees() {
    return trees;
  }

  @Override
  public List<Variable> inputs() {
    return plan.rules.covariates();
  }

  @Override
  public List<String> classes() {
    return plan.classes;
  }

  @Override
  public boolean takesMissingValues() {
    return true;
  }

  @Override
  public Optional<UsualRange> usualRange(int input) {
    DoubleSummaryStatistics cuts =
        state.cuts().get(input).stream()
            .mapToDouble(CutSearch::value)
            .filter(Double::isFinite)
            .summaryStatistics();
    return cuts.getMin() < cuts.getMax()
        ? Optional.of(new UsualRange(cuts.getMin(), cuts.getMax(), "the outer cut points"))
        : Optional.empty();
  }

  @Override
  public double[] predict(double[] row) {
    float[] values = new float[row.length];
    for (int c = 0; c < row.length; c++) {
      values[c] = (float) row[c];
    }
    double[] margins = state.totals().margins();
    add(trees(), values, margins);
    return plan.cutsAtZero()
        ? new double[] {Math.max(0, margins[0])}
        : plan.loss.prediction(margins);
  }

  /** Whether a prediction may be 0 where the sum of the trees is negative. */
  public boolean mayCutAtZero() {
    return plan.cutsAtZero()
        && base().getFirst() + trees.stream().mapToDouble(Ensemble::lowestLeaf).sum() < 0;
  }

  private static double lowestLeaf(TreeNode node) {
    TreeNode.Split split = node.split();
    return split == null
        ? node.value()
        : Math.min(lowestLeaf(split.left()), lowestLeaf(split.right()));
  }

  /** Adds the trees of whole iterations. */
  static void add(List<TreeNode> trees, float[] row, double[] margins) {
    for (int t = 0; t < trees.size(); t++) {
      margins[t % margins.length] += trees.get(t).predict(row);
    }
  }
}
