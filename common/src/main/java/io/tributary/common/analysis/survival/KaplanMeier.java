package io.tributary.common.analysis.survival;

import io.tributary.common.analysis.Analysis;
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
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.Word;
import io.tributary.common.model.AnalysisRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Survival curves. Sites first agree on intervals in which none of them has a small cell, and then
 * send their counts.
 *
 * <p>In a round of agreement each site says where the next interval may end, and how it would cut
 * all the rest. The cuts are taken as far as all sites have the same; else the first end that suits
 * all.
 */
public final class KaplanMeier implements Analysis<KaplanMeier.State> {
  private static final int MAX_GROUPS = 20;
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
  public KaplanMeier(AnalysisPlan plan) {
    rules = plan.rules();
    groups = rules.group() == null ? List.of("all") : rules.group().levels();
    points = rules.grid().points();
    Checks.range("the number of analysis.group.values", groups.size(), 1, MAX_GROUPS);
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
    return new SurvivalSite(rules, groups.size(), rows);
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
    LogRank logRank = new LogRank(groups.size());
    for (int point = 0; point < table.end(); point++) {
      logRank.add(table.atRisk(point), table.events(point));
    }
    List<String> warnings = new ArrayList<>(rows.warning().stream().toList());
    warnings.add(
        "times are rounded up to the grid, and follow-up is censored at "
            + Word.of(rules.grid().end())
            + ": medians and their bounds are rounded up too, so a coarse grid makes survival look longer");
    if (times.size() < points.length) {
      warnings.add(
          "the grid's %s intervals are merged into %s, so that no count is between 0 and %s%s"
              .formatted(
                  points.length,
                  times.size(),
                  rules.cellBound(),
                  rules.poolsCells() ? "" : " at any site; analysis.cells: pooled keeps more"));
    }
    List<SurvivalCurves.Curve> curves = new ArrayList<>();
    for (int g = 0; g < groups.size(); g++) {
      if (table.atRisk(0)[g] == 0) {
        warnings.add("the group " + groups.get(g) + " occurs at no site, and has no curve");
      } else {
        curves.add(
            ProductLimit.curve(
                groups.get(g),
                ProductLimit.points(table, g, times, rules.confidenceLevel()),
                logRank.excess(g)));
      }
    }
    curves.forEach(curve -> vagueMedian(curve, state.cuts()).ifPresent(warnings::add));
    return new SurvivalCurves(
        "Surv(%s, %s) ~ %s"
            .formatted(
                rules.time(),
                rules.event().name(),
                rules.group() == null ? "1" : rules.group().name()),
        rows,
        rules.cellBound(),
        times,
        curves,
        logRank.test("log-rank"),
        state.stratified(),
        warnings);
  }

  /**
   * A median in a merged interval can be far too long, with a confidence interval that misses the
   * true one.
   */
  private Optional<String> vagueMedian(SurvivalCurves.Curve curve, List<Integer> cuts) {
    Double median = curve.median();
    if (median == null) {
      return Optional.empty();
    }
    int at = (int) cuts.stream().filter(cut -> points[cut - 1] < median).count();
    int from = at == 0 ? 0 : cuts.get(at - 1);
    int to = cuts.get(at);
    return to - from == 1
        ? Optional.empty()
        : Optional.of(
            "do not report the median of %s or its bounds: the curve reaches one half somewhere in the merged interval from %s to %s. Fewer groups or a smaller analysis.least-cell keep more intervals"
                .formatted(
                    curve.group(),
                    from == 0 ? "0" : Word.of(points[from - 1]),
                    Word.of(points[to - 1])));
  }
}
