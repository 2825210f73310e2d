package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.result.BoostedTrees;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where boosting stands.
 *
 * @param cuts for each covariate, keys of {@link CutSearch}
 * @param trees those of the last iteration may be growing
 */
record TreeState(
    TreeTotals totals,
    List<List<Integer>> cuts,
    List<TreeNode> trees,
    List<BoostedTrees.Loss> losses,
    BoostedTrees.@Nullable Validation validation) {
  TreeState withCuts(List<List<Integer>> next) {
    return new TreeState(totals, next, trees, losses, validation);
  }

  TreeState withTrees(List<TreeNode> next) {
    return new TreeState(totals, cuts, next, losses, validation);
  }

  TreeState withLoss(BoostedTrees.Loss next) {
    return new TreeState(
        totals, cuts, trees, Stream.concat(losses.stream(), Stream.of(next)).toList(), validation);
  }

  TreeState withValidation(BoostedTrees.Validation scores) {
    return new TreeState(totals, cuts, trees, losses, scores);
  }

  /** The tree at this place, which may not be begun. */
  TreeNode tree(int place) {
    return place < trees.size() ? trees.get(place) : TreeNode.EMPTY;
  }
}
