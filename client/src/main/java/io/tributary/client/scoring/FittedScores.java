package io.tributary.client.scoring;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.train.data.ScoringSet;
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
import java.util.function.IntFunction;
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
    IntStream.Builder usable = IntStream.builder();
    List<Double> labels = new ArrayList<>();
    List<ScoredExample> scored = new ArrayList<>();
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
        usable.add(row);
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
    int[] rows = usable.build().toArray();
    List<int[]> records =
        ScoringSet.byPerson(IntStream.range(0, rows.length), table.personsOf(rows));
    Subgroups subgroups =
        subgroupColumn == null ? null : Subgroups.ofRows(subgroupColumn, records, table, rows);
    TestScores scores =
        new TestScores(
            grouped(objective, records, scored::get),
            new TestScores.Base(
                "one answer for all rows: their "
                    + (classes.isEmpty() ? "mean" : "shares of the classes"),
                grouped(objective, records, place -> scored(labels.get(place), constant))),
            records.size() < rows.length ? "persons" : "rows",
            classes,
            progress);
    if (subgroups != null) {
      scores.addSubgroups(subgroups, progress);
    }
    return scores;
  }

  private static ScoredRecords grouped(
      Objective objective, List<int[]> records, IntFunction<ScoredExample> examples) {
    return new ScoredRecords(
        objective,
        records.stream().map(record -> IntStream.of(record).mapToObj(examples).toList()).toList());
  }

  private static ScoredExample scored(double label, double[] answer) {
    return answer.length == 1
        ? new ScoredExample.Value(Math.pow(answer[0] - label, 2), label, answer[0])
        : ScoredExample.Choice.of(
            -Math.log(Math.max(MIN_PROBABILITY, answer[(int) label])), (int) label, answer);
  }
}
