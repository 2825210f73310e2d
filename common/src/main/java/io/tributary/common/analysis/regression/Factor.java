package io.tributary.common.analysis.regression;

import io.tributary.common.model.AnalysisRules.Variable;
import java.math.BigDecimal;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.IntStream;

/**
 * One function of one covariate: the number or its logarithm, a basis function of its spline, or
 * the indicator of a level.
 *
 * @param index of the level or the basis function
 */
record Factor(Variable variable, int index) {
  /** All of a covariate, with one for its reference level too. */
  static List<Factor> of(Variable variable) {
    int count =
        variable.knots() != null
            ? variable.knots().size() - 1
            : Math.max(1, variable.levels().size());
    return IntStream.range(0, count).mapToObj(i -> new Factor(variable, i)).toList();
  }

  /** A value, or its logarithm if the job asks for that; NaN where there is none. */
  static double transformed(Variable variable, double value) {
    if (variable.log() == null) {
      return value;
    }
    return value > 0 ? StrictMath.log(value) : Double.NaN;
  }

  /** A covariate's short name in tables, such as {@code ns(log(crp))}. */
  static String term(Variable variable) {
    String inner = logged(variable, variable.name());
    return variable.knots() == null ? inner : "ns(" + inner + ")";
  }

  /** A covariate as R's formula has it. */
  static String formula(Variable variable) {
    if (variable.knots() == null) {
      return term(variable);
    }
    List<String> knots =
        variable.knots().stream()
            .map(knot -> BigDecimal.valueOf(knot).stripTrailingZeros().toPlainString())
            .toList();
    int last = knots.size() - 1;
    return "ns(%s, knots = %s, Boundary.knots = %s)"
        .formatted(
            logged(variable, variable.name()),
            logged(variable, "c(" + String.join(", ", knots.subList(1, last)) + ")"),
            logged(variable, "c(" + knots.get(0) + ", " + knots.get(last) + ")"));
  }

  private static String logged(Variable variable, String text) {
    return variable.log() == null ? text : "log(" + text + ")";
  }

  boolean isLevel() {
    return variable.values() != null;
  }

  String name() {
    if (isLevel()) {
      return variable.name() + "=" + variable.levels().get(index);
    }
    return variable.knots() == null ? term(variable) : term(variable) + (index + 1);
  }

  /** Maps the column's value to the factor's. */
  DoubleUnaryOperator function() {
    if (isLevel()) {
      return level -> level == index ? 1 : 0;
    }
    if (variable.knots() == null) {
      return value -> transformed(variable, value);
    }
    NaturalSpline spline =
        new NaturalSpline(
            variable.knots().stream().mapToDouble(knot -> transformed(variable, knot)).toArray());
    return value -> spline.at(transformed(variable, value))[index];
  }
}
