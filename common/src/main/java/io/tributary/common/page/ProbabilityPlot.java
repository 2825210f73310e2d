package io.tributary.common.page;

import java.util.List;

/** Up to {@link Sheet.Chart#MOST_LINES} curves of probabilities, with their intervals. */
public record ProbabilityPlot(
    String title, Kind kind, String across, String up, List<Curve> curves, String caption)
    implements Sheet.Drawing {
  private static final int LEFT = 64;
  private static final int TOP = 10;
  private static final int BOTTOM = 290;
  private static final int LINE_HEIGHT = 17;

  /** How the points are drawn. */
  public enum Kind {
    /** Steps within a band, over time. */
    SURVIVAL,
    /** Dots with bars, over time: steps would suggest that nothing happened in between. */
    THINNED_SURVIVAL,
    /** Dots with bars, beside the diagonal. */
    CALIBRATION,
    /** A line through the points, beside the diagonal. */
    ROC
  }

  /** A probability and its interval at one place. */
  public record Point(double at, double value, double lower, double upper) {}

  /** A number at risk, as it is printed under the plot. */
  public record AtRisk(double at, String text) {}

  /** Points from left to right. Numbers at risk are evenly spaced from 0, alike for all curves. */
  public record Curve(String name, List<Point> points, List<AtRisk> atRisk) {
    /** A curve that is not over time. */
    public Curve(String name, List<Point> points) {
      this(name, points, List.of());
    }
  }

  /** From 0 to a round number. */
  private record Axis(double step, int steps, int from, int to) {
    static Axis upTo(double most, int from, int to) {
      double end = most > 0 ? most : 1;
      double step =
          Svg.step(end * (BOTTOM - TOP) / Math.abs(to - from)); // more ticks if it is long

      return new Axis(step, (int) Math.ceil(end / step), from, to);
    }

    double place(double value) {
      return from + (to - from) * value / (step * steps);
    }
  }

  @Override
  public String html() {
    boolean survival = kind == Kind.SURVIVAL || kind == Kind.THINNED_SURVIVAL;
    int right = LEFT + (BOTTOM - TOP) * (survival ? 2 : 1);
    double most =
        curves.stream()
            .flatMap(curve -> curve.points().stream())
            .mapToDouble(point -> survival ? point.at() : Math.max(point.at(), point.upper()))
            .reduce(0, Math::max);
    List<AtRisk> ticks = curves.isEmpty() ? List.of() : curves.get(0).atRisk();
    Axis x =
        ticks.size() < 2
            ? Axis.upTo(most, LEFT, right)
            : new Axis(
                ticks.get(1).at(),
                Math.max(ticks.size() - 1, (int) Math.ceil(most / ticks.get(1).at() - 1e-9)),
                LEFT,
                right);
    Axis y = Axis.upTo(survival ? 1 : most, BOTTOM, TOP);
    StringBuilder out =
        axes(x, y).append(survival ? "" : Svg.line("sixth", LEFT, BOTTOM, right, TOP));
    StringBuilder legend = new StringBuilder();
    for (int i = 0; i < curves.size(); i++) {
      List<Point> points = curves.get(i).points();
      out.append(
          kind == Kind.SURVIVAL
              ? steps(points, Svg.STYLES.get(i), x, y)
              : dots(points, Svg.STYLES.get(i), x, y));
      for (int at = 1; kind == Kind.ROC && at < points.size(); at++) {
        Point from = points.get(at - 1);
        Point to = points.get(at);
        out.append(
            Svg.line(
                Svg.STYLES.get(i),
                x.place(from.at()),
                y.place(from.value()),
                x.place(to.at()),
                y.place(to.value())));
      }
      legend.append(Svg.key(i, curves.get(i).name()));
    }
    int height = BOTTOM + 42;
    for (int i = 0; !ticks.isEmpty() && i < curves.size(); i++, height += 2 * LINE_HEIGHT + 6) {
      out.append(atRisk(i, x, height + LINE_HEIGHT));
    }
    return Svg.plot(title, right + 24, height, out, legend + Html.escaped(caption));
  }

  private String atRisk(int curve, Axis x, int top) {
    StringBuilder out =
        new StringBuilder(
                Svg.line("dots " + Svg.STYLES.get(curve), LEFT - 22, top - 4, LEFT - 22, top - 4))
            .append(Svg.text(LEFT - 12, top, "start", "at risk, " + curves.get(curve).name()));
    for (AtRisk count : curves.get(curve).atRisk()) {
      out.append(Svg.text(x.place(count.at()), top + LINE_HEIGHT, "middle", count.text()));
    }
    return out.toString();
  }

  private StringBuilder axes(Axis x, Axis y) {
    StringBuilder out = new StringBuilder();
    for (int i = 0; i <= x.steps(); i++) {
      double at = x.place(i * x.step());
      out.append(Svg.line("grid", at, TOP, at, BOTTOM))
          .append(Svg.text(at, BOTTOM + 18, "middle", Sheet.number(i * x.step())));
    }
    for (int i = 0; i <= y.steps(); i++) {
      double at = y.place(i * y.step());
      out.append(Svg.line("grid", LEFT, at, x.to(), at))
          .append(Svg.text(LEFT - 8, at + 4, "end", Sheet.number(i * y.step())));
    }
    return out.append(Svg.text((LEFT + x.to()) / 2.0, BOTTOM + 36, "middle", across))
        .append(
            "<g transform='rotate(-90)'>"
                + Svg.text(-(TOP + BOTTOM) / 2.0, 12, "middle", up)
                + "</g>");
  }

  private static String steps(List<Point> points, String style, Axis x, Axis y) {
    StringBuilder line = new StringBuilder();
    StringBuilder band = new StringBuilder();
    Point before = new Point(0, 1, 1, 1);
    for (Point point : points) {
      line.append(Svg.format("H%.1fV%.1f", x.place(point.at()), y.place(point.value())));
      band.append(
          Svg.format(
              "M%.1f %.1fH%.1fV%.1fH%1$.1fZ",
              x.place(before.at()),
              y.place(before.upper()),
              x.place(point.at()),
              y.place(before.lower())));
      before = point;
    }
    double end = x.place(before.at()); // the last interval has no width to be shaded in
    band.append(
        Svg.format("M%.1f %.1fh6V%.1fh-6Z", end, y.place(before.upper()), y.place(before.lower())));
    return Svg.format(
        "<path class='band %s' d='%s'/><path class=%1$s d='M%d %d%s'/>",
        style, band, LEFT, TOP, line);
  }

  private static String dots(List<Point> points, String style, Axis x, Axis y) {
    StringBuilder out = new StringBuilder();
    for (Point point : points) {
      double at = x.place(point.at());
      out.append(Svg.line(style, at, y.place(point.lower()), at, y.place(point.upper())))
          .append(
              Svg.line("dots " + style, at, y.place(point.value()), at, y.place(point.value())));
    }
    return out.toString();
  }
}
