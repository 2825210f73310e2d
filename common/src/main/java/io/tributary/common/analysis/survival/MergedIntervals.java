package io.tributary.common.analysis.survival;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.AnalysisFormat;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.StateCodec;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.result.ChiSquaredTest;
import io.tributary.common.analysis.result.Findings;
import io.tributary.common.analysis.result.RowCounts;
import io.tributary.common.analysis.result.SurvivalCurves;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.AnalysisRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Survival curves in format 1, for jobs that release e71cf6d4 stored. Sites first agree on
 * intervals in which none of them has a small cell, and then send their counts.
 *
 * <p>In a round of agreement each site says where the next interval may end, and how it would cut
 * all the rest. The cuts are taken as far as all sites have the same; else the first end that suits
 * all.
 */
public final class MergedIntervals implements Analysis<MergedIntervals.State> {
  private static final int COUNT_BYTES = 14;

  /**
   * Only the cuts are there before the last round.
   *
   * @param cuts the agreed points of the job's grid, from 1
   * @param counts of a {@link LifeTable} with these
   */
  public record State(
      List<Integer> cuts,
      List<Long> counts,
      @Nullable RowCounts rows,
      @Nullable ChiSquaredTest stratified) {}

  private final AnalysisRules rules;
  private final List<String> groups;
  private final double[] points;

  /** Checks the number of groups. */
  public MergedIntervals(AnalysisPlan plan) {
    rules = plan.rules();
    groups = KaplanMeier.groups(rules);
    points = rules.grid().points();
  }

  private boolean sitesAgree() {
    return !rules.poolsCells() && rules.cellBound() > 1;
  }

  private int cells() {
    return 2 * groups.size() * points.length;
  }

  @Override
  public int mostRounds() {
    return sitesAgree() ? points.length + 1 : 1;
  }

  @Override
  public int mostWords() {
    return 2
        + rules.variables().size()
        + LogRank.numbers(groups.size()) * SumWriter.REAL_WORDS
        + cells();
  }

  @Override
  public int mostStateBytes() {
    return (rules.variables().size() + 1) * RowCounts.ENTRY_BYTES
        + (cells() + points.length) * COUNT_BYTES;
  }

  @Override
  public StateCodec<State> codec() {
    return StateCodec.json(State.class);
  }

  @Override
  public List<Release> releases() {
    return List.of(
        new Release(
            "first rounds",
            "for each time of the grid, whether an interval may end there without a small cell",
            sitesAgree() ? 2L * points.length : 0),
        Kinds.with(Release.ofRowCounts(rules), "when", "last round"),
        new Release("last round", "events and censorings by group and interval", cells()),
        new Release(
            "last round",
            "observed minus expected events by group, and their covariance",
            LogRank.numbers(groups.size())));
  }

  @Override
  public State first() {
    return new State(
        sitesAgree() ? List.of() : IntStream.rangeClosed(1, points.length).boxed().toList(),
        List.of(),
        null,
        null);
  }

  @Override
  public Site<State> at(SiteRows rows) {
    SiteCounts counts =
        new SiteCounts(
            rules, rows, points, points.length, (time, point) -> time - 4 * Math.ulp(time) > point);
    return new Site<>() {
      @Override
      public List<Verdict> verdicts(int leastCell) {
        return counts.verdicts(leastCell);
      }

      @Override
      public void answer(State state, int round, int place, SumWriter sums) {
        write(counts, state.cuts(), sums);
      }
    };
  }

  private void write(SiteCounts counts, List<Integer> cuts, SumWriter sums) {
    LifeTable table = counts.table();
    int least = rules.poolsCells() ? 1 : rules.cellBound();
    int from = table.requireAllowed(cuts, least);
    if (from == table.end()) {
      counts.write(cuts, sums);
      return;
    }
    Set<Integer> own = Set.copyOf(table.cuts(from, least));
    for (int to = from + 1; to <= table.end(); to++) {
      sums.flag(table.allows(from, to, least));
      sums.flag(own.contains(to));
    }
  }

  @Override
  public Progress<State> next(State state, int round, List<String> sites, SumReader sums) {
    List<Integer> cuts = new ArrayList<>(state.cuts());
    int from = cuts.isEmpty() ? 0 : cuts.get(cuts.size() - 1);
    if (from == points.length) {
      return counted(cuts, sums);
    }
    boolean alike = true;
    for (int to = from + 1; to <= points.length; to++) {
      long allowing = sums.whole();
      long cutting = sums.whole();
      alike &= cutting == 0 || cutting == sites.size();
      if (alike ? cutting > 0 : (allowing == sites.size() && cuts.size() == state.cuts().size())) {
        cuts.add(to);
      }
    }
    return new Next<>(new State(cuts, List.of(), null, null));
  }

  private Progress<State> counted(List<Integer> asked, SumReader sums) {
    RowCounts rows = sums.rowCounts(rules);
    ChiSquaredTest stratified =
        new LogRank(groups.size(), sums).test("log-rank, stratified by site");
    LifeTable table = new LifeTable(groups.size(), sums.wholes(2 * groups.size() * asked.size()));
    Optional<String> obstacle = Verdict.pooledFailure(List.of(table.verdict(rules.cellBound())));
    if (obstacle.isPresent() || rows.used() == 0) {
      return new Failed<>(obstacle.orElse("no row is complete. " + rows.warning().orElse("")));
    }
    List<Integer> kept = table.cuts(0, rules.cellBound());
    return new Done<>(
        new State(
            kept.stream().map(cut -> asked.get(cut - 1)).toList(),
            LongStream.of(table.merged(kept)).boxed().toList(),
            rows,
            stratified));
  }

  @Override
  public Findings findings(State state, List<String> sites) {
    RowCounts rows = Objects.requireNonNull(state.rows());
    LifeTable table =
        new LifeTable(groups.size(), state.counts().stream().mapToLong(count -> count).toArray());
    List<Double> times = state.cuts().stream().map(cut -> points[cut - 1]).toList();
    int unmerged =
        (int) IntStream.range(0, times.size()).filter(i -> state.cuts().get(i) == i + 1).count();
    Publication shown = Publication.of(rules, table, times, unmerged, AnalysisFormat.V1);
    List<String> warnings = new ArrayList<>();
    warnings.add(
        "this job is of an earlier release, which rounds a time of 0 up to the first step and makes no allowance for rounding errors: submit it again to correct that");
    if (unmerged < times.size()) {
      warnings.add(
          "that release merged the grid's %s intervals into %s. Survival, medians and the log-rank test that it printed from merged counts were wrong, and are withheld"
              .formatted(points.length, times.size()));
    }
    return new Publication(
            shown.curves().stream()
                .map(curve -> withMergedCounts(curve, table, times, unmerged))
                .toList(),
            shown.logRank())
        .findings(rules, rows, state.stratified(), warnings);
  }

  /** The counts of merged intervals are true, although no estimate follows from them. */
  private SurvivalCurves.Curve withMergedCounts(
      SurvivalCurves.Curve curve, LifeTable table, List<Double> times, int unmerged) {
    int group = groups.indexOf(curve.group());
    List<SurvivalCurves.Point> all = new ArrayList<>(curve.points());
    for (int i = unmerged; i < times.size() && table.atRisk(i, group) > 0; i++) {
      all.add(
          new SurvivalCurves.Point(
              times.get(i),
              null,
              table.events(i, i + 1, group),
              table.censored(i, i + 1, group),
              null,
              null,
              null,
              null));
    }
    return Kinds.with(curve, "points", all);
  }
}
