package io.tributary.common.analysis.report;

import static io.tributary.common.analysis.report.Figures.figure;
import static io.tributary.common.page.Sheet.row;

import io.tributary.common.analysis.result.Regression;
import io.tributary.common.analysis.result.Regression.Term;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Method;
import io.tributary.common.page.ForestPlot;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Figure;
import io.tributary.common.page.Sheet.Section;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A regression: coefficients, ratios, a forest plot and the fit. */
record RegressionView(AnalysisRules rules, Regression fit) implements FindingsView {
  @Override
  public String title() {
    return rules.method() == Method.COX
        ? "Cox regression, stratified by site"
        : capital(rules.method() + " regression");
  }

  @Override
  public Map<String, Cell> facts() {
    return Sheet.facts(
        "formula",
        fit.formula(),
        "events",
        fit.events() == null ? null : fit.events() + " with " + outcome(),
        "reference levels",
        fit.references().isEmpty() ? null : Figures.pairs(fit.references()),
        "proportional hazards",
        rules.method() == Method.COX && rules.proportionalHazardsTest() == null
            ? "not tested; set analysis.proportional-hazards-test: true"
            : null);
  }

  private static String described(AnalysisRules.Variable column) {
    return (column.log() == null ? "" : "the natural logarithm of ")
        + column.name()
        + (column.knots() == null
            ? ""
            : column.knots().stream()
                .map(knot -> Figures.exact(knot).text())
                .collect(
                    Collectors.joining(", ", " (as a natural cubic spline with knots at ", ")")));
  }

  /** The coefficient of a spline's basis function is no effect that anybody could read. */
  private boolean isEffect(Term term) {
    return !term.term().equals(Regression.INTERCEPT)
        && rules.covariates().stream()
            .noneMatch(each ->
                each.knots() != null
                    && (":" + term.column() + ":").contains(":" + each.name() + ":"));
  }

  private String outcome() {
    AnalysisRules.Variable outcome = rules.method() == Method.COX ? rules.event() : rules.outcome();
    return described(outcome) + (outcome.levels().isEmpty() ? "" : " = " + outcome.levels().get(1));
  }

  @Override
  public List<Section> sections() {
    List<Section> sections = new ArrayList<>(List.of(coefficients()));
    List<Term> effects = fit.terms().stream().filter(this::isEffect).toList();
    if (!effects.isEmpty()) {
      if (fit.ratio() != null) {
        sections.add(ratios(effects));
      }
      sections.add(
          new ForestPlot(
              "Forest plot",
              measure() + " (" + level() + " CI)",
              fit.ratio() != null,
              effects.stream()
                  .map(term ->
                      new ForestPlot.Row(
                          term.term(),
                          term.estimate(),
                          term.lower(),
                          term.upper(),
                          effect(term).text()))
                  .toList()));
    }
    sections.add(goodness());
    sections.addAll(Figures.tests("Tests", fit.tests()));
    sections.addAll(Figures.tests("Joint Wald tests", fit.termTests()));
    sections.addAll(Figures.tests("Proportional hazards", fit.proportionalHazards()));
    return sections;
  }

  /** An estimate and its interval, with digits enough to tell them apart. */
  private record Effect(Figure estimate, Figure lower, Figure upper) {
    static Effect of(double estimate, double lower, double upper) {
      return new Effect(
          figure(estimate, upper - lower),
          figure(lower, upper - lower),
          figure(upper, upper - lower));
    }

    String text() {
      return estimate + " (" + lower + " to " + upper + ")";
    }
  }

  private static Effect coefficient(Term term) {
    return Effect.of(term.estimate(), term.lower(), term.upper());
  }

  private static Effect effect(Term term) {
    Regression.Ratio ratio = term.ratio();
    return ratio == null
        ? coefficient(term)
        : Effect.of(ratio.estimate(), ratio.lower(), ratio.upper());
  }

  private Section coefficients() {
    List<List<Object>> rows = new ArrayList<>();
    for (Term term : fit.terms()) {
      Effect effect = coefficient(term);
      rows.add(
          row(
              term.term(),
              effect.estimate(),
              figure(term.standardError()),
              effect.lower(),
              effect.upper(),
              figure(term.statistic()),
              Figures.p(term.p())));
    }
    Figure none = figure(null);
    fit.aliased().forEach(term -> rows.add(row(term, none, none, none, none, none, none)));
    return new Sheet.Table(
        "Coefficients",
        List.of(
            "term",
            "estimate",
            "std. error",
            "lower " + level(),
            "upper " + level(),
            fit.statistic(),
            "p"),
        rows);
  }

  private Section ratios(List<Term> terms) {
    List<List<Object>> rows = new ArrayList<>();
    for (Term term : terms) {
      Effect effect = effect(term);
      rows.add(
          row(term.term(), effect.estimate(), effect.lower(), effect.upper(), Figures.p(term.p())));
    }
    return new Sheet.Table(
        capital(measure()) + "s",
        List.of("term", measure(), "lower " + level(), "upper " + level(), "p"),
        rows);
  }

  private Section goodness() {
    List<List<Object>> rows = new ArrayList<>();
    Regression.Deviance deviance = fit.deviance();
    if (deviance != null) {
      rows.add(row("null deviance", figure(deviance.ofNull(), 0.1), deviance.nullDf()));
      rows.add(row("residual deviance", figure(deviance.residual(), 0.1), deviance.residualDf()));
      if (rules.method() == Method.LINEAR) {
        rows.add(
            row(
                "residual standard error",
                figure(Math.sqrt(deviance.dispersion())),
                deviance.residualDf()));
        rows.add(row("R-squared", figure(deviance.explained()), null));
      }
    }
    rows.add(
        row(
            deviance == null ? "log partial likelihood" : "log likelihood",
            figure(fit.logLikelihood(), 0.1),
            null));
    rows.add(row("AIC", figure(fit.aic(), 0.1), null));
    return new Sheet.Table("Fit", List.of("measure", "value", "df"), rows);
  }

  @Override
  public String methods() {
    String covariates =
        rules.covariates().stream()
            .map(RegressionView::described)
            .collect(Collectors.joining(", "));
    StringBuilder text =
        new StringBuilder(
            "We fitted "
                + model()
                + (covariates.isEmpty()
                    ? ", without covariates."
                    : ", with the covariates " + covariates + "."));
    Stream.ofNullable(rules.interactions())
        .flatMap(List::stream)
        .forEach(pair ->
            text.append(" The model had the interaction of " + String.join(" and ", pair) + "."));
    if (!fit.proportionalHazards().isEmpty()) {
      text.append(
          " Proportional hazards were assessed by the score test of Grambsch and Therneau, against effects that are linear in time.");
    }
    if (rules.exposure() != null || rules.offset() != null) {
      text.append(
          " The offset was "
              + (rules.offset() != null ? rules.offset() : "the logarithm of " + rules.exposure())
              + ".");
    }
    if (Boolean.TRUE.equals(rules.siteEffects())) {
      text.append(" Site was a fixed effect.");
    }
    if (!fit.references().isEmpty()) {
      text.append(" Reference levels were " + Figures.pairs(fit.references()) + ".");
    }
    if (!fit.aliased().isEmpty()) {
      text.append(" No estimate was possible for " + String.join(", ", fit.aliased()) + ".");
    }
    return text
        + " The likelihood was maximised by Newton-Raphson steps on the sums of the sites' scores and information matrices, which is equivalent to a fit of the pooled records. We report %ss with %s confidence intervals and two-sided p values from %s, without adjustment for multiple testing."
            .formatted(
                measure(),
                level(),
                rules.method() == Method.LINEAR ? "Student's t distribution" : "Wald statistics");
  }

  private String model() {
    return switch (rules.method()) {
      case COX ->
          "a Cox proportional hazards model of the time (%s) to %s, stratified by site and using %s's method for ties"
              .formatted(
                  rules.time(),
                  outcome(),
                  rules.ties() == AnalysisRules.Ties.BRESLOW ? "Breslow" : "Efron");
      case POISSON -> "a Poisson regression of " + outcome();
      default -> "a " + rules.method() + " regression of " + outcome();
    };
  }

  private String measure() {
    return Objects.requireNonNullElse(fit.ratio(), "coefficient");
  }

  private String level() {
    return Figures.percent(rules.confidenceLevel());
  }

  private static String capital(String words) {
    return Character.toUpperCase(words.charAt(0)) + words.substring(1);
  }
}
