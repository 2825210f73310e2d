package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.Moments;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.result.BoostedTrees;
import io.tributary.common.scores.ClassCounts;
import io.tributary.common.scores.DenseCounts;
import io.tributary.common.scores.FirstTreeScores;
import java.util.stream.IntStream;

/** The sums of the last round, which score the trees on the validation set. */
final class ValidationSums {
  private ValidationSums() {}

  static int words(TreePlan plan) {
    return plan.classes.isEmpty() ? 2 * Moments.WORDS : DenseCounts.length(plan.classes.size());
  }

  static void write(TreePlan plan, double[] labels, double[][] predictions, SumWriter sums) {
    if (plan.classes.isEmpty()) {
      double floor = plan.cutsAtZero() ? 0 : Double.NEGATIVE_INFINITY;
      Moments.writeExactly(labels, sums);
      Moments.writeExactly(
          IntStream.range(0, labels.length)
              .mapToDouble(row -> Math.max(floor, predictions[row][0]) - labels[row])
              .toArray(),
          sums);
      return;
    }
    long[] words = new long[words(plan)];
    for (int row = 0; row < labels.length; row++) {
      DenseCounts.add(words, (int) labels[row], predictions[row]);
    }
    sums.wholes(words);
  }

  static BoostedTrees.Validation read(TreePlan plan, long rows, SumReader sums) {
    if (plan.classes.isEmpty()) {
      double variance = variance(Moments.read(rows, sums), rows);
      Moments errors = Moments.read(rows, sums);
      double squared = variance(errors, rows) + errors.mean() * errors.mean();
      return new BoostedTrees.Validation(
          null,
          new BoostedTrees.Errors(
              Math.sqrt(squared),
              Math.sqrt(variance),
              variance > 0 ? 1 - squared / variance : null));
    }
    ClassCounts counts = DenseCounts.sparse(sums.wholes(words(plan)), plan.classes.size());
    int leastCell = plan.rules.cellBound();
    return new BoostedTrees.Validation(
        plan.hasFirstFormat
            ? FirstTreeScores.of(counts, plan.classes, rows, leastCell)
            : counts.scoresOfTrees(plan.classes, rows, leastCell),
        null);
  }

  private static double variance(Moments of, long rows) {
    return of.deviation() * of.deviation() * (rows - 1) / rows;
  }
}
