package io.tributary.common.page;

import io.tributary.common.config.OneLine;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Estimates with their intervals, beside the line of no effect.
 *
 * @param ratios whether the values are logarithms of ratios, which the axis then shows
 */
public record ForestPlot(String title, String axis, boolean ratios, List<Row> rows)
    implements Sheet.Drawing {
  private static final int WIDTH = 900;
  private static final int LEFT = 250;
  private static final int RIGHT = 660;
  private static final int ROW_HEIGHT = 24;
  private static final int CHARACTER_WIDTH = 7;
  private static final int NAME_CHARACTERS = 32;
  private static final int TICK_DISTANCE = 44;

  /** An interval is cut at a ratio of 1,000, so that it does not flatten all others. */
  private static final double MOST_LOG_RATIO = Math.log(1_000);

  /** One estimate, with the text at its right. */
  public record Row(String name, double estimate, double lower, double upper, String text) {}

  @Override
  public String html() {
    double bound = ratios ? MOST_LOG_RATIO : Double.MAX_VALUE;
    double least = Math.max(-bound, rows.stream().mapToDouble(Row::lower).reduce(0, Math::min));
    double most = Math.min(bound, rows.stream().mapToDouble(Row::upper).reduce(0, Math::max));
    double span = most > least ? most - least : 1;
    DoubleUnaryOperator x =
        value -> LEFT + (RIGHT - LEFT) * Math.max(0, Math.min(1, (value - least) / span));
    int bottom = ROW_HEIGHT * rows.size() + 6;
    StringBuilder out = new StringBuilder();
    List<Double> labelled = new ArrayList<>();
    for (double tick : ticks(least, span)) {
      double value = ratios ? Math.log(tick) : tick;
      double at = x.applyAsDouble(value);
      if (value >= least
          && value <= most
          && labelled.stream().allMatch(other -> Math.abs(other - at) >= TICK_DISTANCE)) {
        labelled.add(at);
        out.append(Svg.line(value == 0 ? "sixth" : "grid", at, 0, at, bottom))
            .append(Svg.text(at, bottom + 16, "middle", Sheet.number(tick)));
      }
    }
    for (int i = 0; i < rows.size(); i++) {
      Row row = rows.get(i);
      double y = ROW_HEIGHT * (i + 0.5);
      double at = x.applyAsDouble(row.estimate());
      out.append(Svg.text(0, y + 4, "start", OneLine.of(row.name(), NAME_CHARACTERS)))
          .append(
              Svg.line("main", x.applyAsDouble(row.lower()), y, x.applyAsDouble(row.upper()), y))
          .append(Math.abs(row.estimate()) > bound ? "" : Svg.line("dots main", at, y, at, y))
          .append(row.lower() < least ? Svg.text(LEFT, y + 4, "end", "<") : "")
          .append(row.upper() > most ? Svg.text(RIGHT, y + 4, "start", ">") : "")
          .append(Svg.text(RIGHT + 20, y + 4, "start", row.text()));
    }
    out.append(
        Svg.text(
            (LEFT + RIGHT) / 2.0, bottom + 34, "middle", axis + (ratios ? ", log scale" : "")));
    int longest = rows.stream().mapToInt(row -> row.text().length()).max().orElse(0);
    int width = Math.max(WIDTH, RIGHT + 20 + CHARACTER_WIDTH * longest);
    return Svg.plot(title, width, bottom + 40, out, "The dashed line is no effect.");
  }

  /** Round numbers for the axis, the most wanted first. */
  private List<Double> ticks(double least, double span) {
    if (ratios && span > Math.log(5)) {
      return Stream.of(1.0, 10.0, 100.0, 1_000.0, 2.0, 5.0, 20.0, 50.0)
          .flatMap(ratio -> Stream.of(ratio, 1 / ratio))
          .toList();
    }
    double step = Svg.step(ratios ? Math.exp(least + span) - Math.exp(least) : span);
    return IntStream.rangeClosed(0, 5)
        .flatMap(i -> IntStream.of(i, -i))
        .mapToObj(i -> (ratios ? 1 : 0) + i * step)
        .toList();
  }
}
