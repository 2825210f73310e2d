package io.tributary.simulation.virtual;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.Scores;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.scores.ClassCounts;
import io.tributary.common.store.Json;
import io.tributary.common.usage.Require;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/** The test set of boosted trees. It is read before they grow, so that a bad file costs no run. */
@NullMarked
public final class TreesTestSet {
  /** A probability that has rounded to 0 counts as this, as in {@code evaluate}. */
  private static final double MIN_PROBABILITY = Math.ulp(1.0);

  /** The log loss or the mean squared error, and the scores. */
  public record Result(double loss, Scores scores) {}

  private final AnalysisRules rules;
  private final List<double[]> inputs;
  private final double[] outcomes;
  private final int[] labelled;

  /** Refuses a table that the job cannot read, or that has no outcome. */
  public TreesTestSet(AnalysisRules rules, Table table, Consumer<String> warnings) {
    this.rules = rules;
    Consumer<DataProblem> problems =
        problem -> warnings.accept(OneLine.of(problem.toString(), Integer.MAX_VALUE));
    inputs = TableColumns.toPredict(table, rules.covariates(), problems);
    double[] read = TableColumns.outcomes(table, rules.outcome(), problems);
    outcomes = read;
    labelled = IntStream.range(0, read.length).filter(row -> !Double.isNaN(read[row])).toArray();
    String name = "--test " + table.source().path();
    Require.that(
        labelled.length > 0,
        name + " has no value in " + rules.outcome().name() + ": name a table with outcomes");
    if (labelled.length < read.length) {
      warnings.accept(
          "%s: %d of %d rows have no outcome, and are not scored"
              .formatted(name, read.length - labelled.length, read.length));
    }
  }

  /** Says how many of its rows the sites' table has too, if chance does not explain them. */
  public Optional<String> overlap(Table ofSites) {
    TableColumns known = new TableColumns(ofSites, null, rules);
    if (known.check().refusal() != null) {
      return Optional.empty(); // AnalysisPreview says why
    }
    List<double[]> columns = known.values();
    return TestOverlap.copies(
        identities(inputs, outcomes),
        identities(columns.subList(0, inputs.size()), columns.get(columns.size() - 1)),
        "rows",
        true);
  }

  private static LongStream identities(List<double[]> inputs, double[] outcomes) {
    return IntStream.range(0, outcomes.length)
        .mapToLong(row ->
            inputs.stream()
                .mapToLong(column -> Double.doubleToLongBits(column[row]))
                .reduce(Double.doubleToLongBits(outcomes[row]), CounterRandom::deriveSeed));
  }

  /** Scores the finished trees. */
  public Result evaluate(FittedModel model) {
    return model.classes().isEmpty() ? ofNumbers(model) : ofClasses(model);
  }

  private double[] answer(FittedModel model, int row) {
    return model.predict(inputs.stream().mapToDouble(column -> column[row]).toArray());
  }

  private Result ofClasses(FittedModel model) {
    AnswerSums.Counter counter = new AnswerSums.Counter(model.classes().size());
    double loss = 0;
    for (int row : labelled) {
      double[] answer = answer(model, row);
      counter.add((int) outcomes[row], answer);
      loss -= Math.log(Math.max(MIN_PROBABILITY, answer[(int) outcomes[row]]));
    }
    AnswerSums sums = counter.sums();
    return new Result(
        loss / labelled.length,
        Json.MAPPER.convertValue(
            new ClassCounts(sums.counts(), sums.ranks()).scores(model.classes(), labelled.length),
            Scores.class));
  }

  private Result ofNumbers(FittedModel model) {
    double mean = IntStream.of(labelled).mapToDouble(row -> outcomes[row]).average().orElseThrow();
    double variance = meanSquare(row -> outcomes[row] - mean);
    double error = meanSquare(row -> outcomes[row] - answer(model, row)[0]);
    Map<String, Object> fields =
        new HashMap<>(
            Map.of(
                "examples",
                labelled.length,
                "rmse",
                Math.sqrt(error),
                "meanRmse",
                Math.sqrt(variance)));
    if (IntStream.of(labelled).anyMatch(row -> outcomes[row] != outcomes[labelled[0]])) {
      fields.put("r2", 1 - error / variance);
    }
    return new Result(error, Json.MAPPER.convertValue(fields, Scores.class));
  }

  private double meanSquare(IntToDoubleFunction ofRow) {
    return IntStream.of(labelled).mapToDouble(ofRow).map(x -> x * x).average().orElseThrow();
  }
}
