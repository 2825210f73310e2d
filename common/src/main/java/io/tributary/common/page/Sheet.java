package io.tributary.common.page;

import io.tributary.common.config.OneLine;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * What a page or a report shows, as plain values. Only this package makes HTML, Markdown and CSV of
 * them, and it takes every text for a stranger's. A command that has something to report builds a
 * sheet, and calls {@link #write}.
 */
public record Sheet(List<Section> sections) {
  /** Nobody can count more zeros, so a smaller number gets an exponent. */
  private static final int MAX_DECIMALS = 7;

  /** One part; equal parts look the same. */
  public sealed interface Section {
    /** Its heading. */
    String title();

    /** One element of HTML. */
    String html();

    /** What stands below its heading; empty if it has no form in Markdown. */
    String markdown();

    /** The same for a terminal. */
    default String terminal() {
      return "";
    }
  }

  /** How a text looks; the text itself must say as much. */
  public enum Look {
    PLAIN,
    GOOD,
    WARN,
    BAD,
    CODE,
    /** A result that stands out; what follows it in brackets is small. */
    SCORE,
    /** A link to the job of this name. */
    JOB,
    /** A button that opens the job of this digest for a steward's review. */
    REVIEW
  }

  /** A text; with a total above 0, a bar stands before it. */
  public record Cell(String text, Look look, long done, long total) {
    /** A value as it prints; nothing for null. */
    public static Cell of(Object value) {
      return value instanceof Cell cell ? cell : of(value, Look.PLAIN);
    }

    /** The same with a look. */
    public static Cell of(Object value, Look look) {
      return new Cell(
          value instanceof Double number ? number(number) : Objects.toString(value, ""),
          look,
          0,
          0);
    }

    /** So many of so many. */
    public static Cell progress(long done, long total) {
      return new Cell(total > 0 ? done + " of " + total : "", Look.PLAIN, done, total);
    }

    /** A hash in groups of four, to be read aloud. */
    public static Cell hash(String hex) {
      StringBuilder groups = new StringBuilder(hex);
      for (int at = 4; at < groups.length(); at += 5) {
        groups.insert(at, ' ');
      }
      return of(groups, Look.CODE);
    }
  }

  /**
   * The first section: what it is about and where that stands; each verb is a button for the job of
   * this title.
   */
  public record Head(String title, Cell state, List<String> verbs, Map<String, Cell> facts)
      implements Section {
    @Override
    public String html() {
      return Html.head(title, state, verbs, facts);
    }

    @Override
    public String markdown() {
      return Markdown.head(state, facts);
    }
  }

  /** Values by their names. */
  public record Facts(String title, Map<String, Cell> facts) implements Section {
    @Override
    public String html() {
      return Html.facts(title, facts);
    }

    @Override
    public String markdown() {
      return Markdown.facts(facts);
    }

    @Override
    public String terminal() {
      return Terminal.facts(facts);
    }
  }

  /**
   * Rows of values or {@link Cell}s; the last column may be long.
   *
   * @param csvHeads the columns' names for programs, which stay when a heading is reworded
   * @param collapsed whether HTML shows only the title until it is clicked
   */
  public record Table(
      String title,
      List<String> heads,
      List<List<Object>> rows,
      List<String> csvHeads,
      boolean collapsed)
      implements Section {
    /** A table that is shown at once. */
    public Table(String title, List<String> heads, List<List<Object>> rows, List<String> csvHeads) {
      this(title, heads, rows, csvHeads, false);
    }

    /** A table with the same headings everywhere. */
    public Table(String title, List<String> heads, List<List<Object>> rows) {
      this(title, heads, rows, heads);
    }

    /** The same for details that most readers skip. */
    public Table collapse() {
      return new Table(title, heads, rows, csvHeads, true);
    }

    @Override
    public String html() {
      Table filled = withoutEmptyColumns();
      return Html.table(title, filled.heads, filled.rows, collapsed);
    }

    @Override
    public String markdown() {
      Table filled = withoutEmptyColumns();
      return Markdown.table(filled.heads, filled.rows);
    }

    private Table withoutEmptyColumns() {
      int[] filled =
          IntStream.range(0, heads.size())
              .filter(column ->
                  column == 0
                      || rows.isEmpty()
                      || rows.stream()
                          .anyMatch(row ->
                              column >= row.size()
                                  || !Cell.of(row.get(column)).text().matches("-?")))
              .toArray();
      return filled.length == heads.size()
          ? this
          : new Table(
              title,
              IntStream.of(filled).mapToObj(heads::get).toList(),
              rows.stream()
                  .map(row ->
                      IntStream.of(filled)
                          .filter(column -> column < row.size())
                          .mapToObj(row::get)
                          .toList())
                  .toList());
    }

    @Override
    public String terminal() {
      return Terminal.table(heads, rows);
    }

    /** Numbers keep all their digits; a text never begins as a spreadsheet's formula does. */
    public String csv() {
      return Csv.table(csvHeads, rows);
    }
  }

  /** A number in a table: people see the text, and CSV has the value with all its digits. */
  public record Figure(Number value, String text) {
    private static final List<String> UNITS = List.of("B", "kB", "MB", "GB", "TB", "PB", "EB");

    /** A size with three digits, such as 1.25 MB. */
    public static Figure ofBytes(long bytes) {
      BigDecimal rounded = new BigDecimal(bytes, new MathContext(3));
      int unit = (rounded.precision() - rounded.scale() - 1) / 3;
      return new Figure(
          bytes,
          rounded.movePointLeft(3 * unit).stripTrailingZeros().toPlainString()
              + " "
              + UNITS.get(unit));
    }

    @Override
    public String toString() {
      return text;
    }
  }

  /** Begins a tab, which holds the sections up to the next one. Print and Markdown show all. */
  public record Tab(String name) implements Drawing {
    @Override
    public String title() {
      return "";
    }

    @Override
    public String html() {
      return "";
    }
  }

  /** A table that is only written as CSV, in place of a shown one with its title. */
  public record CsvOnly(Table table) implements Drawing {
    @Override
    public String title() {
      return table.title();
    }

    @Override
    public String html() {
      return "";
    }
  }

  /** Paragraphs. */
  public record Prose(String title, Look look, List<String> paragraphs) implements Section {
    @Override
    public String html() {
      return Html.prose(title, look, paragraphs);
    }

    @Override
    public String markdown() {
      return Markdown.prose(paragraphs);
    }

    @Override
    public String terminal() {
      return Terminal.prose(paragraphs);
    }
  }

  /** A section that Markdown does not show. Its numbers belong into a table too. */
  public sealed interface Drawing extends Section
      permits Chart, LargeChart, Bars, ForestPlot, ProbabilityPlot, Tab, CsvOnly {
    @Override
    default String markdown() {
      return "";
    }
  }

  /** Lines as they are, shown when asked for. */
  public record Text(String title, String text) implements Section {
    @Override
    public String html() {
      return Html.text(title, text);
    }

    @Override
    public String markdown() {
      return Markdown.text(text);
    }
  }

  /** A value of a round; unless it is joined, no line leads to it. */
  public record Point(int round, double value, boolean joined) {}

  /** The values of one line. */
  public record Series(String name, List<Point> points) {}

  /** Up to {@link #MOST_LINES} lines by round. */
  public record Chart(String title, boolean fromZero, List<Series> lines) implements Drawing {
    /** As many as the style sheet can tell apart. */
    public static final int MOST_LINES = 6;

    @Override
    public String html() {
      return Svg.chart(title, fromZero, lines);
    }
  }

  /** A bar for each row of a table, stacked from its numbers; the first column names the row. */
  public record Bars(String title, Table table) implements Drawing {

    @Override
    public String html() {
      return Svg.bars(title, table);
    }
  }

  /** A picture: within the HTML, and for Markdown in a file of that name beside it. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Picture(String title, String caption, String file, byte[] png) implements Section {
    @Override
    public String html() {
      return Html.picture(title, caption, png);
    }

    @Override
    public String markdown() {
      return Markdown.picture(caption, file);
    }
  }

  /** Names and values by turns; a name whose value is null is left out. */
  public static Map<String, Cell> facts(Object... pairs) {
    Map<String, Cell> facts = new LinkedHashMap<>();
    for (int i = 0; i < pairs.length; i += 2) {
      if (pairs[i + 1] != null) {
        facts.put((String) pairs[i], Cell.of(pairs[i + 1]));
      }
    }
    return facts;
  }

  /** A row of a table; it may hold null. */
  public static List<Object> row(Object... values) {
    return Arrays.asList(values);
  }

  /** A number with four digits. */
  public static String number(double value) {
    if (!Double.isFinite(value)) {
      return "-";
    }
    // Rounded first: a double's exact digits are many, and a live page has a hundred numbers.
    int scale = (int) Math.min(300, 3 - Math.floor(Math.log10(Math.abs(value))));
    BigDecimal rounded =
        BigDecimal.valueOf(Math.round(value * Math.pow(10, scale)), scale).stripTrailingZeros();
    return rounded.scale() <= MAX_DECIMALS
        ? rounded.toPlainString()
        : String.format(Locale.ROOT, "%." + (rounded.precision() - 1) + "e", rounded);
  }

  /** One file of HTML that needs no other, and runs no script. */
  public String html() {
    return Html.page(sections);
  }

  /** Facts, tables and prose as plain text. */
  public String terminal() {
    return Terminal.page(sections);
  }

  /** All but the charts. */
  public String markdown() {
    return Markdown.page(sections);
  }

  /**
   * Writes NAME.html, NAME.md, and NAME-TITLE.csv for each table: all of them or none.
   *
   * @param replace whether files that are there may be replaced
   * @param more other files of the report, which are always replaced
   */
  public List<Path> write(Path html, boolean replace, Map<Path, byte[]> more) {
    return ReportFiles.write(this, html, replace, more);
  }

  static String oneLine(String text) {
    return OneLine.of(text, Integer.MAX_VALUE);
  }
}
