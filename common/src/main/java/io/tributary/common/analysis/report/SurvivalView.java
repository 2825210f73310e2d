package io.tributary.common.analysis.report;

import static io.tributary.common.analysis.report.Figures.figure;
import static io.tributary.common.page.Sheet.row;

import io.tributary.common.analysis.result.SurvivalCurves;
import io.tributary.common.analysis.result.SurvivalCurves.Curve;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.page.ProbabilityPlot;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Figure;
import io.tributary.common.page.Sheet.Section;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Kaplan–Meier curves with their medians, tests and life table. */
record SurvivalView(AnalysisRules rules, SurvivalCurves found) implements FindingsView {
  @Override
  public String title() {
    return "Kaplan-Meier estimate";
  }

  @Override
  public Map<String, Cell> facts() {
    return Sheet.facts("formula", found.formula(), "event", event());
  }

  private String event() {
    return rules.event().name() + " = " + rules.event().levels().get(1);
  }

  @Override
  public List<Section> sections() {
    List<Section> sections = new ArrayList<>();
    List<Curve> curves = found.curves();
    boolean drawable = curves.stream().anyMatch(curve -> !drawn(curve).points().isEmpty());
    for (int first = 0; drawable && first < curves.size(); first += Sheet.Chart.MOST_LINES) {
      sections.add(
          new ProbabilityPlot(
              "Survival curves" + (first == 0 ? "" : ", from group " + (first + 1)),
              isThinned() ? ProbabilityPlot.Kind.THINNED_SURVIVAL : ProbabilityPlot.Kind.SURVIVAL,
              rules.time(),
              "survival probability",
              curves.stream().skip(first).limit(Sheet.Chart.MOST_LINES).map(this::drawn).toList(),
              (isThinned() ? "Survival between the points is withheld. Bars" : "Shaded")
                  + ": pointwise "
                  + level()
                  + " confidence intervals."
                  + (isThinned() ? " A dash is a withheld count." : "")));
    }
    sections.add(
        new Sheet.Table(
            "Median survival",
            List.of("group", "n", "events", "median", "lower " + level(), "upper " + level()),
            curves.stream()
                .map(curve ->
                    row(
                        name(curve),
                        curve.rows(),
                        Figures.count(curve.events()),
                        median(curve, curve.median()),
                        median(curve, curve.medianLower()),
                        median(curve, curve.medianUpper())))
                .toList()));
    sections.addAll(
        Figures.tests(
            "Tests",
            Stream.of(found.logRank(), found.stratifiedLogRank())
                .filter(Objects::nonNull)
                .toList()));
    if (drawable) {
      sections.add(numbersAtRisk());
    }
    if (!found.times().isEmpty()) {
      sections.add(lifeTable());
    }
    return sections;
  }

  private boolean isThinned() {
    return found.curves().stream().anyMatch(Curve::thinned);
  }

  private Section numbersAtRisk() {
    return new Sheet.Table(
        "Numbers at risk",
        Stream.concat(
                Stream.of("group"),
                found.curves().get(0).numbersAtRisk().stream()
                    .map(at -> Figures.exact(at.time()).text()))
            .toList(),
        found.curves().stream()
            .map(curve ->
                Stream.<Object>concat(
                        Stream.of(name(curve)),
                        curve.numbersAtRisk().stream().map(at -> Figures.count(at.count())))
                    .toList())
            .toList());
  }

  private String name(Curve curve) {
    return (rules.group() == null ? "" : rules.group().name() + "=") + curve.group();
  }

  /** In a CSV file, an empty median is one that is not reached, so a withheld one is a word. */
  private static Object median(Curve curve, @Nullable Double time) {
    if (time != null) {
      return Figures.exact(time);
    }
    return curve.medianWithheld() ? Figures.WITHHELD.text() : new Figure(null, "not reached");
  }

  private ProbabilityPlot.Curve drawn(Curve curve) {
    List<ProbabilityPlot.Point> points = new ArrayList<>();
    for (SurvivalCurves.Point point : curve.points()) {
      Double survival = point.survival();
      if (survival != null) {
        points.add(
            new ProbabilityPlot.Point(
                point.time(),
                survival,
                Objects.requireNonNullElse(point.lower(), survival),
                Objects.requireNonNullElse(point.upper(), survival)));
      }
    }
    return new ProbabilityPlot.Curve(
        name(curve),
        points,
        curve.numbersAtRisk().stream()
            .map(at -> new ProbabilityPlot.AtRisk(at.time(), Objects.toString(at.count(), "–")))
            .toList());
  }

  /** Zeros must not pass for digits of a rounded estimate. */
  private static Figure estimate(Curve curve, @Nullable Double value) {
    return value != null && curve.thinned() && BigDecimal.valueOf(value).precision() < 4
        ? Figures.exact(value)
        : figure(value);
  }

  private Section lifeTable() {
    List<List<Object>> rows = new ArrayList<>();
    for (Curve curve : found.curves()) {
      for (SurvivalCurves.Point point : curve.points()) {
        rows.add(
            row(
                name(curve),
                Figures.exact(point.time()),
                Figures.count(point.atRisk()),
                point.events(),
                Figures.count(point.censored()),
                point.survival() == null ? Figures.WITHHELD : estimate(curve, point.survival()),
                estimate(curve, point.standardError()),
                estimate(curve, point.lower()),
                estimate(curve, point.upper())));
      }
    }
    return new Sheet.Table(
        "Survival",
        List.of(
            "group",
            "time",
            "at risk",
            "events",
            "censored",
            "survival",
            "std. error",
            "lower " + level(),
            "upper " + level()),
        rows);
  }

  @Override
  public String methods() {
    return "We estimated the time (%s) to %s%s by the Kaplan-Meier method, with Greenwood's standard errors and pointwise %s confidence intervals on the log scale. Times were rounded up to a grid with steps of %s, and follow-up was censored at %s. Numbers at risk count those who were followed beyond each time."
            .formatted(
                rules.time(),
                event(),
                rules.group() == null ? "" : " for each level of " + rules.group().name(),
                level(),
                Figures.exact(rules.grid().step()),
                Figures.exact(rules.grid().end()))
        + (found.leastCell() > 1
            ? " Figures that would show a count of fewer than %s records were withheld."
                .formatted(found.leastCell())
            : "")
        + (found.times().isEmpty() ? " That left no estimate of survival to report." : "")
        + (found.logRank() == null
            ? ""
            : " Groups were compared by the log-rank test on that grid.")
        + (found.stratifiedLogRank() == null
            ? ""
            : " A log-rank test stratified by site used the exact times.");
  }

  private String level() {
    return Figures.percent(rules.confidenceLevel());
  }
}
