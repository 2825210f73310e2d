package io.tributary.client.scoring;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.images.ImageListing;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.texts.SiteColumn;
import io.tributary.common.usage.Require;
import io.tributary.training.scoring.ScoredExample;
import io.tributary.training.scoring.ScoredRecords;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Which subgroup each record of a test set is in.
 *
 * @param values of each record: its one value in the column, or one for each of its examples
 */
public record Subgroups(String column, List<List<String>> values) {
  private static final int MAX_SUBGROUPS = 100;
  private static final String EMPTY = "(empty)";

  /** Refuses a column that makes no subgroups. */
  public Subgroups {
    long count = values.stream().flatMap(List::stream).map(Words::valueKey).distinct().count();
    Require.that(count <= MAX_SUBGROUPS, tooMany(column));
    Require.that(
        !values.stream().flatMap(List::stream).allMatch(String::isBlank),
        "no record has a value in %s, which %s names: name another column"
            .formatted(column, SiteColumn.SUBGROUPS));
  }

  private static String tooMany(String column) {
    return "%s %s has more than %d values, or very long ones: name a column of categories, such as bands of age"
        .formatted(SiteColumn.SUBGROUPS, column, MAX_SUBGROUPS);
  }

  /** Groups records by a column. Each record lists the indices of its rows, texts or images. */
  public static Subgroups of(String column, List<int[]> records, IntFunction<String> valueOf) {
    return new Subgroups(
        column,
        records.stream().map(record -> IntStream.of(record).mapToObj(valueOf).toList()).toList());
  }

  /** The same for records that list places among these rows of a table. */
  public static Subgroups ofRows(String column, List<int[]> records, Table table, int[] rows) {
    IntFunction<String> cells = cells(table, column);
    return of(column, records, place -> cells.apply(rows[place]));
  }

  /** The cells of a column by row, also of the table that lists a table's images. */
  public static IntFunction<String> cells(Table table, String column) {
    if (table.holdsPictures()) {
      return cells(List.of(table.source()), column, table::file);
    }
    int at = table.column(column, SiteColumn.SUBGROUPS);
    Require.that(table.columns().get(at).complete(), tooMany(column));
    return table.texts(at);
  }

  /** The cells of a column by image, from the tables that list the images' files. */
  public static IntFunction<String> cells(
      Collection<DataSource> tables, String column, IntFunction<Path> files) {
    Map<Path, String> byFile = new HashMap<>();
    for (DataSource table : tables) {
      Require.that(
          table.image() != null,
          "%s needs a column, but %s has no table that lists its images: name such a table"
              .formatted(SiteColumn.SUBGROUPS, table.path()));
      ImageListing.bySubgroup(table, DataLimits.standard(), column)
          .forEach(listed -> byFile.put(listed.file(), Objects.requireNonNull(listed.site())));
    }
    return image -> Objects.requireNonNull(byFile.get(files.apply(image)));
  }

  /** The records of each subgroup. Spellings of one value are joined, as in a feature. */
  Map<String, ScoredRecords> split(ScoredRecords all) {
    if (all.records().size() != values.size()) {
      throw new IllegalStateException("the subgroups are those of other records");
    }
    Map<String, String> names = new HashMap<>();
    Map<String, List<List<ScoredExample>>> groups =
        new TreeMap<>(Comparator.comparingDouble(Subgroups::number).thenComparing(name -> name));
    for (int record = 0; record < values.size(); record++) {
      List<String> own = values.get(record);
      List<ScoredExample> examples = all.records().get(record);
      Map<String, List<ScoredExample>> parts = new HashMap<>();
      for (int example = 0; example < examples.size(); example++) {
        String value = own.get(own.size() == 1 ? 0 : example);
        String name =
            value.isBlank() ? EMPTY : names.computeIfAbsent(Words.valueKey(value), key -> value);
        parts.computeIfAbsent(name, any -> new ArrayList<>()).add(examples.get(example));
      }
      parts.forEach(
          (name, part) -> groups.computeIfAbsent(name, any -> new ArrayList<>()).add(part));
    }
    Map<String, ScoredRecords> split = new LinkedHashMap<>();
    groups.forEach((name, records) -> split.put(name, new ScoredRecords(all.objective(), records)));
    return split;
  }

  /** Names that begin with a number come first, so that 5-9 stands before 10-14. */
  private static double number(String name) {
    String digits = name.replaceFirst("(?s)^\\[?(\\d{0,15}).*", "$1");
    return digits.isEmpty() ? Double.POSITIVE_INFINITY : Double.parseDouble(digits);
  }
}
