package io.tributary.client.analysis;

import io.tributary.client.analysis.UsedRows.RowSet;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.tables.ColumnEntries;
import io.tributary.client.data.tables.Sketch;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableExamples;
import io.tributary.common.model.Feature;
import io.tributary.common.random.CounterRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/**
 * Sketches the cells behind a release as the site has written them, with one element for each
 * person. Neither the kind of job nor its names, units or knots change them.
 */
@NullMarked
final class TableSketches {
  /** Bounds a release's file. A person who comes or goes shows in nearly every column. */
  private static final int MAX_COLUMNS = 256;

  /** The same for classes and values, of which the label's come first. */
  private static final int MAX_VALUES = 1_024;

  private static final long MISSING = Long.MIN_VALUE;

  private final Table table;
  private final ColumnEntries entries;

  TableSketches(Table table) {
    this.table = table;
    this.entries = new ColumnEntries(table.source(), table.names());
  }

  /** Returns the sets of sums over all of these rows, in the columns that a job names so. */
  Map<String, RowSet> of(IntStream rows, List<String> names) {
    int[][] persons = byPerson(rows);
    Map<String, RowSet> sets = new TreeMap<>();
    for (int column : columns(names)) {
      sets.put(name(column), set(persons, keys(column)));
    }
    return sets;
  }

  /**
   * Returns a set for each class and value of some rows.
   *
   * @param features all that the job reads, the label first
   * @param valuesOf gives a category's value in each of the rows, by the category's place
   * @param minPersons of a value that has sums of its own
   */
  Map<String, RowSet> byValue(
      int[] rows, List<Feature> features, IntFunction<double[]> valuesOf, int minPersons) {
    long[] whole = new long[table.rows()];
    long ofColumns = 0;
    List<String> names = features.stream().map(Feature::name).toList();
    for (int column : columns(names)) {
      long[] keys = keys(column);
      Arrays.setAll(whole, row -> CounterRandom.deriveSeed(whole[row], keys[row]));
      ofColumns = CounterRandom.deriveSeed(ofColumns, CounterRandom.streamOf(name(column)));
    }
    String terms = "%s%08x/00000000".formatted(UsedRows.IN, (int) ofColumns);
    return byValue(rows, features, valuesOf, minPersons, whole, terms);
  }

  /** Tells the rows apart by their keys in {@code whole}, and ends each name with the terms. */
  private Map<String, RowSet> byValue(
      int[] rows,
      List<Feature> features,
      IntFunction<double[]> valuesOf,
      int minPersons,
      long[] whole,
      String terms) {
    Map<String, RowSet> sets = new TreeMap<>();
    for (int f = 0; f < features.size() && sets.size() < MAX_VALUES; f++) {
      if (!features.get(f).categorical()) {
        continue;
      }
      int column = column(features.get(f).name(), f == 0);
      long ofColumn = CounterRandom.deriveSeed(0, keys(column));
      double[] values = valuesOf.apply(f);
      Map<Double, IntStream.Builder> rowsOf = new HashMap<>();
      for (int i = 0; i < rows.length; i++) {
        rowsOf.computeIfAbsent(values[i], _ -> IntStream.builder()).add(rows[i]);
      }
      List<String> words = features.get(f).values();
      for (int value = 0; value < words.size() && sets.size() < MAX_VALUES; value++) {
        int[][] persons =
            byPerson(rowsOf.getOrDefault((double) value, IntStream.builder()).build());
        if (persons.length >= minPersons) {
          sets.put(
              "%s%s = %s%s"
                  .formatted(
                      UsedRows.WITH,
                      Words.nameKey(table.names().get(column)),
                      Words.valueKey(words.get(value)),
                      terms),
              set(persons, whole, ofColumn));
        }
      }
    }
    return sets;
  }

  /** Returns the sets of a model. */
  Map<String, RowSet> of(TableExamples examples, long seed, int minPersons) {
    int[][] usable = byPerson(IntStream.of(examples.reading().usable()));
    int[] features = columns(examples.config().features().stream().map(Feature::name).toList());
    int label = column(examples.config().label().name(), true);
    // Whole columns without a random part of the rows cannot be subtracted from an analysis's.
    String suffix = examples.heldOut().count() > 0 ? " as a feature" : "";
    Map<String, RowSet> sets = new TreeMap<>();
    long[] whole = keys(label);
    sets.put(name(label), set(usable, whole)); // labels are counted on both sides of the split
    for (int column : features) {
      long[] keys = keys(column);
      sets.put(name(column) + suffix, set(usable, keys));
      Arrays.setAll(whole, row -> CounterRandom.deriveSeed(whole[row], keys[row]));
    }
    // Many changed rows may be few training rows, if the split is drawn alike.
    long split = CounterRandom.deriveSeed(seed, CounterRandom.streamOf(sets.keySet().toString()));
    int[] training =
        IntStream.range(0, examples.training().count()).map(examples::trainingRow).toArray();
    sets.put(
        UsedRows.TRAINING + " (split %08x)".formatted((int) split),
        set(byPerson(IntStream.of(training)), whole));
    List<Feature> read = labelFirst(examples);
    int[] all = examples.reading().usable();
    sets.putAll(
        byValue(
            all,
            read,
            f -> examples.reading().column(all, Math.floorMod(f - 1, read.size())),
            minPersons));
    return sets;
  }

  /**
   * Returns the training rows of each class and value. Jobs on the same table are compared by them,
   * whatever their columns and seeds: another validation set moves only a few rows of a rare one.
   */
  Map<String, RowSet> trained(TableExamples examples) {
    long[] whole = IntStream.range(0, table.rows()).mapToLong(table::hashOfRow).toArray();
    int[] rows =
        IntStream.range(0, examples.training().count()).map(examples::trainingRow).toArray();
    List<Feature> read = labelFirst(examples);
    return byValue(
        rows,
        read,
        f -> examples.reading().column(rows, Math.floorMod(f - 1, read.size())),
        0,
        whole,
        " among the trained ones%s%x".formatted(UsedRows.IN, LongStream.of(whole).sum()));
  }

  private static List<Feature> labelFirst(TableExamples examples) {
    List<Feature> read = new ArrayList<>(examples.config().features());
    read.add(0, examples.config().label().column());
    return read;
  }

  /** A site may name its label's column apart from the others. */
  private int column(String name, boolean mayBeLabel) {
    int column = entries.indexOf(entries.of(name, mayBeLabel).name());
    return column >= 0 ? column : entries.indexOf(entries.of(name, !mayBeLabel).name());
  }

  private int[] columns(List<String> names) {
    return names.stream()
        .map(name -> column(name, false))
        .sorted(Comparator.comparing(table.names()::get))
        .limit(MAX_COLUMNS)
        .mapToInt(Integer::intValue)
        .toArray();
  }

  /** The rows that name nobody may all be of one person, so they count as one. */
  private int[][] byPerson(IntStream some) {
    int[] rows = some.toArray();
    long[] persons = IntStream.of(rows).mapToLong(table::person).sorted().distinct().toArray();
    int[] places =
        IntStream.of(rows).map(row -> Arrays.binarySearch(persons, table.person(row))).toArray();
    int[] sizes = new int[persons.length];
    IntStream.of(places).forEach(place -> sizes[place]++);
    int[][] groups = IntStream.of(sizes).mapToObj(int[]::new).toArray(int[][]::new);
    for (int i = 0; i < rows.length; i++) {
      groups[places[i]][--sizes[places[i]]] = rows[i];
    }
    return groups;
  }

  private String name(int column) {
    return UsedRows.CELLS + Words.nameKey(table.names().get(column));
  }

  private static RowSet set(int[][] persons, long[] keys) {
    return set(persons, keys, CounterRandom.deriveSeed(0, keys));
  }

  private static RowSet set(int[][] persons, long[] keys, long ofColumn) {
    LongStream.Builder places = LongStream.builder();
    LongStream.Builder values = LongStream.builder();
    for (int[] rows : persons) {
      long place = 0;
      long value = 0;
      boolean present = false;
      for (int row : rows) {
        if (keys[row] != MISSING) {
          present = true;
          place += CounterRandom.deriveSeed(0, row);
          value += CounterRandom.deriveSeed(0, keys[row]);
        }
      }
      if (present) {
        places.add(place);
        values.add(value);
      }
    }
    return new RowSet(ofColumn, Sketch.of(places.build()), Sketch.of(values.build()));
  }

  private long[] keys(int column) {
    IntFunction<String> texts = table.texts(column);
    Map<String, Long> words = new HashMap<>();
    table.columns().get(column).missingValues().forEach(word -> words.put(word, MISSING));
    long[] keys = new long[table.rows()];
    for (int row = 0; row < keys.length; row++) {
      float number = table.number(row, column);
      keys[row] =
          Float.isNaN(number)
              ? words.computeIfAbsent(
                  texts.apply(row),
                  word ->
                      Words.isMissing(word)
                          ? MISSING
                          : CounterRandom.streamOf(Words.valueKey(word)))
              : Float.floatToIntBits(number + 0f);
    }
    return keys;
  }
}
