package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.result.BoostedTrees;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The boosted trees of one depth. A tuned job grows several candidates in the same rounds, since
 * rounds cost more than sums do.
 *
 * @param trees those of the last iteration may be growing
 * @param losses before the first iteration, and after each
 */
record Candidate(int depth, List<TreeNode> trees, List<BoostedTrees.Loss> losses) {
  /** A tuned candidate stops after so many iterations without a lower validation loss. */
  static final int PATIENCE = 20;

  Candidate withTrees(List<TreeNode> next) {
    return new Candidate(depth, next, losses);
  }

  Candidate withLoss(BoostedTrees.Loss next) {
    return new Candidate(depth, trees, Stream.concat(losses.stream(), Stream.of(next)).toList());
  }

  /** The tree at this place, which may not be begun. */
  TreeNode tree(int place) {
    return place < trees.size() ? trees.get(place) : TreeNode.EMPTY;
  }

  /** How many iterations have a loss. */
  int measured() {
    return losses.size() - 1;
  }

  /** The validation loss after so many iterations, or without one the training loss. */
  double loss(int iterations) {
    BoostedTrees.Loss loss = losses.get(iterations);
    return Objects.requireNonNullElse(loss.validation(), loss.training());
  }

  /** After how many iterations the loss was first at its lowest; at least 1. */
  int best() {
    int best = 1;
    for (int i = 2; i <= measured(); i++) {
      best = loss(i) < loss(best) ? i : best;
    }
    return best;
  }
}
