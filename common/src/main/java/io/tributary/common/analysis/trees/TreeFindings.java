package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.result.BoostedTrees;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** What grown trees say of their covariates, and what to beware of. */
record TreeFindings(TreePlan plan, TreeState state) {
  /** A loss that is so many times another is worth a warning. */
  private static final double NOTABLE = 1.02;

  BoostedTrees all() {
    TreeTotals totals = state.totals();
    List<BoostedTrees.Importance> importance = importance();
    List<String> warnings = new ArrayList<>();
    if (totals.rows().dropped() > 0) {
      warnings.add(
          "%s rows are left out for a missing value in %s%s"
              .formatted(
                  totals.rows().dropped(),
                  plan.rules.outcome().name(),
                  plan.trees.validationColumn() == null
                      ? ""
                      : " or " + plan.trees.validationColumn()));
    }
    if (totals.zeroOrOne()) {
      warnings.add(
          "the outcome is only 0 or 1, but was fitted as a number: for probabilities and an AUC, set its values: [0, 1]");
    }
    if (importance.stream().allMatch(each -> each.splits() == 0)) {
      warnings.add(
          "no tree has a split, so all rows get the same prediction: see analysis.least-cell, and min-child-weight and gamma under analysis.trees");
    }
    if (state.validation() == null) {
      warnings.add(
          "fewer rows than the least cell were held out, so there are no scores: the training loss flatters the model");
    }
    if (plan.isTuned() && !state.validates(plan)) {
      warnings.add(
          "without a validation set nothing was tuned, and the trees have depth 1: raise analysis.trees.validation, or leave out tune");
    }
    Candidate chosen = state.chosen(plan);
    int iterations = chosen.trees().size() / plan.outputs;
    boolean tuned = state.tunes(plan);
    if (tuned && chosen.loss(iterations) >= chosen.loss(0)) {
      warnings.add(
          "no trees of any depth lowered the validation loss, so they predict no better than a constant");
    }
    convergence(chosen, iterations, tuned).ifPresent(warnings::add);
    return new BoostedTrees(
        totals.rows(),
        totals.validation(),
        plan.classes.isEmpty() ? "RMSE" : "log loss",
        chosen.losses().subList(0, iterations + 1),
        state.validation(),
        importance,
        warnings,
        tuned
            ? new BoostedTrees.Tuning(
                chosen.depth(),
                iterations,
                state.candidates().stream()
                    .map(each ->
                        new BoostedTrees.Trial(each.depth(), each.best(), each.loss(each.best())))
                    .toList())
            : null);
  }

  private List<BoostedTrees.Importance> importance() {
    long[] splits = new long[plan.columns];
    double[] gains = new double[plan.columns];
    for (TreeNode tree : state.chosen(plan).trees()) {
      for (TreeNode node : tree.nodes()) {
        TreeNode.Split split = node.split();
        if (split != null) {
          splits[split.column()]++;
          gains[split.column()] += split.gain();
        }
      }
    }
    double all = Math.max(Double.MIN_NORMAL, Arrays.stream(gains).sum());
    return IntStream.range(0, plan.columns)
        .mapToObj(c ->
            new BoostedTrees.Importance(
                plan.rules.covariates().get(c).name(), splits[c], gains[c] / all))
        .sorted(Comparator.comparingDouble(BoostedTrees.Importance::gainShare).reversed())
        .toList();
  }

  private Optional<String> convergence(Candidate chosen, int count, boolean tuned) {
    if (tuned && chosen.measured() - count >= Candidate.PATIENCE) {
      return Optional.empty();
    }
    List<Double> losses = IntStream.rangeClosed(0, count).mapToObj(chosen::loss).toList();
    String name = state.validation() == null ? "training loss" : "validation loss";
    double least = Collections.min(losses);
    if (losses.get(count) > NOTABLE * least) {
      return Optional.of(
          "the trees overfit: the %s was lowest after %s of %s iterations. Lower analysis.trees.count or max-depth"
              .formatted(name, losses.indexOf(least), count));
    }
    return losses.get(count * 4 / 5) > NOTABLE * losses.get(count)
        ? Optional.of(
            "training has not converged: the "
                + name
                + " is still falling. Raise analysis.trees.count or learning-rate")
        : Optional.empty();
  }
}
