package io.tributary.common.page;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;
import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.common.config.OneLine;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.DoubleSummaryStatistics;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.DoubleToIntFunction;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a page or a report shows, as plain values. Only this class makes HTML, Markdown and CSV of
 * them, and it takes every text for a stranger's. A command that has something to report builds a
 * sheet, and calls {@link #write}.
 */
public record Sheet(List<Section> sections) {
  /** One part; equal parts look the same. */
  public sealed interface Section {
    /** Its heading. */
    String title();

    /** One element of HTML. */
    String html();

    /** What stands below its heading; empty if it has no form in Markdown. */
    String markdown();
  }

  /** How a text looks; the text itself must say as much. */
  public enum Look {
    PLAIN,
    GOOD,
    WARN,
    BAD,
    CODE,
    /** A link to the job of this name. */
    JOB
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

    private void html(String tag, StringBuilder out) {
      out.append('<')
          .append(tag)
          .append(look == Look.PLAIN ? "" : " class=" + look.name().toLowerCase(Locale.ROOT))
          .append('>')
          .append(bar(done, total));
      out.append(
          look == Look.JOB
              ? "<a href='#job="
                  + URLEncoder.encode(text, StandardCharsets.UTF_8)
                  + "'>"
                  + escaped(text)
                  + "</a>"
              : escaped(text));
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
      StringBuilder out =
          new StringBuilder("<section><div class=top><h1>" + escaped(title) + "</h1>");
      for (String verb : verbs) {
        out.append(
            "<button data-verb='"
                + escaped(verb)
                + "' data-job='"
                + escaped(title)
                + "'>"
                + escaped(
                    verb.equals("submit")
                        ? "New job"
                        : Character.toUpperCase(verb.charAt(0)) + verb.substring(1))
                + "</button>");
      }
      Cell.of(state.text(), state.look()).html("p role=status", out.append("</div>"));
      return out + "</p>" + bar(state.done(), state.total()) + list(facts) + "</section>";
    }

    @Override
    public String markdown() {
      return plain(state.text()) + "\n\n" + new Facts(title, facts).markdown();
    }
  }

  /** Values by their names. */
  public record Facts(String title, Map<String, Cell> facts) implements Section {
    @Override
    public String html() {
      return "<section><h2>" + escaped(title) + "</h2>" + list(facts) + "</section>";
    }

    @Override
    public String markdown() {
      return facts.entrySet().stream()
          .map(fact -> "- " + plain(fact.getKey()) + ": " + plain(fact.getValue().text()) + "\n")
          .collect(Collectors.joining());
    }
  }

  /** Rows of values or {@link Cell}s; the last column may be long. */
  public record Table(String title, List<String> heads, List<List<Object>> rows)
      implements Section {
    /** With more, a live page has five fixed columns, and lays out only the rows in sight. */
    private static final int LONG_ROWS = 200;

    @Override
    public String html() {
      StringBuilder out = new StringBuilder("<section><h2>" + escaped(title) + "</h2>");
      if (rows.isEmpty()) {
        return out + "<p>None yet.</p></section>";
      }
      out.append(
          "<div class="
              + (rows.size() > LONG_ROWS ? "'rows long'" : "rows")
              + " tabindex=0 role=region aria-label='"
              + escaped(title)
              + "'><table><thead><tr>");
      heads.forEach(head -> out.append("<th scope=col>").append(escaped(head)));
      out.append("<tbody>");
      for (List<Object> row : rows) {
        out.append("<tr>");
        row.forEach(value -> Cell.of(value).html("td", out));
      }
      return out + "</table></div></section>";
    }

    @Override
    public String markdown() {
      Function<List<?>, String> line =
          row ->
              row.stream()
                  .map(value -> plain(Cell.of(value).text()))
                  .collect(Collectors.joining(" | ", "| ", " |\n"));
      return line.apply(heads)
          + "| --- ".repeat(heads.size())
          + "|\n"
          + rows.stream().map(line).collect(Collectors.joining());
    }

    /** Numbers keep all their digits; a text never begins as a spreadsheet's formula does. */
    public String csv() {
      return Stream.<List<?>>concat(Stream.of(heads), rows.stream())
          .map(
              row ->
                  row.stream()
                      .map(
                          value ->
                              value == null || value instanceof Number
                                  ? Objects.toString(value, "")
                                  : '"'
                                      + CsvCells.text(oneLine(Cell.of(value).text()))
                                          .replace("\"", "\"\"")
                                      + '"')
                      .collect(Collectors.joining(",", "", "\n")))
          .collect(Collectors.joining());
    }
  }

  /** Lines as they are, shown when asked for. */
  public record Text(String title, String text) implements Section {
    @Override
    public String html() {
      return "<section><details><summary>"
          + escaped(title)
          + "</summary><pre>"
          + text.lines().map(Sheet::escaped).collect(Collectors.joining("\n"))
          + "</pre></details></section>";
    }

    @Override
    public String markdown() {
      return text.lines().map(line -> "    " + oneLine(line) + "\n").collect(Collectors.joining());
    }
  }

  /** A value of a round; unless it is joined, no line leads to it. */
  public record Point(int round, double value, boolean joined) {}

  /** The values of one line. */
  public record Series(String name, List<Point> points) {}

  /**
   * Up to {@link #MOST_LINES} lines by round, before thin ones. The numbers belong into a table
   * too.
   */
  public record Chart(String title, boolean fromZero, List<Series> lines, List<Series> thin)
      implements Section {
    /** As many as the style sheet can tell apart. */
    public static final int MOST_LINES = 6;

    private static final List<String> STYLES =
        List.of("main", "second", "third", "fourth", "fifth", "sixth");
    private static final int LEFT = 46;
    private static final int RIGHT = 284;
    private static final int TOP = 8;
    private static final int BOTTOM = 168;
    private static final int MOST_DOTS = 30;

    @Override
    public String html() {
      StringBuilder out = new StringBuilder("<section class=chart><h2>" + escaped(title) + "</h2>");
      DoubleSummaryStatistics values = new DoubleSummaryStatistics();
      IntSummaryStatistics rounds = new IntSummaryStatistics();
      for (List<Series> kind : List.of(lines, thin)) {
        kind.forEach(series -> measure(series, values, rounds));
      }
      List<Point> first = lines.get(0).points();
      if (first.isEmpty()) {
        return out + "<p>None yet.</p></section>";
      }
      double least = fromZero ? 0 : values.getMin();
      double step = step(Math.max(values.getMax() - least, Math.max(1e-6, values.getMax() / 100)));
      long low = (long) Math.floor(least / step);
      long high = Math.max(low + 1, (long) Math.ceil(values.getMax() / step));
      int span = Math.max(1, rounds.getMax() - rounds.getMin());
      IntUnaryOperator x =
          round ->
              LEFT + (int) Math.round((double) (RIGHT - LEFT) * (round - rounds.getMin()) / span);
      DoubleToIntFunction y =
          value -> BOTTOM - (int) Math.round((BOTTOM - TOP) * (value / step - low) / (high - low));
      Point last = first.get(first.size() - 1);
      out.append(
          "<svg viewBox='0 0 300 190' role=img aria-label='"
              + escaped(title)
              + ": from "
              + number(first.get(0).value())
              + " to "
              + number(last.value())
              + " in round "
              + last.round()
              + "'>");
      for (long tick = low; tick <= high; tick++) {
        int at = y.applyAsInt(tick * step);
        out.append(
            "<path class=grid d='M"
                + LEFT
                + " "
                + at
                + "H"
                + RIGHT
                + "'/><text text-anchor=end x="
                + (LEFT - 6)
                + " y="
                + (at + 4)
                + ">"
                + number(tick * step)
                + "</text>");
      }
      int every = (int) Math.max(1, step(span));
      for (int round = (rounds.getMin() + every - 1) / every * every;
          round <= rounds.getMax();
          round += every) {
        out.append(
            "<text text-anchor=middle x=" + x.applyAsInt(round) + " y=186>" + round + "</text>");
      }
      thin.forEach(series -> path(series, "thin", x, y, out));
      StringBuilder legend = new StringBuilder();
      for (int i = 0; i < lines.size(); i++) {
        String style = STYLES.get(i);
        path(lines.get(i), style, x, y, out);
        legend.append(
            "<span class="
                + style
                + ">"
                + (i % 2 == 0 ? "&#8212; " : "- - ")
                + escaped(lines.get(i).name())
                + "</span> ");
      }
      return out
          + "</svg><p class=legend>"
          + legend
          + (thin.isEmpty() ? "" : "<span>thin: each site</span> ")
          + "<span>by round</span></p></section>";
    }

    /** A method of its own: Java compiles all of a method whose loop is hot, with much memory. */
    private static void measure(
        Series series, DoubleSummaryStatistics values, IntSummaryStatistics rounds) {
      for (Point point : series.points()) {
        values.accept(point.value());
        rounds.accept(point.round());
      }
    }

    private static void path(
        Series series, String style, IntUnaryOperator x, DoubleToIntFunction y, StringBuilder out) {
      StringBuilder dots = new StringBuilder();
      out.append("<path class=" + style + " d='");
      int fromAcross = -1;
      int fromDown = -1;
      for (Point point : series.points()) {
        int across = x.applyAsInt(point.round());
        int down = y.applyAsInt(point.value());
        if (fromAcross >= 0 && point.joined()) { // steps have fewer digits than places
          out.append('l').append(across - fromAcross).append(' ').append(down - fromDown);
        } else {
          out.append('M').append(across).append(' ').append(down);
        }
        if (!style.equals("thin") && (!point.joined() || series.points().size() <= MOST_DOTS)) {
          dots.append('M').append(across).append(' ').append(down).append("h0");
        }
        fromAcross = across;
        fromDown = down;
      }
      out.append("'><title>" + escaped(series.name()) + "</title></path>")
          .append(dots.isEmpty() ? "" : "<path class='dots " + style + "' d='" + dots + "'/>");
    }

    /** 1, 2 or 5 times a power of ten, of which a range has at most five. */
    private static double step(double range) {
      double power = Math.pow(10, Math.floor(Math.log10(range / 5)));
      return power
          * (range <= 5 * power ? 1 : range <= 10 * power ? 2 : range <= 25 * power ? 5 : 10);
    }

    @Override
    public String markdown() {
      return "";
    }
  }

  /** A bar for each row of a table, stacked from its numbers; the first column names the row. */
  public record Bars(String title, Table table) implements Section {
    private static final int MOST_BARS = 200;
    private static final int WIDTH = 1_000;
    private static final int HEIGHT = 200;

    @Override
    public String html() {
      List<List<Object>> rows = table.rows().stream().limit(MOST_BARS).toList();
      int parts = table.heads().size();
      double most =
          rows.stream()
              .mapToDouble(
                  row ->
                      row.stream()
                          .skip(1)
                          .mapToDouble(value -> ((Number) value).doubleValue())
                          .sum())
              .max()
              .orElse(1);
      double step = (double) WIDTH / rows.size();
      StringBuilder out =
          new StringBuilder(
              "<section><h2>%s</h2><svg viewBox='0 0 %s %s' role=img aria-label='%1$s'>"
                  .formatted(escaped(title), WIDTH, HEIGHT));
      for (int bar = 0; bar < rows.size(); bar++) {
        double top = HEIGHT;
        for (int part = 1; part < parts; part++) {
          Number value = (Number) rows.get(bar).get(part);
          double height = HEIGHT * value.doubleValue() / most;
          top -= height;
          if (height > 0) {
            out.append(
                String.format(
                    Locale.ROOT,
                    "<rect x='%.1f' y='%.2f' width='%.1f' height='%.2f' fill='%s'><title>%s</title></rect>",
                    bar * step,
                    top,
                    0.85 * step,
                    height,
                    colour(part),
                    escaped(rows.get(bar).get(0) + ", " + table.heads().get(part) + ": " + value)));
          }
        }
      }
      out.append("</svg><p>");
      for (int part = 1; part < parts; part++) {
        out.append(
            "<span class=key><svg viewBox='0 0 1 1'><rect width=1 height=1 fill='%s'/></svg> %s</span> "
                .formatted(colour(part), escaped(table.heads().get(part))));
      }
      return out
          + "</p><p class=legend>A bar for each %s%s. The highest has %s.</p></section>"
              .formatted(
                  escaped(table.heads().get(0)),
                  rows.size() < table.rows().size() ? ", of the first " + MOST_BARS : "",
                  Math.round(most));
    }

    /** Neighbours differ in hue by the golden angle, and in lightness. */
    private static String colour(int part) {
      return "hsl(%s 60%% %s%%)".formatted((70 + part * 137) % 360, 36 + part % 3 * 15);
    }

    @Override
    public String markdown() {
      return "";
    }
  }

  /** A picture: within the HTML, and for Markdown in a file of that name beside it. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Picture(String title, String caption, String file, byte[] png) implements Section {
    @Override
    public String html() {
      return "<section><h2>%s</h2><p>%s</p><img alt=\"%2$s\" src=\"data:image/png;base64,%s\"></section>"
          .formatted(escaped(title), escaped(caption), Base64.getEncoder().encodeToString(png));
    }

    @Override
    public String markdown() {
      return "%s\n\n![%1$s](<%s>)\n".formatted(plain(caption), oneLine(file));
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
    return BigDecimal.valueOf(Math.round(value * Math.pow(10, scale)), scale)
        .stripTrailingZeros()
        .toPlainString();
  }

  /** A time for people. */
  public static String duration(long seconds) {
    return seconds < 100
        ? seconds + " s"
        : seconds < 6_000
            ? (seconds + 30) / 60 + " min"
            : seconds / 3_600 + " h " + seconds / 60 % 60 + " min";
  }

  /** One file of HTML that needs no other, and runs no script. */
  public String html() {
    String style = PageServer.resource("page.css").replace("\r", "");
    String hash =
        Base64.getEncoder()
            .encodeToString(Sha256.begin().digest(style.getBytes(StandardCharsets.UTF_8)));
    return """
    <!doctype html><html lang=en><meta charset=utf-8><meta name=viewport content="width=device-width, initial-scale=1">
    <meta http-equiv=Content-Security-Policy content="default-src 'none'; img-src data:; style-src 'sha256-%s'">
    <title>%s</title><style>%s</style><p class=name>Tributary</p><main>
    %s
    </main></html>
    """
        .formatted(
            hash,
            escaped(sections.get(0).title()),
            style,
            sections.stream().map(Section::html).collect(Collectors.joining("\n")));
  }

  /** All but the charts. */
  public String markdown() {
    return sections.stream()
        .filter(section -> !(section instanceof Chart || section instanceof Bars))
        .map(
            section ->
                (section instanceof Head ? "# " : "## ")
                    + plain(section.title())
                    + "\n\n"
                    + section.markdown())
        .collect(Collectors.joining("\n"));
  }

  /**
   * Writes NAME.html, NAME.md, and NAME-TITLE.csv for each table: all of them or none.
   *
   * @param replace whether files that are there may be replaced
   * @param more other files of the report, which are always replaced
   */
  public List<Path> write(Path html, boolean replace, Map<Path, byte[]> more) {
    String name = String.valueOf(html.getFileName());
    if (!name.endsWith(".html")) {
      throw usage("the report is called " + html + " but its name must end in .html");
    }
    String stem = name.substring(0, name.lastIndexOf('.'));
    Map<Path, byte[]> files = new LinkedHashMap<>();
    files.put(html, html().getBytes(StandardCharsets.UTF_8));
    files.put(html.resolveSibling(stem + ".md"), markdown().getBytes(StandardCharsets.UTF_8));
    for (Section section : sections) {
      if (section instanceof Table table) {
        files.put(
            html.resolveSibling(
                stem
                    + "-"
                    + table.title().toLowerCase(Locale.ROOT).replaceAll("\\W+", "-")
                    + ".csv"),
            table.csv().getBytes(StandardCharsets.UTF_8));
      }
    }

    for (Path file : files.keySet()) {
      if (replace ? Files.isDirectory(file) : Files.exists(file)) {
        throw refused(
            "would overwrite "
                + file
                + ": choose another name"
                + (replace ? "" : ", or pass --force"));
      }
    }
    files.putAll(more);
    try {
      for (Path file : files.keySet()) {
        Files.createDirectories(file.toAbsolutePath().getParent());
      }
      DurableFiles.writeAll(
          files.keySet().stream()
              .map(
                  file ->
                      new DurableFiles.Entry(
                          file, DurableFiles.Access.SHARED, out -> out.write(files.get(file))))
              .toList());
    } catch (IOException e) {
      throw failed("the report cannot be written (" + OneLine.of(e) + "): choose another place", e);
    }
    return List.copyOf(files.keySet());
  }

  private static String list(Map<String, Cell> facts) {
    StringBuilder out = new StringBuilder("<dl>");
    facts.forEach(
        (name, value) -> {
          value.html("dd", out.append("<div><dt>").append(escaped(name)));
          out.append("</div>");
        });
    return out + "</dl>";
  }

  private static String bar(long done, long total) {
    return total > 0
        ? "<progress aria-hidden=true value=" + done + " max=" + total + "></progress>"
        : "";
  }

  private static String oneLine(String text) {
    return OneLine.of(text, Integer.MAX_VALUE);
  }

  private static String escaped(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ' || c > '~' || "&<>\"'".indexOf(c) >= 0) {
        return oneLine(text)
            .replace("&", "&amp;")
            .replace("<", "&lt;")
            .replace(">", "&gt;")
            .replace("\"", "&quot;")
            .replace("'", "&#39;");
      }
    }
    return text;
  }

  private static String plain(String text) {
    return oneLine(text)
        .replace("&", "&amp;")
        .replace("<", "&lt;")
        .replaceAll("[\\\\`*_\\[\\]|#]", "\\\\$0");
  }
}
