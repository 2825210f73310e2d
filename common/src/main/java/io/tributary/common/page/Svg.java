package io.tributary.common.page;

import static io.tributary.common.page.Html.escaped;
import static io.tributary.common.page.Sheet.number;

import io.tributary.common.page.Sheet.Point;
import io.tributary.common.page.Sheet.Series;
import io.tributary.common.page.Sheet.Table;
import java.util.DoubleSummaryStatistics;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.function.DoubleToIntFunction;
import java.util.function.IntUnaryOperator;

/** Draws the charts of a sheet, each as a section of HTML. */
final class Svg {

  static final List<String> STYLES = List.of("main", "second", "third", "fourth", "fifth", "sixth");
  private static final int LEFT = 46;
  private static final int RIGHT = 284;
  private static final int TOP = 8;
  private static final int BOTTOM = 168;
  private static final int MOST_DOTS = 30;
  private static final int MOST_BARS = 200;

  /** A phone shrinks a plot to fit. The labels of a wider one would be too small, so it scrolls. */
  private static final int MAX_SHRUNK_WIDTH = 450;

  private static final int WIDTH = 1_000;
  private static final int HEIGHT = 200;

  private Svg() {}

  static String chart(String title, boolean fromZero, List<Series> lines) {
    StringBuilder out = new StringBuilder("<section class=chart><h2>" + escaped(title) + "</h2>");
    DoubleSummaryStatistics values = new DoubleSummaryStatistics();
    IntSummaryStatistics rounds = new IntSummaryStatistics();
    lines.forEach(series -> measure(series, values, rounds));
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

    StringBuilder legend = new StringBuilder();
    for (int i = 0; i < lines.size(); i++) {
      String style = STYLES.get(i);
      path(lines.get(i), style, x, y, out);
      legend.append(key(i, lines.get(i).name()));
    }
    return out + "</svg><p class=legend>" + legend + "<span>by round</span></p></section>";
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
      if (!point.joined() || series.points().size() <= MOST_DOTS) {
        dots.append('M').append(across).append(' ').append(down).append("h0");
      }
      fromAcross = across;
      fromDown = down;
    }
    out.append("'><title>" + escaped(series.name()) + "</title></path>")
        .append(dots.isEmpty() ? "" : "<path class='dots " + style + "' d='" + dots + "'/>");
  }

  /** 1, 2 or 5 times a power of ten, of which a range has at most five. */
  static double step(double range) {
    double power = Math.pow(10, Math.floor(Math.log10(range / 5)));
    return power
        * (range <= 5 * power ? 1 : range <= 10 * power ? 2 : range <= 25 * power ? 5 : 10);
  }

  static String bars(String title, Table table) {
    List<List<Object>> rows = table.rows().stream().limit(MOST_BARS).toList();
    int parts = table.heads().size();
    double most =
        rows.stream()
            .mapToDouble(row ->
                row.stream().skip(1).mapToDouble(value -> ((Number) value).doubleValue()).sum())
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

  /** The entry of a line in a legend. */
  static String key(int line, String name) {
    return "<span class="
        + STYLES.get(line)
        + ">"
        + (line % 2 == 0 ? "&#8212; " : "- - ")
        + escaped(name)
        + "</span> ";
  }

  static String text(double x, double y, String anchor, String text) {
    return format("<text text-anchor=%s x=%.1f y=%.1f>%s</text>", anchor, x, y, escaped(text));
  }

  static String line(String style, double x, double y, double toX, double toY) {
    return format("<path class='%s' d='M%.1f %.1fL%.1f %.1f'/>", style, x, y, toX, toY);
  }

  /** A section with one plot; the content and the legend are HTML. */
  static String plot(String title, int width, int height, CharSequence content, String legend) {
    return format(
        "<section class=plot><h2>%s</h2><div class='wide%6$s' tabindex=0 role=region aria-label='%1$s, to scroll'><svg width=%d viewBox='0 0 %2$d %d' role=img aria-label='%1$s'>%s</svg></div><p class=legend>%s</p></section>",
        escaped(title), width, height, content, legend, width > MAX_SHRUNK_WIDTH ? " scrolls" : "");
  }

  @SuppressWarnings("AnnotateFormatMethod")
  static String format(String pattern, Object... values) {
    return String.format(Locale.ROOT, pattern, values);
  }
}
