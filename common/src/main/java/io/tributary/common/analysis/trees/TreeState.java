package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.result.BoostedTrees;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where boosting stands.
 *
 * @param cuts for each covariate, keys of {@link CutSearch}
 * @param candidates one for each of {@link TreePlan#depths}
 */
record TreeState(
    TreeTotals totals,
    List<List<Integer>> cuts,
    List<Candidate> candidates,
    BoostedTrees.@Nullable Validation validation) {

  TreeState withCuts(List<List<Integer>> next) {
    return new TreeState(totals, next, candidates, validation);
  }

  TreeState withCandidates(List<Candidate> next) {
    return new TreeState(totals, cuts, next, validation);
  }

  TreeState withValidation(BoostedTrees.Validation scores) {
    return new TreeState(totals, cuts, candidates, scores);
  }

  /** Whether enough rows are held out for their loss to be shown, and to choose by. */
  boolean validates(TreePlan plan) {
    return totals.validation() >= plan.rules.cellBound();
  }

  boolean tunes(TreePlan plan) {
    return plan.isTuned() && validates(plan);
  }

  /** Whether a candidate needs more rounds. Without a validation set only the shallowest grows. */
  boolean grows(TreePlan plan, Candidate candidate) {
    return candidate.measured() < plan.trees.count()
        && (tunes(plan)
            ? candidate.measured() - candidate.best() < Candidate.PATIENCE
            : candidate.depth() == plan.depths[0]);
  }

  /** Whether a round of the phase of levels, or the last one, is to score the trees. */
  boolean isGrown(TreePlan plan, int round) {
    return round == plan.rounds() || candidates.stream().noneMatch(each -> grows(plan, each));
  }

  /** Returns the candidate with the lowest validation loss. The shallowest wins a tie. */
  Candidate chosen(TreePlan plan) {
    return tunes(plan)
        ? Collections.min(candidates, Comparator.comparingDouble(each -> each.loss(each.best())))
        : candidates.get(0);
  }
}
