package io.tributary.common.page;

import static io.tributary.common.page.Html.escaped;
import static io.tributary.common.page.Sheet.number;

import io.tributary.common.page.Sheet.Point;
import io.tributary.common.page.Sheet.Series;
import java.util.DoubleSummaryStatistics;
import java.util.IntSummaryStatistics;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Curves by round, as wide as the page, with a legend that names each and gives its last value. The
 * curves stretch with the page, while the labels keep their size.
 *
 * @param pooled whether the first line sums up the others, and is drawn heavier
 * @param lines an empty one is not drawn but uses up its colour, so that several charts agree
 */
@NullMarked
public record LargeChart(String title, String caption, boolean pooled, List<Series> lines)
    implements Sheet.Drawing {
  /** As many as the style sheet has. Further lines repeat them with dashes. */
  public static final int COLOURS = 8;

  private static final int UNITS = 1_000;
  private static final int MAX_DOTS = 30;

  /** The values run from {@code low} to {@code high} times {@code step}. */
  private record Axes(int first, int last, double step, long low, long high) {
    static Axes around(List<Point> points) {
      IntSummaryStatistics rounds = points.stream().mapToInt(Point::round).summaryStatistics();
      DoubleSummaryStatistics values =
          points.stream().mapToDouble(Point::value).summaryStatistics();
      double step =
          Svg.step(
              Math.max(
                  values.getMax() - values.getMin(),
                  Math.max(1e-6, Math.abs(values.getMax()) / 100)));
      long low = (long) Math.floor(values.getMin() / step);
      return new Axes(
          rounds.getMin(),
          Math.max(rounds.getMax(), rounds.getMin() + 1),
          step,
          low,
          Math.max(low + 1, (long) Math.ceil(values.getMax() / step)));
    }

    long x(int round) {
      return Math.round((double) UNITS * (round - first) / (last - first));
    }

    long y(double value) {
      return Math.round(UNITS * (high - value / step) / (high - low));
    }

    String labels() {
      StringBuilder out = new StringBuilder();
      for (long tick = low; tick <= high; tick++) {
        out.append(
            "<line x2=100%% y1=%1$s%% y2=%1$s%% /><text text-anchor=end x=-8 dy=4 y=%1$s%%>%2$s</text>"
                .formatted(100.0 * y(tick * step) / UNITS, number(tick * step)));
      }
      int every = (int) Math.max(1, Svg.step(last - first));
      for (int round = (first + every - 1) / every * every; round <= last; round += every) {
        out.append(
            "<text text-anchor=middle x=%s%% y=100%% dy=18>%s</text>"
                .formatted(100.0 * x(round) / UNITS, round));
      }
      return out + "<text text-anchor=middle x=50% y=100% dy=34>round</text>";
    }
  }

  @Override
  public String html() {
    String head = "<section class=curves><h2>" + escaped(title) + "</h2>";
    List<Point> all = lines.stream().flatMap(line -> line.points().stream()).toList();
    if (all.isEmpty()) {
      return head + "<p>None yet.</p></section>";
    }
    Axes axes = Axes.around(all);
    StringBuilder curves = new StringBuilder();
    StringBuilder legend = new StringBuilder();
    for (int i = 0; i < lines.size(); i++) {
      if (!lines.get(i).points().isEmpty()) {
        // The first lies on top, but must not hide where a site comes back.
        String gaps =
            pooled && i > 0 && lines.get(i).points().size() <= MAX_DOTS
                ? gaps(lines.get(i), axes)
                : "";
        curves.insert(
            gaps.isEmpty() ? 0 : curves.length(), curve(lines.get(i), style(i), gaps, axes));
        legend.append(key(lines.get(i), style(i), axes));
      }
    }
    return head
        + "<div class=canvas><svg role=img aria-label='%s by round'>%s<svg viewBox='0 0 %s %3$s' preserveAspectRatio=none>%s</svg></svg></div><ul>%s</ul><p class=legend>%s</p></section>"
            .formatted(escaped(title), axes.labels(), UNITS, curves, legend, escaped(caption));
  }

  private String style(int line) {
    int place = pooled ? line - 1 : line;
    return place < 0 ? "pooled" : "colour-" + place % COLOURS + " dash-" + place / COLOURS;
  }

  /** A dotted line over each absence, which ends in a large dot. */
  private static String gaps(Series line, Axes axes) {
    StringBuilder out = new StringBuilder();
    for (int i = 1; i < line.points().size(); i++) {
      Point from = line.points().get(i - 1);
      Point to = line.points().get(i);
      if (!to.joined()) {
        String place = axes.x(to.round()) + " " + axes.y(to.value());
        out.append(
            "<path class=absent d='M"
                + axes.x(from.round())
                + " "
                + axes.y(from.value())
                + "L"
                + place
                + "'/><path class='dots back' d='M"
                + place
                + "h.01'/>");
      }
    }
    return out.toString();
  }

  private static String curve(Series line, String style, String gaps, Axes axes) {
    StringBuilder path = new StringBuilder();
    StringBuilder dots = new StringBuilder();
    for (Point point : line.points()) {
      String place = axes.x(point.round()) + " " + axes.y(point.value());
      path.append(point.joined() && !path.isEmpty() ? 'L' : 'M').append(place);
      if (!point.joined() || line.points().size() <= MAX_DOTS) {
        dots.append('M').append(place).append("h.01");
      }
    }
    return "<g class='%s'><title>%s</title><path d='%s'/><path class=dots d='%s'/>%s</g>"
        .formatted(style, escaped(line.name()), path, dots, gaps);
  }

  private static String key(Series line, String style, Axes axes) {
    Point last = line.points().get(line.points().size() - 1);
    return "<li><svg aria-hidden=true class='%s'><path d='M2 6H26'/></svg><span>%s</span> <small>%s%s</small>"
        .formatted(
            style,
            escaped(line.name()),
            number(last.value()),
            last.round() < axes.last() ? " in round " + last.round() : "");
  }
}
