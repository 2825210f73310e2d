package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.SiteRows;
import io.tributary.common.model.AnalysisRules.Variable;
import io.tributary.common.random.CounterRandom;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** A site's training set or its validation set. Rows without an outcome are in neither. */
final class TreeRows {
  final float[][] values;
  final double[] labels;
  private final TreePlan plan;
  private final Map<Integer, Margins> margins = new HashMap<>(); // by the candidate's depth

  /** What some trees add up to in each row. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Margins(
      List<Double> base, List<TreeNode> trees, double[][] ofRows, double[][] predictions) {}

  TreeRows(TreePlan plan, SiteRows all, IntPredicate chosen) {
    this.plan = plan;
    double[] outcome = all.column(plan.rules.outcome().name());
    int[] rows =
        IntStream.range(0, all.count())
            .filter(chosen.and(row -> !Double.isNaN(outcome[row])))
            .toArray();
    labels = IntStream.of(rows).mapToDouble(row -> outcome[row]).toArray();
    values = new float[rows.length][plan.columns];
    for (int c = 0; c < plan.columns; c++) {
      double[] column = all.column(plan.rules.covariates().get(c).name());
      for (int i = 0; i < rows.length; i++) {
        values[i][c] = single(column[rows[i]]);
      }
    }
  }

  /** Adding zero turns −0 into 0. */
  private static float single(double value) {
    return (float) value + 0f;
  }

  /**
   * For each row 1 if it is held out, 0 if not, NaN if the job's column does not say. Its place in
   * the table has no part in that.
   */
  static double[] heldOut(TreePlan plan, SiteRows all) {
    if (plan.trees.validationColumn() != null) {
      return all.column(plan.trees.validationColumn());
    }
    return LongStream.of(drawnBy(plan, all))
        .mapToDouble(hash ->
            new CounterRandom(plan.seed, hash).nextDouble() < plan.trees.validation() ? 1 : 0)
        .toArray();
  }

  private static long[] drawnBy(TreePlan plan, SiteRows all) {
    long[] patients = all.patients();
    if (LongStream.of(patients).anyMatch(patient -> patient != SiteRows.NO_ID)) {
      return patients;
    }
    long[] hashes = hashes(plan, all);
    // Equal rows are different persons: in a table of few categories each needs a draw of its own.
    // A job that began without data.patient-ids has no patients, and keeps the plain hashes.
    double[] outcome = all.column(plan.rules.outcome().name());
    Map<Long, Integer> copies = new HashMap<>();
    for (int row = 0; row < patients.length; row++) {
      long hash = CounterRandom.deriveSeed(hashes[row], Float.floatToIntBits(single(outcome[row])));
      hashes[row] = CounterRandom.deriveSeed(hash, copies.merge(hash, 1, Integer::sum));
    }
    return hashes;
  }

  private static long[] hashes(TreePlan plan, SiteRows all) {
    long[] hashes = new long[all.count()];
    for (String name : plan.rules.covariates().stream().map(Variable::name).sorted().toList()) {
      double[] column = all.column(name);
      Arrays.setAll(
          hashes,
          row -> CounterRandom.deriveSeed(hashes[row], Float.floatToIntBits(single(column[row]))));
    }
    return hashes;
  }

  int count() {
    return labels.length;
  }

  /** Predicts for all rows. Trees that the last call for this depth had are not walked again. */
  double[][] predictions(TreeTotals totals, int depth, List<TreeNode> trees) {
    Margins known = margins.get(depth);
    if (known == null
        || !known.base.equals(totals.base())
        || trees.size() < known.trees.size()
        || !trees.subList(0, known.trees.size()).equals(known.trees)) {
      known = new Margins(totals.base(), List.of(), new double[count()][], new double[0][]);
      Arrays.setAll(known.ofRows, row -> totals.margins());
    }
    List<TreeNode> fresh = trees.subList(known.trees.size(), trees.size());
    if (fresh.isEmpty() && known.predictions.length == count()) {
      return known.predictions; // of the round before, which grew another level of the same tree
    }
    double[][] predictions = new double[count()][];
    margins.put(depth, new Margins(known.base, trees, known.ofRows, predictions));
    for (int row = 0; row < predictions.length; row++) {
      Ensemble.add(fresh, values[row], known.ofRows[row]);
      predictions[row] = plan.loss.prediction(known.ofRows[row]);
    }
    return predictions;
  }

  /** The sum of the losses, in fixed point. */
  long loss(double[][] predictions, double scale) {
    double sum = 0; // exact for every sum that may be sent, and it cannot wrap around
    for (int row = 0; row < predictions.length; row++) {
      sum +=
          (double) GradientSum.fixed(plan.loss.of(predictions[row], labels[row]) / (scale * scale));
    }
    return (long) sum;
  }
}
