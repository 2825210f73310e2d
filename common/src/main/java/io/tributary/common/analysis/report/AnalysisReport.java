package io.tributary.common.analysis.report;

import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.analysis.result.AnalysisResult;
import io.tributary.common.analysis.result.BoostedTrees;
import io.tributary.common.analysis.result.Findings;
import io.tributary.common.analysis.result.Regression;
import io.tributary.common.analysis.result.RowCounts;
import io.tributary.common.analysis.result.SurvivalCurves;
import io.tributary.common.analysis.result.TableOne;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Section;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The result of a completed analysis, as every command, the page and the report show it. */
public final class AnalysisReport {
  /** The key of the {@link #result} in JSON output. */
  public static final String KEY = "analysis";

  private final AnalysisResult result;
  private final FindingsView view;
  private final AnalysisRules rules;

  AnalysisReport(AnalysisRules rules, AnalysisResult result) {
    this.rules = rules;
    this.result = result;
    this.view = view(rules, result.findings());
  }

  private static FindingsView view(AnalysisRules rules, Findings findings) {
    if (findings instanceof Regression fit) {
      return new RegressionView(rules, fit);
    }
    if (findings instanceof SurvivalCurves curves) {
      return new SurvivalView(rules, curves);
    }
    if (findings instanceof BoostedTrees trees) {
      return new TreesView(rules, trees);
    }
    return new TableOneView(rules, (TableOne) findings);
  }

  /** Of a model directory; empty unless it holds an analysis that has a result. */
  public static Optional<AnalysisReport> in(Path models) {
    return AnalysisState.in(new ModelDirectory(models))
        .flatMap(state ->
            state
                .result()
                .map(result -> new AnalysisReport(state.header().plan().rules(), result)));
  }

  /** Every figure at full precision. */
  public AnalysisResult result() {
    return result;
  }

  /** Tables and warnings for a terminal, where the last lines are read first. */
  public String text() {
    return new Sheet(joined(List.of(overview(), view.sections(), warnings()))).terminal();
  }

  /** The same with plots and the methods paragraph. */
  public List<Section> page() {
    return joined(List.of(overview(), warnings(), view.sections(), methods("")));
  }

  /**
   * All that a report has.
   *
   * @param evidence the last sentence of the methods paragraph: by which digest the result is known
   */
  public List<Section> report(String evidence) {
    return joined(
        List.of(overview(), warnings(), view.sections(), methods(" " + evidence), view.appendix()));
  }

  private static List<Section> joined(List<List<Section>> parts) {
    return parts.stream().flatMap(List::stream).toList();
  }

  private List<Section> overview() {
    RowCounts rows = result.findings().rows();
    Map<String, Cell> facts = new LinkedHashMap<>(view.facts());
    facts.putAll(
        Sheet.facts(
            "rows", rows.used() + " used, " + rows.dropped() + " left out for missing values",
            "sites",
                result.sites().stream()
                    .map(site ->
                        site
                            + (rows.usedBySite().containsKey(site)
                                ? " (" + rows.usedBySite().get(site) + ")"
                                : ""))
                    .collect(Collectors.joining(", ")),
            "rounds",
                result.rounds()
                    + (result.masked() ? ", with" : ", without")
                    + " secure aggregation"));
    return List.of(new Sheet.Facts(view.title(), facts));
  }

  private List<Section> warnings() {
    List<String> warnings = result.findings().warnings();
    return warnings.isEmpty()
        ? List.of()
        : List.of(new Sheet.Prose("Warnings", Sheet.Look.WARN, warnings));
  }

  private List<Section> methods(String evidence) {
    RowCounts rows = result.findings().rows();
    String paragraph =
        "We analysed %s records from %s%s. %s The analysis was federated with Tributary in %s: records stayed at their sites, which sent only sums%s.%s"
            .formatted(
                rows.used(),
                counted(result.sites().size(), "site"),
                rows.dropped() == 0
                    ? ""
                    : ", after excluding "
                        + rows.dropped()
                        + " with missing values"
                        + (result.findings() instanceof BoostedTrees
                            ? ""
                            : " (complete-case analysis)"),
                (rules.complete() == null || rules.complete().isEmpty()
                        ? ""
                        : "Records also needed a value of "
                            + String.join(", ", rules.complete())
                            + ". ")
                    + view.methods(),
                counted(result.rounds(), "round"),
                result.masked() ? ", combined by secure aggregation" : "",
                evidence);
    return List.of(new Sheet.Prose("Methods", Sheet.Look.PLAIN, List.of(paragraph)));
  }

  private static String counted(int count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }
}
