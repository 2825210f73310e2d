package io.tributary.common.analysis.survival;

import io.tributary.common.analysis.AnalysisFormat;
import io.tributary.common.analysis.EventCoding;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.result.ChiSquaredTest;
import io.tributary.common.analysis.result.RowCounts;
import io.tributary.common.analysis.result.SurvivalCurves;
import io.tributary.common.analysis.result.SurvivalCurves.AtRisk;
import io.tributary.common.analysis.result.SurvivalCurves.Curve;
import io.tributary.common.analysis.result.SurvivalCurves.Point;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.Word;
import io.tributary.common.model.AnalysisRules;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What is shown of a pooled life table. All is computed from the full counts, and thinned
 * afterwards.
 */
record Publication(List<Curve> curves, @Nullable ChiSquaredTest logRank) {
  /**
   * Publishes a table.
   *
   * @param times at which its intervals end; a further interval has the rows beyond the last
   * @param counted how many of its first intervals are those of the grid; no estimate needs a later
   *     one
   */
  static Publication of(
      AnalysisRules rules,
      LifeTable table,
      List<Double> times,
      int counted,
      AnalysisFormat format) {
    List<String> groups = KaplanMeier.groups(rules);
    LogRank logRank = new LogRank(groups.size());
    for (int i = 0; i < counted; i++) {
      logRank.add(table.atRisk(i), table.events(i));
    }
    boolean whole = counted == times.size();
    // Expected events add up to all events, and would give a withheld total away.
    boolean showsExpected = whole && !table.hasSmallCell(0, table.end(), rules.cellBound());
    return new Publication(
        IntStream.range(0, groups.size())
            .filter(g -> table.atRisk(0, g) > 0)
            .mapToObj(g ->
                curve(
                    rules,
                    table,
                    g,
                    times.subList(0, counted),
                    whole,
                    format,
                    showsExpected ? table.events(0, counted, g) - logRank.excess(g) : null))
            .toList(),
        whole && mayTest(rules, table) ? logRank.test("log-rank") : null);
  }

  /** A test of a few events would tell in which group they fell. */
  static boolean mayTest(AnalysisRules rules, LifeTable table) {
    return IntStream.range(0, KaplanMeier.groups(rules).size())
            .mapToLong(g -> table.events(0, table.end(), g))
            .sum()
        >= rules.cellBound();
  }

  private static Curve curve(
      AnalysisRules rules,
      LifeTable table,
      int group,
      List<Double> times,
      boolean wholeGrid,
      AnalysisFormat format,
      @Nullable Double expected) {
    List<Point> all = ProductLimit.points(table, group, times, rules.confidenceLevel());
    Thinning shown =
        new Thinning(table, group, rules.cellBound(), times, ProductLimit.atOneHalf(all));
    List<Integer> ticks;
    if (format == AnalysisFormat.V2) {
      ticks = indexes(ShownTimes.roundSteps(rules.grid()), times);
      shown.chooseAsInFormat2(ticks);
    } else {
      ShownTimes wanted = ShownTimes.of(rules.grid());
      ticks = indexes(wanted.ticks(), times);
      shown.choose(indexes(wanted.preferred(), times));
    }
    boolean fewEvents = Verdict.isSmall(table.events(0, table.end(), group), rules.cellBound());
    boolean whole = wholeGrid || table.atRisk(times.size(), group) == 0;
    List<Point> forMedian = fewEvents ? List.of() : all;
    long rows = table.atRisk(0, group);
    return new Curve(
        KaplanMeier.groups(rules).get(group),
        rows,
        shown.events(),
        expected,
        ProductLimit.median(forMedian, Point::survival, whole),
        ProductLimit.median(forMedian, Point::lower, whole),
        ProductLimit.median(forMedian, Point::upper, whole),
        fewEvents || !whole,
        shown.isNeeded(),
        shown.of(all).stream()
            .filter(point -> point.time() > 0 || table.atRisk(1, group) < rows)
            .toList(),
        Stream.concat(
                Stream.of(new AtRisk(0, rows)),
                ticks.stream().map(i -> new AtRisk(times.get(i), shown.atRisk(i))))
            .toList());
  }

  private static List<Integer> indexes(List<Double> wanted, List<Double> times) {
    return wanted.stream().map(times::indexOf).filter(i -> i >= 0).toList();
  }

  /**
   * Corrects a result of format 2, which stored the rows at risk at the start of each interval.
   * Those at its end follow only from its events and censorings, which a thinned curve withholds.
   */
  Publication withTrueNumbersAtRisk(AnalysisRules.Grid grid) {
    return new Publication(curves.stream().map(curve -> corrected(curve, grid)).toList(), logRank);
  }

  private static Curve corrected(Curve curve, AnalysisRules.Grid grid) {
    Map<Double, @Nullable Long> remaining = new HashMap<>(Map.of(0.0, curve.rows()));
    for (Point point : curve.points()) {
      Long entered = point.atRisk();
      Long censored = point.censored();
      if (entered != null && censored != null && point.time() < grid.end()) {
        remaining.putIfAbsent(point.time(), entered - point.events() - censored);
      }
    }
    return Kinds.with(
        Kinds.with(
            curve,
            "points",
            curve.points().stream().map(at -> withAtRisk(at, remaining.get(at.time()))).toList()),
        "numbers-at-risk",
        curve.numbersAtRisk().stream()
            .map(at ->
                Long.valueOf(0).equals(at.count())
                    ? at
                    : new AtRisk(at.time(), remaining.get(at.time())))
            .toList());
  }

  private static Point withAtRisk(Point point, @Nullable Long count) {
    return new Point(
        point.time(),
        count,
        point.events(),
        point.censored(),
        point.survival(),
        point.standardError(),
        point.lower(),
        point.upper());
  }

  /** The result, with these warnings after the usual ones. */
  SurvivalCurves findings(
      AnalysisRules rules, RowCounts rows, @Nullable ChiSquaredTest stratified, List<String> more) {
    List<String> warnings = new ArrayList<>(rows.warning().stream().toList());
    EventCoding.warning(rules).ifPresent(warnings::add);
    warnings.add(
        "times are rounded up to the grid, and follow-up is censored at "
            + Word.of(rules.grid().end())
            + ": medians and their bounds are rounded up too, so a coarse grid makes survival look longer");
    for (String group : KaplanMeier.groups(rules)) {
      Optional<Curve> curve =
          curves.stream().filter(each -> each.group().equals(group)).findFirst();
      if (curve.isEmpty()) {
        warnings.add("the group " + group + " occurs at no site, and has no curve");
      } else if (curve.get().events() == null) {
        warnings.add(
            "the group %s has fewer than %s events or censorings, so the figures that would tell their number are withheld"
                .formatted(group, rules.cellBound()));
      }
    }
    if (curves.stream().anyMatch(Curve::thinned)) {
      warnings.add(
          "a curve is shown only at times with at least %s events or none since its last point, and with as many rows at risk. Estimates, medians and tests use every time of the grid"
              .formatted(rules.cellBound()));
    }
    warnings.addAll(more);
    return new SurvivalCurves(
        "Surv(%s, %s) ~ %s"
            .formatted(
                rules.time(),
                rules.event().name(),
                rules.group() == null ? "1" : rules.group().name()),
        rows,
        rules.cellBound(),
        curves.stream()
            .flatMap(curve -> curve.points().stream())
            .map(Point::time)
            .distinct()
            .sorted()
            .toList(),
        curves,
        logRank,
        stratified,
        warnings);
  }
}
