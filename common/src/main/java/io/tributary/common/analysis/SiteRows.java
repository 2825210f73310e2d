package io.tributary.common.analysis;

import io.tributary.common.model.AnalysisRules;
import io.tributary.common.random.CounterRandom;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A site's rows, by column: numbers in the job's units, a category's place among its levels, NaN
 * for a missing value.
 */
public final class SiteRows {
  /** The patient of every row in a table that does not tell its persons apart. */
  public static final long NO_ID = 0;

  private final List<String> names;
  private final List<double[]> columns;
  private final long[] patients; // empty unless they decide the validation set

  /** Takes one array for each of the rules' column names. */
  public SiteRows(AnalysisRules rules, List<double[]> columns) {
    this(rules.columnNames(), columns, new long[0]);
  }

  private SiteRows(List<String> names, List<double[]> columns, long[] patients) {
    this.names = names;
    this.columns = columns;
    this.patients = patients;
  }

  /** Returns the rows with a number for each that the rows of one person share. */
  public SiteRows ofPatients(long[] byRow) {
    return new SiteRows(names, columns, byRow);
  }

  /** Returns those numbers, or none; never to be changed. */
  public long[] patients() {
    return patients;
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
    return completeIn(names);
  }

  /** The rows that have a value in each of these columns. */
  public SiteRows completeIn(List<String> required) {
    BitSet complete = withValuesIn(required);
    return complete.cardinality() == count() ? this : select(complete.stream().toArray());
  }

  /** The indices of those rows. */
  public BitSet withValuesIn(List<String> required) {
    BitSet complete = new BitSet();
    complete.set(0, count());
    for (String name : required) {
      double[] column = column(name);
      for (int row = 0; row < column.length; row++) {
        if (Double.isNaN(column[row])) {
          complete.clear(row);
        }
      }
    }
    return complete;
  }

  /** The columns in which an analysis needs a value to use a row. */
  public static List<String> required(AnalysisRules rules) {
    return switch (rules.method()) {
      case TABLE_ONE ->
          Stream.concat(
                  Stream.ofNullable(rules.group()).map(AnalysisRules.Variable::name),
                  Stream.ofNullable(rules.complete()).flatMap(List::stream))
              .toList();
      case TREES -> List.of(rules.outcome().name());
      case LINEAR, LOGISTIC, POISSON, COX, KAPLAN_MEIER -> rules.columnNames();
    };
  }

  /** The rows that have one level of a category. */
  public SiteRows withLevel(AnalysisRules.Variable category, int level) {
    double[] levels = column(category.name());
    return select(IntStream.range(0, count()).filter(row -> levels[row] == level).toArray());
  }

  /** Some rows, in this order. */
  public SiteRows select(int[] rows) {
    return new SiteRows(
        names,
        columns.stream()
            .map(column -> IntStream.of(rows).mapToDouble(row -> column[row]).toArray())
            .toList(),
        IntStream.of(rows)
            .filter(row -> row < patients.length)
            .mapToLong(row -> patients[row])
            .toArray());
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
