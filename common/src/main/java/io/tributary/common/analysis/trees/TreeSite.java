package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.SumsRefusedException;
import io.tributary.common.analysis.Verdict;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A site's part in boosting. */
final class TreeSite implements Analysis.Site<TreeState> {
  private final TreePlan plan;
  private final SiteRows all;
  private final TreeRows training;
  private final TreeRows validation;
  private final Map<Integer, int[]> sortedKeys = new HashMap<>();
  private List<List<Integer>> binnedBy = List.of();
  private short[][] bins = {};

  TreeSite(TreePlan plan, SiteRows all) {
    this.plan = plan;
    this.all = all;
    double[] heldOut = TreeRows.heldOut(plan, all);
    training = new TreeRows(plan, all, row -> heldOut[row] == 0);
    validation = new TreeRows(plan, all, row -> heldOut[row] == 1);
  }

  @Override
  public List<Verdict> verdicts(int leastCell) {
    return leastCell == 1
        ? List.of()
        : List.of(
            Verdict.of(
                "at least " + leastCell + " rows have an outcome, or none",
                !Verdict.isSmall((long) training.count() + validation.count(), leastCell),
                "there are fewer: leave this site out, or set analysis.cells: pooled"));
  }

  @Override
  public void answer(TreeState state, int round, int place, SumWriter sums) {
    switch (plan.phase(round)) {
      case TOTALS -> TreeTotals.write(plan, all, training, validation, sums);
      case CUTS -> {
        CutSearch search = new CutSearch(plan, round);
        for (int column : plan.numbers) {
          search.write(
              sortedKeys.computeIfAbsent(column, this::sorted), state.cuts().get(column), sums);
        }
      }
      case LEVEL, SCORES -> {
        if (state.isGrown(plan, round)) {
          score(state, sums);
          return;
        }
        for (Candidate each : state.candidates()) {
          SumWriter own = new SumWriter(plan.candidateWords(round, each.depth()));
          if (state.grows(plan, each)) {
            boost(state, each, round, own);
          }
          sums.wholes(own.words());
        }
      }
    }
  }

  private int[] sorted(int column) {
    return Stream.of(training.values)
        .filter(row -> !Float.isNaN(row[column]))
        .mapToInt(row -> CutSearch.key(row[column]))
        .sorted()
        .toArray();
  }

  private void score(TreeState state, SumWriter sums) {
    requireOfThisRound(
        !plan.isTuned() || state.candidates().stream().noneMatch(each -> state.grows(plan, each)));
    Candidate chosen = state.chosen(plan);
    requireOfThisRound(
        chosen.trees().size()
            == plan.outputs * (plan.isTuned() ? chosen.best() : plan.trees.count()));
    TreeTotals totals = state.totals();
    double[][] predicted = validation.predictions(totals, chosen.depth(), chosen.trees());
    sums.whole(
        training.loss(
            training.predictions(totals, chosen.depth(), chosen.trees()), totals.scale()));
    sums.whole(validation.loss(predicted, totals.scale()));
    ValidationSums.write(plan, validation.labels, predicted, sums);
  }

  private static void requireOfThisRound(boolean holds) {
    if (!holds) {
      throw new SumsRefusedException("the offered trees are not those of this round");
    }
  }

  private void boost(TreeState state, Candidate candidate, int round, SumWriter sums) {
    int depth = candidate.depth();
    int grown = plan.iteration(round, depth) * plan.outputs;
    int level = plan.level(round, depth);
    requireOfThisRound(candidate.trees().size() == grown + (level == 0 ? 0 : plan.outputs));
    List<TreeNode> complete = candidate.trees().subList(0, grown);
    double scale = state.totals().scale();
    double[][] fitted = training.predictions(state.totals(), depth, complete);
    if (level == 0) {
      sums.whole(training.loss(fitted, scale));
      sums.whole(validation.loss(validation.predictions(state.totals(), depth, complete), scale));
    }
    if (plan.iteration(round, depth) >= plan.trees.count()) {
      return;
    }
    if (!binnedBy.equals(state.cuts())) {
      bin(state.cuts());
    }
    for (int output = 0; output < plan.outputs; output++) {
      sums.wholes(histograms(candidate.tree(grown + output), level, output, fitted, scale));
    }
  }

  private void bin(List<List<Integer>> cuts) {
    sortedKeys.clear();
    bins = new short[training.count()][plan.columns];
    for (int c = 0; c < plan.columns; c++) {
      int[] keys = cuts.get(c).stream().mapToInt(Integer::intValue).toArray();
      for (int row = 0; row < bins.length; row++) {
        float value = training.values[row][c];
        bins[row][c] =
            (short)
                (Float.isNaN(value)
                    ? plan.missingBin(c) - plan.firstBin(c)
                    : plan.isCategory(c)
                        ? (int) value
                        : CutSearch.below(keys, CutSearch.key(value) + 1L));
      }
    }
    binnedBy = cuts;
  }

  /** A {@link GradientSum} for each node of a level, covariate and bin. */
  private long[] histograms(TreeNode tree, int level, int output, double[][] fitted, double scale) {
    long[] words = new long[plan.nodeWords() << level];
    int[] firstWords = new int[plan.columns];
    Arrays.setAll(firstWords, c -> GradientSum.WORDS * plan.firstBin(c));
    for (int row = 0; row < bins.length; row++) {
      int node = tree.place(training.values[row], level);
      if (node < 0) {
        continue;
      }
      long gradient =
          GradientSum.fixed(plan.loss.gradient(fitted[row], training.labels[row], output) / scale);
      long hessian = Math.max(1, GradientSum.fixed(plan.loss.hessian(fitted[row], output)));
      add(bins[row], firstWords, gradient, hessian, words, node * plan.nodeWords());
    }
    return words;
  }

  private static void add(
      short[] bins, int[] firstWords, long gradient, long hessian, long[] words, int first) {
    for (int c = 0; c < bins.length; c++) {
      int at = first + firstWords[c] + GradientSum.WORDS * bins[c];
      words[at]++;
      words[at + 1] += gradient;
      words[at + 2] += hessian;
    }
  }
}
