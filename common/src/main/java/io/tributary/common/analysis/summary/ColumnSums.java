package io.tributary.common.analysis.summary;

import io.tributary.common.analysis.Moments;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.SmallCells;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.result.TableOne.Level;
import io.tributary.common.analysis.result.TableOne.Quantile;
import io.tributary.common.analysis.result.TableOne.Summary;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Variable;
import java.util.BitSet;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * One column of Table 1 at a site, as words. Each figure has a flag that it is withheld, and a
 * total with such a part is withheld too.
 */
final class ColumnSums {
  /** Of a site's own quartiles. */
  static final int QUARTILE_WORDS = 3 * SumWriter.REAL_WORDS;

  private final long[] levels;
  private final double[] sorted;
  private final int least;
  private final boolean withheld;
  private final boolean varied;

  ColumnSums(AnalysisRules rules, Variable column, SiteRows rows) {
    least = siteBound(rules);
    sorted =
        DoubleStream.of(rows.column(column.name()))
            .filter(value -> !Double.isNaN(value))
            .sorted()
            .toArray();
    levels = column.values() == null ? new long[0] : rows.levelCounts(column);
    withheld = SmallCells.tellOfFew(sorted, SmallCells.SOLVABLE, least);
    varied =
        rules.poolsCells()
            && DoubleStream.of(sorted).distinct().skip(SmallCells.SOLVABLE).findAny().isPresent();
  }

  static int siteBound(AnalysisRules rules) {
    return rules.poolsCells() ? 1 : rules.cellBound();
  }

  static int words(Variable column) {
    return 1 + (column.values() == null ? 2 + Moments.WORDS : 2 * column.values().size());
  }

  void write(SumWriter sums) {
    sums.whole(sorted.length);
    if (levels.length == 0) {
      sums.flag(withheld);
      sums.flag(varied);
      Moments.write(withheld ? new double[0] : sorted, sums);
    } else {
      BitSet hidden = hidden(levels, least);
      IntStream.range(0, levels.length).forEach(i -> sums.flag(hidden.get(i)));
      IntStream.range(0, levels.length).forEach(i -> sums.whole(hidden.get(i) ? 0 : levels[i]));
    }
  }

  /** Of very few values the zeros are withheld too: they would tell which level the few have. */
  private static BitSet hidden(long[] counts, int least) {
    return SmallCells.withheld(
        counts, least, Verdict.isSmall(LongStream.of(counts).sum(), least) ? 0 : counts.length);
  }

  void writeQuartiles(SumWriter sums) {
    for (int q = 0; q < 3; q++) {
      sums.real(
          levels.length == 0 && QuartileSearch.mayShow(sorted.length, least)
              ? QuartileSearch.of(sorted, q)
              : 0);
    }
  }

  void writeSearch(List<Long> keys, int round, SumWriter sums) {
    QuartileSearch.write(sorted, least, keys, round, sums);
  }

  /** The column of one site or of all, without quartiles. */
  static Summary read(AnalysisRules rules, Variable column, long rows, SumReader sums) {
    int least = rules.poolsCells() ? rules.cellBound() : 1;
    long count = sums.whole();
    if (column.values() == null) {
      long withholding = sums.whole();
      long varying = sums.whole();
      Moments moments = Moments.read(count, sums);
      boolean shown = withholding == 0 && count >= least && (least == 1 || varying > 0);
      return new Summary(
          column.name(),
          count,
          rows - count,
          shown ? moments.mean() : null,
          shown && count > 1 ? moments.deviation() : null,
          null,
          null,
          null,
          List.of());
    }
    List<String> names = column.levels();
    long[] withholding = sums.wholes(names.size());
    long[] counts = sums.wholes(names.size());
    BitSet hidden = hidden(counts, least);
    return new Summary(
        column.name(),
        count,
        rows - count,
        null,
        null,
        null,
        null,
        null,
        IntStream.range(0, counts.length)
            .mapToObj(
                i ->
                    new Level(names.get(i), withholding[i] > 0 || hidden.get(i) ? null : counts[i]))
            .toList());
  }

  /** The same with quartiles, where they may be shown. */
  static Summary with(
      Summary of,
      int least,
      @Nullable Quantile lower,
      @Nullable Quantile median,
      @Nullable Quantile upper) {
    return of.levels().isEmpty() && QuartileSearch.mayShow(of.count(), least)
        ? new Summary(
            of.name(),
            of.count(),
            of.missing(),
            of.mean(),
            of.standardDeviation(),
            lower,
            median,
            upper,
            List.of())
        : of;
  }
}
