package io.tributary.client.train.data;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.usage.Require;
import io.tributary.training.scoring.ScoredExample;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** The rows of a table, as boosted trees or a regression read them. */
@NullMarked
public final class FittedRows {
  /** A probability that has rounded to 0 counts as this, as in scikit-learn. */
  private static final double MIN_PROBABILITY = Math.ulp(1.0);

  private final FittedModel model;
  private final String outcome;
  private final List<double[]> columns;
  private final double[] outcomes;

  public FittedRows(
      FittedModel model,
      AnalysisRules.Variable outcome,
      Table table,
      Consumer<DataProblem> problems) {
    this.model = model;
    this.outcome = outcome.name();
    this.columns = TableColumns.toPredict(table, model.inputs(), problems);
    this.outcomes = TableColumns.outcomes(table, outcome, problems);
  }

  public int count() {
    return outcomes.length;
  }

  public double label(int row) {
    return outcomes[row];
  }

  /** Empty if the row lacks its outcome, or a value that the model needs. */
  public Optional<ScoredExample> score(int row) {
    double[] answer = model.predict(columns.stream().mapToDouble(column -> column[row]).toArray());
    double label = outcomes[row];
    if (Double.isNaN(label) || Arrays.stream(answer).anyMatch(Double::isNaN)) {
      return Optional.empty();
    }
    List<String> classes = model.classes();
    Require.that(
        classes.isEmpty() || (label == (int) label && label >= 0 && label < classes.size()),
        "%s is %s in row %d but must be one of %s".formatted(outcome, label, row + 1, classes));
    return Optional.of(scored(label, answer));
  }

  /** Takes the probability of each class, or the one number. */
  public static ScoredExample scored(double label, double[] answer) {
    return answer.length == 1
        ? new ScoredExample.Value(Math.pow(answer[0] - label, 2), label, answer[0])
        : ScoredExample.Choice.of(
            -Math.log(Math.max(MIN_PROBABILITY, answer[(int) label])), (int) label, answer);
  }
}
