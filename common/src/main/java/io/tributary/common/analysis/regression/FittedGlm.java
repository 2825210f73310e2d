package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.FittedModel;
import io.tributary.common.analysis.result.Regression;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Variable;
import io.tributary.common.model.UsualRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.DoubleUnaryOperator;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;

/** Predicts the outcome's mean, as R's {@code predict(type = "response")}. */
final class FittedGlm implements FittedModel {
  private final AnalysisRules rules;
  private final List<String> aliased;
  private final List<Variable> inputs;
  private final List<List<String>> levels;
  private final List<String> names;
  private final List<Optional<UsualRange>> ranges;
  private final List<ToDoubleFunction<double[]>> summands = new ArrayList<>();

  FittedGlm(AnalysisRules rules, Estimates estimates, List<String> sites) {
    this.rules = rules;
    Regression fit = estimates.regression();
    aliased = fit.aliased();
    inputs = new ArrayList<>(rules.variables());
    inputs.remove(rules.outcome());
    if (rules.showsSites() && sites.size() > 1) {
      inputs.add(new Variable(Predictor.SITE_COLUMN, sites, null));
    }
    levels = inputs.stream().map(Variable::levels).toList();
    names = inputs.stream().map(Variable::name).toList();
    ranges = inputs.stream().map(input -> usualRange(input, estimates)).toList();
    for (int i = 0; i < fit.terms().size(); i++) {
      summands.add(summand(estimates.predictor(i), fit.terms().get(i).estimate()));
    }
    if (rules.offset() != null) {
      summands.add(row -> row[names.indexOf(rules.offset())]);
    }
    if (rules.exposure() != null) {
      summands.add(row -> StrictMath.log(row[names.indexOf(rules.exposure())]));
    }
  }

  private static Optional<UsualRange> usualRange(Variable input, Estimates estimates) {
    if (input.knots() != null) {
      return Optional.of(UsualRange.ofKnots(input.knots()));
    }
    return estimates
        .moments(input)
        .map(pooled -> UsualRange.around(pooled.mean(), pooled.deviation()))
        .map(range ->
            input.log() == null
                ? range
                : new UsualRange(
                    StrictMath.exp(range.low()),
                    StrictMath.exp(range.high()),
                    range.basis() + " of its logarithm"));
  }

  private ToDoubleFunction<double[]> summand(Predictor predictor, double coefficient) {
    if (predictor.kind() == Predictor.Kind.SITE) {
      return row -> row[row.length - 1] == predictor.place() ? coefficient : 0;
    }
    ToDoubleFunction<double[]> product = row -> coefficient;
    for (Factor factor : predictor.factors()) {
      ToDoubleFunction<double[]> before = product;
      DoubleUnaryOperator function = factor.function();
      int input = inputs.indexOf(factor.variable());
      product = row -> before.applyAsDouble(row) * function.applyAsDouble(row[input]);
    }
    return product;
  }

  @Override
  public List<Variable> inputs() {
    return inputs;
  }

  @Override
  public List<String> classes() {
    return rules.outcome().levels();
  }

  @Override
  public boolean takesMissingValues() {
    return false;
  }

  @Override
  public Optional<UsualRange> usualRange(int input) {
    return ranges.get(input);
  }

  @Override
  public double[] predict(double[] row) {
    double eta = DoubleStream.of(row).anyMatch(Double::isNaN) ? Double.NaN : 0;
    for (ToDoubleFunction<double[]> summand : summands) {
      eta += summand.applyAsDouble(row);
    }
    return switch (rules.method()) {
      case LOGISTIC -> FittedModel.ofLogOdds(eta);
      case POISSON -> new double[] {StrictMath.exp(eta)};
      default -> new double[] {eta};
    };
  }

  @Override
  public List<String> notes(double[] row) {
    List<String> notes = new ArrayList<>();
    for (int c = 0; c < row.length; c++) {
      String name = inputs.get(c).name();
      if (name.equals(rules.exposure()) && row[c] < 0) {
        notes.add(name + " is negative");
      } else if (inputs.get(c).log() != null && row[c] <= 0) {
        notes.add(name + " is not above 0, and has no logarithm");
      } else if (ranges.get(c).isPresent() && ranges.get(c).get().isFarFrom(row[c])) {
        notes.add(name + " is far outside of its usual range, " + ranges.get(c).get());
      } else if (!levels.get(c).isEmpty() && !Double.isNaN(row[c])) {
        String term = name + "=" + levels.get(c).get((int) row[c]);
        if (aliased.contains(term)) {
          notes.add(term + " has no estimate: taken as the reference level");
        }
      }
    }
    if (rules.outcome().log() != null) {
      notes.add("the prediction is of " + Factor.term(rules.outcome()));
    }
    return notes;
  }
}
