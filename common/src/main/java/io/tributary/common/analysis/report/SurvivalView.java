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
    for (int first = 0; first < curves.size(); first += Sheet.Chart.MOST_LINES) {
      sections.add(
          new ProbabilityPlot(
              "Survival curves" + (first == 0 ? "" : ", from group " + (first + 1)),
              ProbabilityPlot.Kind.SURVIVAL,
              rules.time(),
              "survival probability",
              curves.stream().skip(first).limit(Sheet.Chart.MOST_LINES).map(this::drawn).toList(),
              "Shaded: pointwise " + level() + " confidence intervals."));
    }
    sections.add(
        new Sheet.Table(
            "Median survival",
            List.of("group", "n", "events", "median", "lower " + level(), "upper " + level()),
            curves.stream()
                .map(
                    curve ->
                        row(
                            name(curve),
                            curve.rows(),
                            curve.events(),
                            time(curve.median()),
                            time(curve.medianLower()),
                            time(curve.medianUpper())))
                .toList()));
    sections.addAll(
        Figures.tests(
            Stream.of(found.logRank(), found.stratifiedLogRank())
                .filter(Objects::nonNull)
                .toList()));
    sections.add(lifeTable());
    return sections;
  }

  private String name(Curve curve) {
    return (rules.group() == null ? "" : rules.group().name() + "=") + curve.group();
  }

  private static Figure time(@Nullable Double time) {
    return time == null ? new Figure(null, "not reached") : Figures.exact(time);
  }

  private ProbabilityPlot.Curve drawn(Curve curve) {
    return new ProbabilityPlot.Curve(
        name(curve),
        curve.points().stream()
            .map(
                point ->
                    new ProbabilityPlot.Point(
                        point.time(),
                        point.survival(),
                        Objects.requireNonNullElse(point.lower(), point.survival()),
                        Objects.requireNonNullElse(point.upper(), point.survival())))
            .toList());
  }

  private Section lifeTable() {
    List<List<Object>> rows = new ArrayList<>();
    for (Curve curve : found.curves()) {
      for (SurvivalCurves.Point point : curve.points()) {
        rows.add(
            row(
                name(curve),
                time(point.time()),
                point.atRisk(),
                point.events(),
                point.censored(),
                figure(point.survival()),
                figure(point.standardError()),
                figure(point.lower()),
                figure(point.upper())));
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
    return "We estimated the time (%s) to %s%s by the Kaplan-Meier method, with Greenwood's standard errors and pointwise %s confidence intervals on the log scale. Times were rounded up to a grid with steps of %s, and follow-up was censored at %s."
            .formatted(
                rules.time(),
                event(),
                rules.group() == null ? "" : " for each level of " + rules.group().name(),
                level(),
                time(rules.grid().step()),
                time(rules.grid().end()))
        + (found.leastCell() > 1
            ? " Intervals were merged until each count of events or censorings was zero or at least %s, which left %s."
                .formatted(found.leastCell(), found.times().size())
            : "")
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
