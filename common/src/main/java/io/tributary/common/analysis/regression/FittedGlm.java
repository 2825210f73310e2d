package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.FittedModel;
import io.tributary.common.analysis.result.Regression;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Variable;
import java.util.ArrayList;
import java.util.List;

/** Predicts the outcome's mean, as R's {@code predict(type = "response")}. */
final class FittedGlm implements FittedModel {
  private final AnalysisRules rules;
  private final List<String> aliased;
  private final List<Variable> inputs;
  private final List<List<String>> levels;
  private final double intercept;
  private final double[][] coefficients; // by input and level

  FittedGlm(AnalysisRules rules, Regression fit, List<String> sites) {
    this.rules = rules;
    aliased = fit.aliased();
    inputs = new ArrayList<>(rules.variables());
    inputs.remove(rules.outcome());
    if (rules.showsSites() && sites.size() > 1) {
      inputs.add(new Variable(Predictor.SITE_COLUMN, sites, null));
    }
    levels = inputs.stream().map(Variable::levels).toList();
    coefficients =
        levels.stream().map(of -> new double[Math.max(1, of.size())]).toArray(double[][]::new);
    intercept = fit.terms().get(0).estimate();
    List<String> names = inputs.stream().map(Variable::name).toList();
    for (Regression.Term term : fit.terms().subList(1, fit.terms().size())) {
      int c = names.indexOf(term.column());
      coefficients[c][term.level() == null ? 0 : levels.get(c).indexOf(term.level())] =
          term.estimate();
    }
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
  public double[] predict(double[] row) {
    double eta = intercept;
    for (int c = 0; c < row.length; c++) {
      eta += contribution(c, row[c]);
    }
    return switch (rules.method()) {
      case LOGISTIC -> FittedModel.ofLogOdds(eta);
      case POISSON -> new double[] {StrictMath.exp(eta)};
      default -> new double[] {eta};
    };
  }

  private double contribution(int input, double value) {
    String name = inputs.get(input).name();
    if (Double.isNaN(value) || name.equals(rules.offset())) {
      return value;
    }
    if (name.equals(rules.exposure())) {
      return StrictMath.log(value);
    }
    return levels.get(input).isEmpty()
        ? coefficients[input][0] * value
        : coefficients[input][(int) value];
  }

  @Override
  public List<String> notes(double[] row) {
    List<String> notes = new ArrayList<>(FittedModel.super.notes(row));
    for (int c = 0; c < row.length; c++) {
      String name = inputs.get(c).name();
      if (name.equals(rules.exposure()) && row[c] < 0) {
        notes.add(name + " is negative");
      } else if (!levels.get(c).isEmpty() && !Double.isNaN(row[c])) {
        String term = name + "=" + levels.get(c).get((int) row[c]);
        if (aliased.contains(term)) {
          notes.add(term + " has no estimate: taken as the reference level");
        }
      }
    }
    return notes;
  }
}
