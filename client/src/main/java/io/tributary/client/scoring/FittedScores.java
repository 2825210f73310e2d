package io.tributary.client.scoring;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.Objective;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.usage.Require;
import io.tributary.training.scoring.ScoredExample;
import io.tributary.training.scoring.ScoredRecords;
import io.tributary.training.scoring.ScoringProgress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Scores boosted trees and regressions. They have no first weights, so their base is the best
 * constant answer.
 */
public final class FittedScores {
  /** A probability that has rounded to 0 counts as this, as in scikit-learn. */
  private static final double MIN_PROBABILITY = Math.ulp(1.0);

  private FittedScores() {}

  /** Scores a table, also by the subgroups of a column unless that is null. */
  public static TestScores of(
      FittedModel model,
      AnalysisRules.Variable outcome,
      Table table,
      @Nullable String subgroupColumn,
      Consumer<String> warnings,
      ScoringProgress progress) {
    Consumer<DataProblem> problems =
        problem -> warnings.accept(OneLine.of(problem.toString(), Integer.MAX_VALUE));
    List<double[]> columns = TableColumns.toPredict(table, model.inputs(), problems);
    double[] outcomes = TableColumns.outcomes(table, outcome, problems);
    List<String> classes = model.classes();
    List<int[]> rows = new ArrayList<>();
    List<Double> labels = new ArrayList<>();
    List<List<ScoredExample>> scored = new ArrayList<>();
    for (int row = 0; row < outcomes.length; row++) {
      int at = row;
      double[] answer = model.predict(columns.stream().mapToDouble(column -> column[at]).toArray());
      double label = outcomes[row];
      if (!Double.isNaN(label) && Arrays.stream(answer).noneMatch(Double::isNaN)) {
        Require.that(
            classes.isEmpty() || (label == (int) label && label >= 0 && label < classes.size()),
            "%s is %s in row %d but must be one of %s"
                .formatted(outcome.name(), label, row + 1, classes));
        labels.add(label);
        rows.add(new int[] {row});
        scored.add(scored(label, answer));
      }
      progress.at("scoring row", row + 1L, outcomes.length);
    }
    Require.that(!scored.isEmpty(), table.source().path() + " has no row without a missing value");
    if (scored.size() < outcomes.length) {
      warnings.accept(
          "%d of %d rows have a missing value, and are not scored"
              .formatted(outcomes.length - scored.size(), outcomes.length));
    }
    double[] constant =
        classes.isEmpty()
            ? new double[] {labels.stream().mapToDouble(label -> label).average().orElseThrow()}
            : IntStream.range(0, classes.size())
                .mapToDouble(
                    c -> (double) Collections.frequency(labels, (double) c) / labels.size())
                .toArray();
    Objective objective = classes.isEmpty() ? Objective.REGRESSION : Objective.CLASSIFICATION;
    Subgroups subgroups =
        subgroupColumn == null
            ? null
            : Subgroups.of(subgroupColumn, rows, Subgroups.cells(table, subgroupColumn));
    TestScores scores =
        new TestScores(
            new ScoredRecords(objective, scored),
            new TestScores.Base(
                "one answer for all rows: their "
                    + (classes.isEmpty() ? "mean" : "shares of the classes"),
                new ScoredRecords(
                    objective, labels.stream().map(label -> scored(label, constant)).toList())),
            "rows",
            classes,
            progress);
    if (subgroups != null) {
      scores.addSubgroups(subgroups, progress);
    }
    return scores;
  }

  private static List<ScoredExample> scored(double label, double[] answer) {
    return List.of(
        answer.length == 1
            ? new ScoredExample.Value(Math.pow(answer[0] - label, 2), label, answer[0])
            : ScoredExample.Choice.of(
                -Math.log(Math.max(MIN_PROBABILITY, answer[(int) label])), (int) label, answer));
  }
}
