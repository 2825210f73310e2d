package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.Moments;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.result.RowCounts;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
import java.util.stream.LongStream;

/**
 * What round 1 finds.
 *
 * @param training how many of the used rows are not held out
 * @param base the margins before any tree
 * @param scale the unit of gradients: the standard deviation of a numeric outcome, or 1
 * @param zeroOrOne whether a numeric outcome has no other values
 */
record TreeTotals(
    RowCounts rows, long training, List<Double> base, double scale, boolean zeroOrOne) {
  static final TreeTotals NONE =
      new TreeTotals(new RowCounts(0, 0, Map.of(), Map.of()), 0, List.of(), 1, false);

  /** Stands for the rows of a class that has none, whose margin must be finite. */
  private static final double HALF_A_ROW = 0.5;

  static int words(TreePlan plan) {
    return 3
        + plan.rules.variables().size()
        + (plan.classes.isEmpty() ? 2 * Moments.WORDS + 1 : plan.classes.size());
  }

  static void write(
      TreePlan plan, SiteRows all, TreeRows training, TreeRows validation, SumWriter sums) {
    all.writeCounts(training.count() + validation.count(), sums);
    sums.whole(training.count());
    if (plan.classes.isEmpty()) {
      Moments.writeExactly(training.labels, sums);
      Moments.writeExactly(
          DoubleStream.concat(DoubleStream.of(training.labels), DoubleStream.of(validation.labels))
              .toArray(),
          sums);
      sums.flag(DoubleStream.of(training.labels).anyMatch(label -> label != 0 && label != 1));
    } else {
      long[] counts = new long[plan.classes.size()];
      for (double label : training.labels) {
        counts[(int) label]++;
      }
      sums.wholes(counts);
    }
  }

  static Analysis.Progress<TreeTotals> read(TreePlan plan, SumReader sums) {
    RowCounts rows = sums.rowCounts(plan.rules);
    long training = sums.whole();
    int least = plan.rules.cellBound();
    if (training < 2L * least) {
      return new Analysis.Failed<>(
          "a split needs %s training rows, twice analysis.least-cell, and there are fewer: add rows, or hold fewer out by analysis.trees.validation"
              .formatted(2L * least));
    }
    String outcome = plan.rules.outcome().name();
    Analysis.Progress<TreeTotals> constant =
        new Analysis.Failed<>(
            outcome
                + " is the same in all training rows: name another outcome, or hold fewer rows out by analysis.trees.validation");
    if (plan.classes.isEmpty()) {
      Moments labels = Moments.read(training, sums);
      double scale = Moments.read(rows.used(), sums).scale();
      return labels.deviation() == 0
          ? constant
          : new Analysis.Next<>(
              new TreeTotals(rows, training, List.of(labels.mean()), scale, sums.whole() == 0));
    }
    long[] counts = sums.wholes(plan.classes.size());
    for (int c = 0; c < counts.length; c++) {
      if (counts[c] == training) {
        return constant;
      }
      if (Verdict.isSmall(counts[c], least)) {
        return new Analysis.Failed<>(
            "%s=%s has fewer than %s training rows over all sites: merge it with another value, or lower analysis.least-cell"
                .formatted(outcome, plan.classes.get(c), least));
      }
    }
    List<Double> base =
        plan.loss == TreeLoss.LOGISTIC
            ? List.of(StrictMath.log((double) counts[1] / counts[0]))
            : LongStream.of(counts)
                .mapToObj(count -> StrictMath.log(Math.max(HALF_A_ROW, (double) count) / training))
                .toList();
    return new Analysis.Next<>(new TreeTotals(rows, training, base, 1, false));
  }

  long validation() {
    return rows.used() - training;
  }

  double[] margins() {
    return base.stream().mapToDouble(Double::doubleValue).toArray();
  }
}
