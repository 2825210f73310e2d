package io.tributary.common.analysis.summary;

import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.Frequencies;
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
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One column of Table 1 at a site, as words. Each figure has a flag that it is withheld, and a
 * total with such a part is withheld too. The parts of a column are all its rows, and then each
 * group.
 */
final class ColumnSums {
  /** Of a site's own quartiles. */
  static final int QUARTILE_WORDS = 3 * SumWriter.REAL_WORDS;

  private final AnalysisPlan plan;
  private final boolean number;
  private final int least;
  private final List<double[]> sorted;
  private final List<long[]> levels;
  private final List<Boolean> unsafe;

  ColumnSums(AnalysisPlan plan, Variable column, List<SiteRows> parts) {
    this.plan = plan;
    number = column.values() == null;
    least = siteBound(plan.rules());
    sorted =
        parts.stream()
            .map(rows ->
                DoubleStream.of(rows.column(column.name()))
                    .filter(value -> !Double.isNaN(value))
                    .sorted()
                    .toArray())
            .toList();
    levels = parts.stream().map(rows -> number ? new long[0] : rows.levelCounts(column)).toList();
    unsafe =
        sorted.stream()
            .map(values -> number && SmallCells.tellOfFew(values, SmallCells.SOLVABLE, least))
            .toList();
  }

  static int siteBound(AnalysisRules rules) {
    return rules.poolsCells() ? 1 : rules.cellBound();
  }

  /** Format 1 tells only whether some site has many different values. */
  static boolean poolsFrequencies(AnalysisPlan plan) {
    return plan.rules().poolsCells() && !plan.hasFirstFormat();
  }

  /** The words of one part. */
  static int words(AnalysisPlan plan, Variable column) {
    return column.values() == null
        ? 2 + (poolsFrequencies(plan) ? Frequencies.WORDS : 1) + Moments.WORDS
        : 1 + 2 * column.values().size();
  }

  boolean withholds() {
    return unsafe.contains(true)
        || Suppression.levels(levels, least).stream().anyMatch(hidden -> !hidden.isEmpty());
  }

  /** Writes the first so many parts. */
  void write(int parts, SumWriter sums) {
    List<BitSet> hidden = Suppression.levels(levels, least);
    for (int part = 0; part < parts; part++) {
      sums.whole(sorted.get(part).length);
      if (number) {
        writeNumber(sorted.get(part), Suppression.mean(unsafe, part), sums);
      } else {
        writeLevels(levels.get(part), hidden.get(part), sums);
      }
    }
  }

  private void writeNumber(double[] values, boolean withheld, SumWriter sums) {
    sums.flag(withheld);
    if (poolsFrequencies(plan)) {
      Frequencies.write(Frequencies.keys(values), sums);
    } else {
      sums.flag(
          plan.rules().poolsCells()
              && DoubleStream.of(values)
                  .distinct()
                  .skip(SmallCells.SOLVABLE)
                  .findAny()
                  .isPresent());
    }
    Moments.write(withheld ? new double[0] : values, sums);
  }

  private static void writeLevels(long[] counts, BitSet hidden, SumWriter sums) {
    IntStream.range(0, counts.length).forEach(i -> sums.flag(hidden.get(i)));
    IntStream.range(0, counts.length).forEach(i -> sums.whole(hidden.get(i) ? 0 : counts[i]));
  }

  void writeQuartiles(SumWriter sums) {
    double[] all = sorted.get(0);
    for (int q = 0; q < 3; q++) {
      sums.real(
          number && QuartileSearch.mayShow(all.length, least) ? QuartileSearch.of(all, q) : 0);
    }
  }

  void writeSearch(int part, List<Long> keys, int round, SumWriter sums) {
    QuartileSearch.write(sorted.get(part), least, keys, round, sums);
  }

  /** Reads the parts of a column, which have so many rows, without quartiles. */
  static List<Summary> read(AnalysisPlan plan, Variable column, long[] rows, SumReader sums) {
    int least = plan.rules().poolsCells() ? plan.rules().cellBound() : 1;
    return column.values() == null
        ? readNumbers(plan, column, rows, least, sums)
        : readLevels(column, rows, least, sums);
  }

  private static List<Summary> readNumbers(
      AnalysisPlan plan, Variable column, long[] rows, int least, SumReader sums) {
    long[] counts = new long[rows.length];
    List<Boolean> unsafe = new ArrayList<>();
    List<Moments> moments = new ArrayList<>();
    for (int part = 0; part < rows.length; part++) {
      counts[part] = sums.whole();
      boolean withheldAtSite = sums.whole() > 0;
      boolean rare =
          poolsFrequencies(plan)
              ? tellOfFew(Frequencies.read(sums), least)
              : sums.whole() == 0 && least > 1;
      unsafe.add(withheldAtSite || rare || Verdict.isSmall(counts[part], least));
      moments.add(Moments.read(counts[part], sums));
    }
    List<Summary> parts = new ArrayList<>();
    for (int part = 0; part < rows.length; part++) {
      long count = counts[part];
      boolean shown = count > 0 && !Suppression.mean(unsafe, part);
      parts.add(
          new Summary(
              column.name(),
              count,
              rows[part] - count,
              shown ? moments.get(part).mean() : null,
              shown && count > 1 ? moments.get(part).deviation() : null,
              null,
              null,
              null,
              List.of()));
    }
    return parts;
  }

  private static boolean tellOfFew(Frequencies pooled, int least) {
    return Verdict.isSmall(pooled.rows() - pooled.max(), least)
        || pooled.hasRareValueAmong(SmallCells.SOLVABLE, least);
  }

  private static List<Summary> readLevels(Variable column, long[] rows, int least, SumReader sums) {
    List<String> names = column.levels();
    long[] totals = new long[rows.length];
    List<long[]> withholding = new ArrayList<>();
    List<long[]> counts = new ArrayList<>();
    for (int part = 0; part < rows.length; part++) {
      totals[part] = sums.whole();
      withholding.add(sums.wholes(names.size()));
      counts.add(sums.wholes(names.size()));
    }
    List<BitSet> hidden = Suppression.levels(counts, least);
    List<Summary> parts = new ArrayList<>();
    for (int part = 0; part < rows.length; part++) {
      List<Level> levels = new ArrayList<>();
      for (int i = 0; i < names.size(); i++) {
        boolean withheld = withholding.get(part)[i] > 0 || hidden.get(part).get(i);
        levels.add(new Level(names.get(i), withheld ? null : counts.get(part)[i]));
      }
      parts.add(
          new Summary(
              column.name(),
              totals[part],
              rows[part] - totals[part],
              null,
              null,
              null,
              null,
              null,
              levels));
    }
    return parts;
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
