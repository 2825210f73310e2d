package io.tributary.common.analysis;

import io.tributary.common.model.AnalysisRules;
import io.tributary.common.random.CounterRandom;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * A site's rows, by column: numbers in the job's units, a category's place among its levels, NaN
 * for a missing value.
 */
public final class SiteRows {
  private final List<String> names;
  private final List<double[]> columns;

  /** Takes one array for each of the rules' variables. */
  public SiteRows(AnalysisRules rules, List<double[]> columns) {
    this(rules.variables().stream().map(AnalysisRules.Variable::name).toList(), columns);
  }

  private SiteRows(List<String> names, List<double[]> columns) {
    this.names = names;
    this.columns = columns;
  }

  /** The number of rows. */
  public int count() {
    return columns.get(0).length;
  }

  /** A column by the job's name; never to be changed. */
  public double[] column(String name) {
    return columns.get(names.indexOf(name));
  }

  /** How often each level of a category occurs. */
  public long[] levelCounts(AnalysisRules.Variable category) {
    long[] counts = new long[category.levels().size()];
    for (double level : column(category.name())) {
      if (!Double.isNaN(level)) {
        counts[(int) level]++;
      }
    }
    return counts;
  }

  /** The rows without any missing value. */
  public SiteRows completeCases() {
    BitSet complete = new BitSet();
    complete.set(0, count());
    for (double[] column : columns) {
      for (int row = 0; row < column.length; row++) {
        if (Double.isNaN(column[row])) {
          complete.clear(row);
        }
      }
    }
    return complete.cardinality() == count() ? this : select(complete.stream().toArray());
  }

  /** Some rows, in this order. */
  public SiteRows select(int[] rows) {
    return new SiteRows(
        names,
        columns.stream()
            .map(column -> IntStream.of(rows).mapToDouble(row -> column[row]).toArray())
            .toList());
  }

  /** Writes what {@link SumReader#rowCounts} reads: two words, and one for each column. */
  public void writeCounts(int used, SumWriter sums) {
    sums.whole(used);
    sums.whole((long) count() - used);
    for (double[] column : columns) {
      int missing = 0;
      for (double value : column) {
        missing += Double.isNaN(value) ? 1 : 0;
      }
      sums.whole(missing);
    }
  }

  /**
   * Changes with any value, but not with the order of rows or columns. It notices accidents, and
   * never leaves the site.
   */
  public long fingerprint() {
    long[] hashes = new long[count()];
    for (String name : new TreeSet<>(names)) {
      double[] column = column(name);
      Arrays.setAll(
          hashes,
          row -> CounterRandom.deriveSeed(hashes[row], Double.doubleToLongBits(column[row])));
    }
    return LongStream.of(hashes).sum();
  }
}
