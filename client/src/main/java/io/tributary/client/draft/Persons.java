package io.tributary.client.draft;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.tables.Table;
import io.tributary.common.random.CounterRandom;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Maps rows to persons, so that a draft can leave out what only a few persons have. */
@NullMarked
final class Persons {
  /** So many persons must share what a draft says. */
  static final int MIN_SHARING = 10;

  /** A table of under 100 rows asks for a tenth of them, but for no fewer than this. */
  private static final int MIN_IN_SMALL_TABLE = 5;

  private final int[] ofRows; // numbered from 0
  private final int count;
  private final int statedColumn; // negative for none

  /** Goes by the stated column, else by one that seems to name persons, and else by rows. */
  Persons(Table table, @Nullable String stated) {
    statedColumn = stated == null ? -1 : Vocabulary.ofNames(table.names()).indexOf(stated);
    ofRows =
        statedColumn >= 0
            ? read(table, statedColumn)
            : numbered(IntStream.range(0, table.rows()).mapToLong(table::patient));
    count = count(ofRows);
  }

  /** Takes a number for each row, which the rows of one person share. */
  Persons(LongStream persons) {
    statedColumn = -1;
    ofRows = numbered(persons);
    count = count(ofRows);
  }

  private static int[] numbered(LongStream persons) {
    Map<Long, Integer> numbers = new HashMap<>();
    return persons.mapToInt(id -> numbers.computeIfAbsent(id, any -> numbers.size())).toArray();
  }

  /** Whether a person has more than one row by an id. A name may also be that of a thing. */
  boolean repeatIn(Table table) {
    return count < ofRows.length && (statedColumn >= 0 || RepeatedIds.in(table, null).isPresent());
  }

  private static int count(int[] ids) {
    return IntStream.of(ids).max().orElse(0) + 1;
  }

  /** Reads the files again, because a table keeps only the first ids. */
  private static int[] read(Table table, int column) {
    Map<Object, Integer> numbers = new HashMap<>();
    IntStream.Builder ids = IntStream.builder();
    Rows.ofTable(
        table.source(),
        DataLimits.standard(),
        names ->
            (file, line, cells) -> {
              String id = Words.tidy(cells[column]).replace(" ", "");
              Object key =
                  Words.isMissing(id) ? new Object() : CounterRandom.streamOf(Words.valueKey(id));
              ids.add(numbers.computeIfAbsent(key, any -> numbers.size()));
            });
    return Arrays.copyOf(ids.build().toArray(), table.rows());
  }

  boolean areStatedIn(int column) {
    return column == statedColumn;
  }

  int count() {
    return count;
  }

  /** How many persons are more than a few in this table. */
  int min() {
    int bySize = Math.max(MIN_IN_SMALL_TABLE, Math.min(MIN_SHARING, ofRows.length / 10));
    return Math.min(bySize, (count + 1) / 2);
  }

  boolean areMany(IntPredicate rows) {
    return IntStream.range(0, ofRows.length)
            .filter(rows)
            .map(row -> ofRows[row])
            .distinct()
            .limit(min())
            .count()
        == min();
  }

  /** Returns those of the values that only a few persons have in these cells. */
  List<String> rare(List<String> values, IntFunction<String> cells) {
    Vocabulary known = Vocabulary.ofValues(values);
    Map<String, Integer> places = new HashMap<>();
    Map<Integer, Set<Integer>> holders = new HashMap<>();
    for (int row = 0; row < ofRows.length; row++) {
      Set<Integer> own =
          holders.computeIfAbsent(
              places.computeIfAbsent(cells.apply(row), known::indexOf), any -> new HashSet<>());
      if (own.size() < min()) {
        own.add(ofRows[row]);
      }
    }
    return IntStream.range(0, values.size())
        .filter(at -> holders.getOrDefault(at, Set.of()).size() < min())
        .mapToObj(values::get)
        .toList();
  }

  /**
   * Returns the smallest number of each person who has one, ascending. A row without one is NaN.
   */
  double[] smallest(double[] byRow) {
    double[] own = new double[count];
    Arrays.fill(own, Double.POSITIVE_INFINITY);
    for (int row = 0; row < byRow.length; row++) {
      if (byRow[row] < own[ofRows[row]]) {
        own[ofRows[row]] = byRow[row];
      }
    }
    return DoubleStream.of(own).filter(Double::isFinite).sorted().toArray();
  }
}
