package io.tributary.client.internal.analysis;

import io.tributary.client.data.Table;
import io.tributary.client.data.TableExamples;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.internal.tables.ColumnEntries;
import io.tributary.client.data.internal.tables.Sketch;
import io.tributary.client.internal.analysis.UsedRows.RowSet;
import io.tributary.common.model.Feature;
import io.tributary.common.random.CounterRandom;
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

  /** Returns the sets of a solved model. */
  Map<String, RowSet> of(TableExamples examples, long seed) {
    int[][] usable = byPerson(IntStream.of(examples.reading().usable()));
    int[] features = columns(examples.config().features().stream().map(Feature::name).toList());
    int label = entries.indexOf(entries.of(examples.config().label().name(), true).name());
    // Sums without a random part of the rows cannot be subtracted from those of an analysis.
    String suffix = examples.heldOut().count() > 0 ? " as a feature" : "";
    Map<String, RowSet> sets = new TreeMap<>();
    long[] whole = keys(label);
    sets.put(name(label), set(usable, whole)); // labels are counted on both sides of the split
    for (int column : features) {
      long[] keys = keys(column);
      sets.put(name(column) + suffix, set(usable, keys));
      Arrays.setAll(whole, row -> CounterRandom.deriveSeed(whole[row], keys[row]));
    }
    // Many changed rows may be few training rows. Another seed or column gives an unrelated split.
    long split = CounterRandom.deriveSeed(seed, CounterRandom.streamOf(sets.keySet().toString()));
    sets.put(
        "training rows (split %08x)".formatted((int) split),
        set(
            byPerson(IntStream.range(0, examples.training().count()).map(examples::trainingRow)),
            whole));
    return sets;
  }

  private int[] columns(List<String> names) {
    return names.stream()
        .map(name -> entries.indexOf(entries.of(name, false).name()))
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
    return new RowSet(
        CounterRandom.deriveSeed(0, keys), Sketch.of(places.build()), Sketch.of(values.build()));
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
