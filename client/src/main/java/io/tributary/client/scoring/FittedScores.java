package io.tributary.client.scoring;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.tables.Table;
import io.tributary.client.train.data.FittedRows;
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
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Scores boosted trees and regressions. They have no first weights, so their base is the best
 * constant answer.
 */
public final class FittedScores {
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
    FittedRows fitted = new FittedRows(model, outcome, table, problems);
    List<String> classes = model.classes();
    IntStream.Builder usable = IntStream.builder();
    List<Double> labels = new ArrayList<>();
    List<ScoredExample> scored = new ArrayList<>();
    for (int row = 0; row < fitted.count(); row++) {
      Optional<ScoredExample> example = fitted.score(row);
      if (example.isPresent()) {
        labels.add(fitted.label(row));
        usable.add(row);
        scored.add(example.get());
      }
      progress.at("scoring row", row + 1L, fitted.count());
    }
    Require.that(!scored.isEmpty(), table.source().path() + " has no row without a missing value");
    if (scored.size() < fitted.count()) {
      warnings.accept(
          "%d of %d rows have a missing value, and are not scored"
              .formatted(fitted.count() - scored.size(), fitted.count()));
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
                grouped(
                    objective, records, place -> FittedRows.scored(labels.get(place), constant))),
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
}
