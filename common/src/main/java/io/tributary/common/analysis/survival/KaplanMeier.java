package io.tributary.common.analysis.survival;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.AnalysisFormat;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.FollowUp;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.StateCodec;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.result.ChiSquaredTest;
import io.tributary.common.analysis.result.Findings;
import io.tributary.common.analysis.result.RowCounts;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.Word;
import io.tributary.common.model.AnalysisRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Survival curves. With pooled cells, sites send their counts at every time of the grid in one
 * round. Otherwise a first round finds how far no site has a small cell, and the curves end there.
 */
public final class KaplanMeier implements Analysis<KaplanMeier.State> {
  private static final int MAX_GROUPS = 20;
  private static final int POINT_BYTES = 300;
  private static final int CURVE_BYTES = 3_000;

  /**
   * Every site gets the state, so it holds only what is published, and never the pooled counts.
   *
   * @param counted how many of the grid's first times are counted singly; null until that is agreed
   */
  public record State(
      @Nullable Integer counted,
      @Nullable RowCounts rows,
      @Nullable Publication shown,
      @Nullable ChiSquaredTest stratified) {}

  private final AnalysisRules rules;
  private final List<String> groups;
  private final double[] times; // 0, and then the end of each interval
  private final int siteLeastCell;
  private final AnalysisFormat format;
  private final int intervals;

  /** Checks the number of groups. */
  public KaplanMeier(AnalysisPlan plan) {
    rules = plan.rules();
    groups = groups(rules);
    times =
        DoubleStream.concat(DoubleStream.of(0), DoubleStream.of(rules.grid().points())).toArray();
    siteLeastCell = rules.poolsCells() ? 1 : rules.cellBound();
    format = plan.has(AnalysisFormat.V2) ? AnalysisFormat.V2 : AnalysisFormat.V3;
    // A further interval has the rows at risk at the grid's end. A site that hides its own small
    // cells does not send it, because it could cost the curve its last point.
    intervals = times.length + (format == AnalysisFormat.V3 && siteLeastCell == 1 ? 1 : 0);
  }

  static List<String> groups(AnalysisRules rules) {
    List<String> groups = rules.group() == null ? List.of("all") : rules.group().levels();
    Checks.range("the number of analysis.group.values", groups.size(), 1, MAX_GROUPS);
    return groups;
  }

  private int cells() {
    return 2 * groups.size() * intervals;
  }

  @Override
  public int mostRounds() {
    return siteLeastCell > 1 ? 2 : 1;
  }

  @Override
  public int mostWords() {
    return 2
        + rules.columnNames().size()
        + LogRank.numbers(groups.size()) * SumWriter.REAL_WORDS
        + cells();
  }

  @Override
  public int mostStateBytes() {
    return (rules.columnNames().size() + 1) * RowCounts.ENTRY_BYTES
        + groups.size() * (CURVE_BYTES + times.length * POINT_BYTES);
  }

  @Override
  public StateCodec<State> codec() {
    return StateCodec.json(State.class);
  }

  @Override
  public boolean needsMasks() {
    return rules.poolsCells();
  }

  @Override
  public List<Release> releases() {
    String last = "round " + mostRounds();
    return List.of(
        new Release(
            "round 1",
            "for each time of the grid, whether the counts up to it are free of small cells",
            siteLeastCell > 1 ? times.length : 0),
        Kinds.with(Release.ofRowCounts(rules), "when", last),
        new Release(last, "events and censorings by group and interval", cells()),
        new Release(
            last,
            "observed minus expected events by group, and their covariance",
            LogRank.numbers(groups.size())));
  }

  @Override
  public State first() {
    return new State(siteLeastCell > 1 ? null : times.length, null, null, null);
  }

  /** Each of the first times is an interval, and all later ones together are the last. */
  private List<Integer> cuts(int counted) {
    return IntStream.rangeClosed(1, intervals)
        .filter(cut -> cut <= counted || cut == intervals)
        .boxed()
        .toList();
  }

  @Override
  public Site<State> at(SiteRows rows) {
    SiteCounts counts =
        new SiteCounts(
            rules,
            rows,
            times,
            intervals,
            (time, point) -> FollowUp.isAfter(time, point, rules.grid()));
    long allowed =
        IntStream.range(0, times.length)
            .takeWhile(i -> counts.table().allows(i, i + 1, siteLeastCell))
            .count();
    return new Site<>() {
      @Override
      public List<Verdict> verdicts(int leastCell) {
        return counts.verdicts(leastCell);
      }

      @Override
      public boolean withholds() {
        return allowed < times.length;
      }

      @Override
      public void answer(State state, int round, int place, SumWriter sums) {
        Integer counted = state.counted();
        if (counted == null) {
          IntStream.range(0, times.length).forEach(i -> sums.flag(i < allowed));
        } else {
          counts.table().requireAllowed(cuts(counted), siteLeastCell);
          counts.write(cuts(counted), sums);
        }
      }
    };
  }

  @Override
  public Progress<State> next(State state, int round, List<String> sites, SumReader sums) {
    return nextUnscreened(state, round, sites, sums)
        .map(next ->
            next.shown() == null || format == AnalysisFormat.V2
                ? next
                : new State(
                    next.counted(), next.rows(), Rounding.of(next.shown()), next.stratified()));
  }

  @Override
  public Progress<State> nextUnscreened(
      State state, int round, List<String> sites, SumReader sums) {
    Integer counted = state.counted();
    if (counted == null) {
      long agreed =
          LongStream.of(sums.wholes(times.length))
              .takeWhile(allowing -> allowing == sites.size())
              .count();
      return new Next<>(new State((int) agreed, null, null, null));
    }
    RowCounts rows = sums.rowCounts(rules);
    ChiSquaredTest stratified =
        new LogRank(groups.size(), sums).test("log-rank, stratified by site");
    LifeTable table =
        new LifeTable(groups.size(), sums.wholes(2 * groups.size() * cuts(counted).size()));
    Optional<String> obstacle =
        Verdict.pooledFailure(
            List.of(Verdict.ofGroups(groups, table.atRisk(0), rules.cellBound())));
    if (obstacle.isPresent() || rows.used() == 0) {
      return new Failed<>(obstacle.orElse("no row is complete. " + rows.warning().orElse("")));
    }
    Publication shown =
        Publication.of(rules, table, DoubleStream.of(times).boxed().toList(), counted, format);
    return new Done<>(
        new State(counted, rows, shown, Publication.mayTest(rules, table) ? stratified : null));
  }

  @Override
  public Findings findings(State state, List<String> sites) {
    int counted = Objects.requireNonNull(state.counted());
    List<String> warnings = new ArrayList<>();
    if (counted < times.length) {
      warnings.add(
          "survival%s is withheld, with the medians and the unstratified test that need it, because a site has fewer than %s events or censorings in an interval. To get them, set analysis.cells: pooled%s"
              .formatted(
                  counted > 1 ? " after time " + Word.of(times[counted - 1]) : "",
                  rules.cellBound(),
                  sites.size() > 2 ? " and privacy.masked: true" : ""));
    }
    Publication shown = Objects.requireNonNull(state.shown());
    if (format == AnalysisFormat.V2) {
      shown = shown.withTrueNumbersAtRisk(rules.grid());
      warnings.add(
          "this job has the format of an earlier release, whose numbers at risk included those who had left during the step before. They are corrected where the result allows it, and else withheld: to get them, submit it again when all sites are upgraded");
    }
    return shown.findings(
        rules, Objects.requireNonNull(state.rows()), state.stratified(), warnings);
  }
}
