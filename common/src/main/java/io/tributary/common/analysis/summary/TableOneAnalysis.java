package io.tributary.common.analysis.summary;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.StateCodec;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.result.Findings;
import io.tributary.common.analysis.result.RowCounts;
import io.tributary.common.analysis.result.TableOne;
import io.tributary.common.analysis.result.TableOne.Part;
import io.tributary.common.analysis.result.TableOne.Quantile;
import io.tributary.common.analysis.result.TableOne.Summary;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Variable;
import io.tributary.common.model.Feature;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Table 1: round 1 describes all rows, round 2 each site, and every round goes on with the {@link
 * QuartileSearch}.
 */
public final class TableOneAnalysis implements Analysis<TableOneAnalysis.State> {
  /** Of a column or a level in JSON, beside its name. */
  private static final int COLUMN_BYTES = 700;

  private static final int LEVEL_BYTES = 40;

  /**
   * What is known so far.
   *
   * @param parts all rows, then each site
   * @param keys of each column's search; none of a category, or of too few values
   */
  public record State(List<Part> parts, List<List<Long>> keys) {}

  private final AnalysisRules rules;
  private final List<Variable> columns;
  private final int shownSites;
  private final int numbers;
  private final int partWords;
  private final int siteWords;

  /** Describes each site too, unless the job says otherwise or is masked. */
  public TableOneAnalysis(AnalysisPlan plan) {
    rules = plan.rules();
    columns = rules.columns();
    shownSites = Objects.requireNonNullElse(rules.bySite(), !plan.masked()) ? plan.sites() : 0;
    numbers = (int) columns.stream().filter(column -> column.values() == null).count();
    Checks.range("the number of values in analysis.columns", levels(), 0, Feature.MAX_VALUES);
    partWords = 1 + columns.stream().mapToInt(ColumnSums::words).sum();
    siteWords = partWords + columns.size() * ColumnSums.QUARTILE_WORDS;
  }

  private int levels() {
    return columns.stream().mapToInt(column -> column.levels().size()).sum();
  }

  @Override
  public int mostRounds() {
    return numbers > 0 ? QuartileSearch.ROUNDS : shownSites > 0 ? 2 : 1;
  }

  @Override
  public int mostWords() {
    return Math.max(words(1), words(2));
  }

  @Override
  public int words(int round) {
    return numbers * QuartileSearch.WORDS
        + (round == 1 ? partWords : round == 2 ? shownSites * siteWords : 0);
  }

  @Override
  public int mostStateBytes() {
    return (1 + shownSites)
        * (ConfigReader.toCanonicalJson(columns).length
            + (columns.size() + 1) * COLUMN_BYTES
            + levels() * LEVEL_BYTES);
  }

  @Override
  public StateCodec<State> codec() {
    return StateCodec.json(State.class);
  }

  @Override
  public List<Release> releases() {
    return List.of(
        new Release(
            "round 1", "rows, and the rows with a value in each column", 1L + columns.size()),
        new Release("round 1", "rows of each level, unless withheld", levels()),
        new Release(
            "round 1", "sum and sum of squares of each number, unless withheld", 2L * numbers),
        new Release(
            "round 1",
            "whether each number has more than three different values",
            rules.poolsCells() ? numbers : 0),
        new Release(
            "round 2",
            "the same under this site's name, and its quartiles",
            shownSites == 0 ? 0 : 1L + columns.size() + levels() + 5L * numbers),
        new Release(
            "each round",
            "rows up to the coordinator's thresholds, counted in blocks of "
                + ColumnSums.siteBound(rules),
            (long) numbers * QuartileSearch.WORDS));
  }

  @Override
  public State first() {
    return new State(
        List.of(),
        columns.stream()
            .map(
                column ->
                    Collections.nCopies(column.values() == null ? QuartileSearch.SEARCHES : 0, 0L))
            .toList());
  }

  @Override
  public Site<State> at(SiteRows rows) {
    List<ColumnSums> own =
        columns.stream().map(column -> new ColumnSums(rules, column, rows)).toList();
    return new Site<>() {
      @Override
      public List<Verdict> verdicts(int leastCell) {
        return List.of(
            Verdict.of(
                "the site has at least " + leastCell + " rows",
                rows.count() >= leastCell,
                "it has fewer"));
      }

      @Override
      public void answer(State state, int round, int place, SumWriter sums) {
        if (round == 1) {
          describe(sums);
        } else if (round == 2 && shownSites > 0) {
          sums.skip(place * siteWords);
          describe(sums);
          own.forEach(column -> column.writeQuartiles(sums));
          sums.skip((shownSites - 1 - place) * siteWords);
        }
        for (int c = 0; c < columns.size(); c++) {
          if (columns.get(c).values() == null && !state.keys().get(c).isEmpty()) {
            own.get(c).writeSearch(state.keys().get(c), round, sums);
          }
        }
      }

      private void describe(SumWriter sums) {
        sums.whole(rows.count());
        own.forEach(column -> column.write(sums));
      }
    };
  }

  @Override
  public Progress<State> next(State state, int round, List<String> sites, SumReader sums) {
    List<Part> parts = new ArrayList<>(state.parts());
    if (round == 1) {
      parts.add(part("all", sums));
    } else if (round == 2 && shownSites > 0) {
      sites.forEach(site -> parts.add(withOwnQuartiles(part(site, sums), sums)));
    }
    List<List<Long>> keys = new ArrayList<>(state.keys());
    for (int c = 0; c < keys.size(); c++) {
      if (!keys.get(c).isEmpty()) {
        long count = parts.get(0).columns().get(c).count();
        List<Long> narrowed = QuartileSearch.narrowed(keys.get(c), count, round, sums);
        keys.set(c, QuartileSearch.mayShow(count, rules.cellBound()) ? narrowed : List.of());
      }
    }
    return round == mostRounds()
        ? new Done<>(new State(parts, keys))
        : new Next<>(new State(parts, keys));
  }

  private Part part(String name, SumReader sums) {
    long rows = sums.whole();
    return new Part(
        name,
        rows,
        columns.stream().map(column -> ColumnSums.read(rules, column, rows, sums)).toList());
  }

  private Part withOwnQuartiles(Part site, SumReader sums) {
    return new Part(
        site.name(),
        site.rows(),
        site.columns().stream()
            .map(
                column ->
                    ColumnSums.with(
                        column,
                        rules.cellBound(),
                        exactly(sums.real()),
                        exactly(sums.real()),
                        exactly(sums.real())))
            .toList());
  }

  private static Quantile exactly(double value) {
    return new Quantile(value, value);
  }

  private Summary withPooledQuartiles(Summary column, List<Long> keys) {
    int block = ColumnSums.siteBound(rules);
    return keys.isEmpty()
        ? column
        : ColumnSums.with(
            column,
            rules.cellBound(),
            QuartileSearch.found(keys, 0, column.count(), block),
            QuartileSearch.found(keys, 1, column.count(), block),
            QuartileSearch.found(keys, 2, column.count(), block));
  }

  @Override
  public Findings findings(State state, List<String> sites) {
    Part all = state.parts().get(0);
    List<Part> each = state.parts().subList(1, state.parts().size());
    List<Summary> pooled =
        IntStream.range(0, columns.size())
            .mapToObj(c -> withPooledQuartiles(all.columns().get(c), state.keys().get(c)))
            .toList();
    Map<String, Long> missing = new LinkedHashMap<>();
    Map<String, Long> bySite = new LinkedHashMap<>();
    pooled.forEach(column -> missing.put(column.name(), column.missing()));
    each.forEach(site -> bySite.put(site.name(), site.rows()));
    List<String> warnings = new ArrayList<>();
    List<String> withheld =
        pooled.stream()
            .filter(
                column ->
                    column.levels().isEmpty()
                        ? column.count() > 0 && column.mean() == null
                        : column.levels().stream().anyMatch(level -> level.count() == null))
            .map(Summary::name)
            .toList();
    if (!withheld.isEmpty()) {
      warnings.add(
          "figures of %s are withheld, because they could tell of fewer than %s rows%s"
              .formatted(
                  String.join(", ", withheld),
                  rules.cellBound(),
                  rules.poolsCells()
                      ? ""
                      : " of a site; analysis.cells: pooled shows more totals"));
    }
    if (numbers > 0 && ColumnSums.siteBound(rules) > 1) {
      warnings.add(
          "sites count in blocks of "
              + rules.cellBound()
              + " rows, so a quartile of all rows may be known only as a range; analysis.cells: pooled makes it exact");
    }
    return new TableOne(
        new RowCounts(all.rows(), 0, missing, bySite),
        rules.cellBound(),
        new Part(all.name(), all.rows(), pooled),
        each,
        warnings);
  }
}
