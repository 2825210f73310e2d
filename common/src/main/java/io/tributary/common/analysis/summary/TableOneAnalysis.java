package io.tributary.common.analysis.summary;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.Frequencies;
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
import io.tributary.common.config.Kinds;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Variable;
import io.tributary.common.model.Feature;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Table 1: round 1 describes all rows and each group, round 2 each site, and every round goes on
 * with the {@link QuartileSearch}.
 */
public final class TableOneAnalysis implements Analysis<TableOneAnalysis.State> {
  /** Of a column or a level in JSON, beside its name. */
  private static final int COLUMN_BYTES = 700;

  private static final int LEVEL_BYTES = 40;
  private static final int MAX_GROUPS = 20;

  /**
   * What is known so far.
   *
   * @param parts all rows, then each group, then each site
   * @param keys of each column's search, for all rows and then for each group; none of a category,
   *     or of too few values
   * @param rows null unless the job leaves out rows with missing values
   */
  public record State(
      List<Part> parts,
      List<List<Long>> keys,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable RowCounts rows) {}

  private final AnalysisPlan plan;
  private final AnalysisRules rules;
  private final List<String> pooledParts; // all rows, then each group
  private final int rowCountWords;
  private final List<Variable> columns;
  private final int shownSites;
  private final int numbers;
  private final int partWords;
  private final int siteWords;

  /** Describes each site too, unless the job says otherwise, is masked or has groups. */
  public TableOneAnalysis(AnalysisPlan plan) {
    this.plan = plan;
    rules = plan.rules();
    List<String> groups = rules.group() == null ? List.of() : rules.group().levels();
    Checks.range("the number of analysis.group.values", groups.size(), 0, MAX_GROUPS);
    pooledParts = Stream.concat(Stream.of("all"), groups.stream()).toList();
    rowCountWords = SiteRows.required(rules).isEmpty() ? 0 : 2 + rules.columnNames().size();
    columns = rules.columns();
    shownSites =
        Objects.requireNonNullElse(rules.bySite(), !plan.masked() && groups.isEmpty())
            ? plan.sites()
            : 0;
    numbers = (int) columns.stream().filter(column -> column.values() == null).count();
    Checks.range("the number of values in analysis.columns", levels(), 0, Feature.MAX_VALUES);
    partWords = 1 + columns.stream().mapToInt(column -> ColumnSums.words(plan, column)).sum();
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
    return pooledParts.size() * numbers * QuartileSearch.WORDS
        + (round == 1
            ? rowCountWords + pooledParts.size() * partWords
            : round == 2 ? shownSites * siteWords : 0);
  }

  @Override
  public int mostStateBytes() {
    return (rowCountWords + pooledParts.size() - 1) * RowCounts.ENTRY_BYTES
        + (pooledParts.size() + shownSites)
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
    long parts = pooledParts.size();
    String byGroup = parts > 1 ? ", in all and by group" : "";
    boolean sketches = ColumnSums.poolsFrequencies(plan);
    return List.of(
        Kinds.with(Release.ofRowCounts(rules), "numbers", (long) rowCountWords),
        new Release(
            "round 1",
            "rows, and the rows with a value in each column" + byGroup,
            parts * (1 + columns.size())),
        new Release(
            "round 1", "rows of each level" + byGroup + ", unless withheld", parts * levels()),
        new Release(
            "round 1",
            "sum and sum of squares of each number" + byGroup + ", unless withheld",
            parts * 2 * numbers),
        new Release(
            "round 1",
            sketches
                ? "a hashed histogram of each number" + byGroup
                : "whether each number has more than three different values",
            rules.poolsCells() ? parts * numbers * (sketches ? Frequencies.WORDS : 1) : 0),
        new Release(
            "round 2",
            "the same under this site's name, and its quartiles",
            shownSites == 0 ? 0 : 1L + columns.size() + levels() + 5L * numbers),
        new Release(
            "each round",
            "rows up to the coordinator's thresholds, counted in blocks of "
                + ColumnSums.siteBound(rules),
            parts * numbers * QuartileSearch.WORDS));
  }

  @Override
  public State first() {
    return new State(
        List.of(),
        pooledParts.stream()
            .flatMap(any -> columns.stream())
            .map(column ->
                Collections.nCopies(column.values() == null ? QuartileSearch.SEARCHES : 0, 0L))
            .toList(),
        null);
  }

  @Override
  public Site<State> at(SiteRows all) {
    SiteRows rows = all.completeIn(SiteRows.required(rules));
    List<SiteRows> parts =
        IntStream.range(0, pooledParts.size())
            .mapToObj(part -> part == 0 ? rows : rows.withLevel(rules.group(), part - 1))
            .toList();
    long[] sizes = parts.stream().mapToLong(SiteRows::count).toArray();
    List<ColumnSums> own =
        columns.stream().map(column -> new ColumnSums(plan, column, parts)).toList();
    return new Site<>() {
      @Override
      public List<Verdict> verdicts(int leastCell) {
        return leastCell == 1
            ? List.of()
            : List.of(
                rowCountWords == 0
                    ? Verdict.of(
                        "the site has at least " + leastCell + " rows",
                        rows.count() >= leastCell,
                        "it has fewer")
                    : Verdict.ofGroups(pooledParts, sizes, leastCell));
      }

      @Override
      public boolean withholds() {
        return own.stream().anyMatch(ColumnSums::withholds);
      }

      @Override
      public void answer(State state, int round, int place, SumWriter sums) {
        if (round == 1) {
          if (rowCountWords > 0) {
            all.writeCounts(rows.count(), sums);
          }
          describe(parts.size(), sums);
        } else if (round == 2 && shownSites > 0) {
          sums.skip(place * siteWords);
          describe(1, sums);
          own.forEach(column -> column.writeQuartiles(sums));
          sums.skip((shownSites - 1 - place) * siteWords);
        }
        for (int i = 0; i < parts.size() * columns.size(); i++) {
          int c = i % columns.size();
          if (columns.get(c).values() == null && !state.keys().get(i).isEmpty()) {
            own.get(c).writeSearch(i / columns.size(), state.keys().get(i), round, sums);
          }
        }
      }

      private void describe(int count, SumWriter sums) {
        sums.wholes(Arrays.copyOf(sizes, count));
        own.forEach(column -> column.write(count, sums));
      }
    };
  }

  @Override
  public Progress<State> next(State state, int round, List<String> sites, SumReader sums) {
    List<Part> parts = new ArrayList<>(state.parts());
    RowCounts rows = round == 1 && rowCountWords > 0 ? sums.rowCounts(rules) : state.rows();
    if (round == 1) {
      parts.addAll(parts(pooledParts, sums));
      Optional<String> obstacle =
          Verdict.pooledFailure(
              List.of(
                  Verdict.ofGroups(
                      pooledParts,
                      parts.stream().mapToLong(Part::rows).toArray(),
                      rules.cellBound())));
      if (obstacle.isPresent() && !plan.hasFirstFormat()) {
        return new Failed<>(obstacle.get());
      }
    } else if (round == 2 && shownSites > 0) {
      sites.forEach(site -> parts.add(withOwnQuartiles(parts(List.of(site), sums).get(0), sums)));
    }
    List<List<Long>> keys = new ArrayList<>(state.keys());
    for (int i = 0; i < keys.size(); i++) {
      if (!keys.get(i).isEmpty()) {
        long count = parts.get(i / columns.size()).columns().get(i % columns.size()).count();
        List<Long> narrowed = QuartileSearch.narrowed(keys.get(i), count, round, sums);
        keys.set(i, QuartileSearch.mayShow(count, rules.cellBound()) ? narrowed : List.of());
      }
    }
    State next = new State(parts, keys, rows);
    return round == mostRounds() ? new Done<>(next) : new Next<>(next);
  }

  private List<Part> parts(List<String> names, SumReader sums) {
    long[] rows = sums.wholes(names.size());
    List<List<Summary>> byColumn =
        columns.stream().map(column -> ColumnSums.read(plan, column, rows, sums)).toList();
    return IntStream.range(0, rows.length)
        .mapToObj(part ->
            new Part(
                names.get(part),
                rows[part],
                byColumn.stream().map(column -> column.get(part)).toList()))
        .toList();
  }

  private Part withOwnQuartiles(Part site, SumReader sums) {
    return new Part(
        site.name(),
        site.rows(),
        site.columns().stream()
            .map(column ->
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

  private Part withPooledQuartiles(State state, int part) {
    Part found = state.parts().get(part);
    return new Part(
        found.name(),
        found.rows(),
        IntStream.range(0, columns.size())
            .mapToObj(c ->
                withPooledQuartiles(
                    found.columns().get(c), state.keys().get(part * columns.size() + c)))
            .toList());
  }

  @Override
  public Findings findings(State state, List<String> sites) {
    List<Part> pooled =
        IntStream.range(0, pooledParts.size())
            .mapToObj(part -> withPooledQuartiles(state, part))
            .toList();
    Part all = pooled.get(0);
    List<Part> groups = pooled.subList(1, pooled.size());
    List<Part> each = state.parts().subList(pooled.size(), state.parts().size());
    Map<String, Long> missing = new LinkedHashMap<>();
    Map<String, Long> bySite = new LinkedHashMap<>();
    all.columns().forEach(column -> missing.put(column.name(), column.missing()));
    each.forEach(site -> bySite.put(site.name(), site.rows()));
    RowCounts rows =
        Objects.requireNonNullElse(state.rows(), new RowCounts(all.rows(), 0, missing, Map.of()));
    return new TableOne(
        Kinds.with(rows, "used-by-site", bySite),
        rules.cellBound(),
        all,
        each,
        groups,
        StandardisedDifference.byColumn(groups),
        warnings(rows, pooled));
  }

  private String remedy() {
    return plan.sites() > 2
        ? "analysis.cells: pooled"
        : "with a third site, analysis.cells: pooled";
  }

  private List<String> warnings(RowCounts rows, List<Part> pooled) {
    Map<String, Long> required = new LinkedHashMap<>(rows.missing());
    required.keySet().retainAll(SiteRows.required(rules));
    List<String> warnings =
        new ArrayList<>(Kinds.with(rows, "missing", required).warning().stream().toList());
    pooled.stream()
        .skip(1)
        .filter(group -> group.rows() == 0)
        .forEach(group -> warnings.add("the group " + group.name() + " occurs at no site"));
    List<String> withheld =
        pooled.stream()
            .flatMap(part -> part.columns().stream())
            .filter(Summary::withholds)
            .map(Summary::name)
            .distinct()
            .toList();
    if (!withheld.isEmpty()) {
      warnings.add(
          "figures of %s are withheld, because they could tell of fewer than %s rows%s"
              .formatted(
                  String.join(", ", withheld),
                  rules.cellBound(),
                  rules.poolsCells() ? "" : " of a site; " + remedy() + " shows more totals"));
    }
    if (numbers > 0 && ColumnSums.siteBound(rules) > 1) {
      warnings.add(
          "sites count in blocks of "
              + rules.cellBound()
              + " rows, so a quartile of all rows may be known only as a range, or not at all; "
              + remedy()
              + " makes it exact");
    }
    return warnings;
  }
}
