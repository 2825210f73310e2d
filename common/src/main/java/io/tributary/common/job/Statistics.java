package io.tributary.common.job;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.Feature;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What one site, or several together, have in some columns. Sums are decimal numbers without
 * rounding, so the order of sites changes nothing.
 */
public record Statistics(List<Summary> columns) {
  /** Most columns of one job: an answer must fit a frame. */
  public static final int MAX_COLUMNS = 100;

  /** Most bars of a site's histogram. */
  public static final int MAX_BARS = 100;

  static final ModelSpec NO_MODEL =
      Kinds.create(
          ModelSpec.class,
          Map.of(
              "external",
              new ExternalConfig(
                  "0".repeat(64),
                  List.of(new ExternalConfig.Tensor("none", List.of(1), null, null, null)))));

  private static final Pattern DECIMAL = Pattern.compile("-?\\d{1,50}(\\.\\d{1,40})?");
  private static final Pattern WIDTH = Pattern.compile("[15]0{0,15}|0\\.0{0,14}[15]");

  /**
   * One entry of {@code data.columns}: a number by its name alone, or a category with the values to
   * count.
   */
  public record Column(
      String name, @JsonDeserialize(contentUsing = Word.class) List<String> values) {
    /** Checks it as a feature. */
    @JsonCreator(mode = JsonCreator.Mode.PROPERTIES)
    public Column {
      values =
          Feature.builder()
              .name(name)
              .range(values == null ? List.of(0.0, 1.0) : null)
              .values(values)
              .build()
              .values();
    }

    /** The short form. */
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public static Column named(String name) {
      return new Column(name, null);
    }
  }

  /**
   * One column. Records that count but stand in no cell are hidden.
   *
   * @param date on which the oldest part of it was computed
   * @param count records with a value
   * @param cells by value, or by the lower edge of a bar
   * @param width of a bar: 1 or 5 times a power of ten, so that narrow bars fit into wide ones;
   *     null for a category
   * @param summed records in sum and squares
   * @param mean follows from the sums, as the deviation (of a sample); null unless they are of all
   *     records
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Summary(
      String name,
      String date,
      long count,
      long gaps,
      Map<String, Long> cells,
      String width,
      long summed,
      String sum,
      String squares,
      Double mean,
      Double deviation) {
    /** Checks the form, and computes mean and deviation. */
    public Summary {
      if (cells == null
          || date == null
          || !date.matches("[0-9-]{10}")
          || (width != null && !WIDTH.matcher(width).matches())) {
        throw new IllegalArgumentException(
            "statistics need a date, cells, and a width of 1 or 5 times a power of ten");
      }
      Map<String, Long> sorted =
          width == null
              ? new TreeMap<>()
              : new TreeMap<>(Comparator.comparing(Statistics::decimal));
      cells.forEach((cell, records) -> sorted.put(cell, records == null ? -1 : records));
      cells = Collections.unmodifiableMap(sorted);
      double spread =
          decimal(squares)
              .multiply(BigDecimal.valueOf(summed))
              .subtract(decimal(sum).pow(2))
              .doubleValue();
      mean =
          summed < 1 || summed < count ? null : Double.valueOf(decimal(sum).doubleValue() / summed);
      deviation =
          summed < 2 || summed < count
              ? null
              : Double.valueOf(Math.sqrt(Math.max(0, spread) / summed / (summed - 1)));
    }

    /** Records in cells that are too small, or with values that the job does not name. */
    public long hidden() {
      return count - cells.values().stream().mapToLong(records -> records).sum();
    }

    /** From the first bar to the end of the last; empty without bars. */
    public List<String> range() {
      List<String> edges = List.copyOf(cells.keySet());
      return width == null || edges.isEmpty()
          ? List.of()
          : List.of(edges.get(0), plain(decimal(edges.get(edges.size() - 1)).add(decimal(width))));
    }

    Summary plus(Summary other) {
      String wider =
          width == null || other.cells.isEmpty()
              ? width
              : cells.isEmpty() ? other.width : plain(decimal(width).max(decimal(other.width)));
      Map<String, Long> all = new HashMap<>();
      Stream.of(cells, other.cells)
          .forEach(part ->
              part.forEach((cell, records) ->
                  all.merge(
                      wider == null ? cell : bar(decimal(cell), decimal(wider)),
                      records,
                      Long::sum)));
      return new Summary(
          name,
          Collections.min(List.of(date, other.date)),
          count + other.count,
          gaps + other.gaps,
          all,
          wider,
          summed + other.summed,
          plain(decimal(sum).add(decimal(other.sum))),
          plain(decimal(squares).add(decimal(other.squares))),
          null,
          null);
    }
  }

  /** Copies the list. */
  public Statistics {
    Checks.required("columns", columns);
    columns.forEach(column -> Checks.required("a column", column));
    columns = List.copyOf(columns);
  }

  /**
   * Reads a site's answer to a job; null if the job asks for none.
   *
   * @throws IllegalArgumentException if it is none to that job
   */
  public static Statistics read(byte[] json, JobSpec job) {
    if (!job.asksStatistics()) {
      return null;
    }
    Statistics read;
    try {
      read = ConfigReader.readJson(json, Statistics.class, "the statistics");
    } catch (UserErrorException e) {
      throw new IllegalArgumentException(OneLine.of(e), e);
    }
    List<Column> asked = job.data().columns();
    if (read.columns.size() != asked.size()
        || !IntStream.range(0, asked.size())
            .allMatch(i -> answers(read.columns.get(i), asked.get(i)))) {
      throw new IllegalArgumentException("the statistics are not those of this job's columns");
    }
    return read;
  }

  private static boolean answers(Summary given, Column asked) {
    return asked.name().equals(given.name())
        && Stream.concat(
                Stream.of(
                    given.count(),
                    given.gaps(),
                    given.hidden(),
                    given.summed(),
                    given.count() - given.summed()),
                given.cells().values().stream())
            .allMatch(records -> records >= 0 && records <= Integer.MAX_VALUE)
        && Stream.concat(
                Stream.of(given.sum(), given.squares()),
                given.width() == null ? Stream.empty() : given.cells().keySet().stream())
            .allMatch(number ->
                decimal(number).abs().doubleValue()
                    <= given.count() * Feature.MAX_NUMBER * Feature.MAX_NUMBER)
        && (asked.values() == null
            ? given.width() != null && given.cells().size() <= MAX_BARS
            : given.width() == null && asked.values().containsAll(given.cells().keySet()));
  }

  /** Those of two sites together. */
  public Statistics plus(Statistics other) {
    return new Statistics(
        IntStream.range(0, columns.size())
            .mapToObj(i -> columns.get(i).plus(other.columns.get(i)))
            .toList());
  }

  /** The lower edge of a value's bar. */
  public static String bar(BigDecimal value, BigDecimal width) {
    return plain(value.divide(width, 0, RoundingMode.FLOOR).multiply(width));
  }

  /** A number as statistics write it. */
  public static String plain(BigDecimal number) {
    return number.stripTrailingZeros().toPlainString();
  }

  private static BigDecimal decimal(String text) {
    if (text == null || !DECIMAL.matcher(text).matches()) {
      throw new IllegalArgumentException(
          "a number of statistics must be written with digits and a point alone");
    }
    return new BigDecimal(text);
  }

  /** For people. */
  public String text() {
    String row = "%-24s %9s %7s %7s %11s %11s  %-18s %s\n";
    StringBuilder text =
        new StringBuilder(
            row.formatted(
                "column",
                "count",
                "missing",
                "hidden",
                "mean",
                "deviation",
                "range of its bars",
                "as of"));
    Function<Double, String> shown =
        number -> number == null ? "-" : String.format(Locale.ROOT, "%.6g", number);
    for (Summary column : columns) {
      text.append(
          row.formatted(
              column.name(),
              column.count(),
              column.gaps(),
              column.hidden(),
              shown.apply(column.mean()),
              shown.apply(column.deviation()),
              String.join(" to ", column.range()),
              column.date()));
      column
          .cells()
          .forEach((cell, records) ->
              text.append(
                  "  %-22s %9s  %s\n"
                      .formatted(
                          column.width() == null
                              ? cell
                              : cell
                                  + " to under "
                                  + plain(decimal(cell).add(decimal(column.width()))),
                          records,
                          "#".repeat((int) (40 * records / Math.max(1, column.count()))))));
      if (column.hidden() > 0) {
        text.append(
            "  %-22s %9s  %s\n"
                .formatted(
                    "(all others, hidden)",
                    column.hidden(),
                    "?".repeat((int) (40 * column.hidden() / column.count()))));
      }
      if (column.width() != null && column.summed() < column.count()) {
        text.append(
            "  mean and deviation are withheld: at some site they would tell of a few records\n");
      }
    }
    return text
        +
"""
hidden: in a small cell, in a larger one that covers it, or with a value that the job does not name.
as of: a site repeats its first answer for a column, even if its rows have changed since.
""";
  }
}
