package io.tributary.common.analysis.regression;

import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Variable;
import java.util.List;
import java.util.stream.Stream;

/** Two covariates whose product is a term. They are in the order of the covariates, as in R. */
record Interaction(Variable first, Variable second) {
  static List<Interaction> of(AnalysisRules rules) {
    return Stream.ofNullable(rules.interactions())
        .flatMap(List::stream)
        .map(names ->
            rules.covariates().stream().filter(each -> names.contains(each.name())).toList())
        .map(pair -> new Interaction(pair.get(0), pair.get(1)))
        .toList();
  }

  String name() {
    return first.name() + ":" + second.name();
  }
}
