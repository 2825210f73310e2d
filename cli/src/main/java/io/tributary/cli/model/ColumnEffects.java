package io.tributary.cli.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.Word;
import io.tributary.common.head.LastLayer;
import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.table.LogLink;
import io.tributary.common.model.table.Pieces;
import io.tributary.common.model.table.TableInputs;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What each column adds to the answer of a table's linear model. */
@NullMarked
final class ColumnEffects {
  private static final int SHOWN_COLUMNS = 50;

  /** A longer category shows its lowest and its highest values. */
  private static final int SHOWN_VALUES = 10;

  /**
   * The effect of one column.
   *
   * @param on the class whose logit it moves; null for a number
   */
  record Effect(String column, @Nullable String on, List<Point> points) {
    double span() {
      DoubleSummaryStatistics all = points.stream().mapToDouble(Point::adds).summaryStatistics();
      return all.getMax() - all.getMin();
    }
  }

  /** What one value of a column adds. If it adds to a logarithm, that is also given as a factor. */
  record Point(
      String value,
      double adds,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Double factor) {}

  private final TableConfig model;
  private final TableInputs inputs;
  private final float[] weights;
  private final @Nullable LogLink log;
  private final List<List<Effect>> byColumn;

  ColumnEffects(TableConfig model, float[] weights) {
    this.model = model;
    this.inputs = new TableInputs(model);
    this.weights = weights;
    this.log = LogLink.of(model.label());
    this.byColumn =
        IntStream.range(0, model.features().size())
            .mapToObj(f -> IntStream.range(0, model.outputs()).mapToObj(o -> effect(f, o)).toList())
            .toList();
  }

  /** Whether a model is linear, and the same at every site. */
  static boolean areKnown(TableConfig model) {
    return LastLayer.of(model).isPresent()
        && model.features().stream().allMatch(feature -> feature.scale() == null);
  }

  List<Effect> all() {
    return byColumn.stream().flatMap(List::stream).toList();
  }

  private Effect effect(int f, int output) {
    Feature feature = model.features().get(f);
    DoubleUnaryOperator adds = value -> sum(f, (float) value, output);
    Map<String, Double> places = new LinkedHashMap<>();
    double reference;
    if (feature.categorical()) {
      List<String> values = feature.values();
      IntStream.range(0, values.size()).forEach(i -> places.put(values.get(i), (double) i));
      reference = IntStream.range(0, values.size()).asDoubleStream().map(adds).average().orElse(0);
    } else {
      DoubleUnaryOperator scaled = number -> (number - feature.centre()) / feature.spread();
      for (double number : shownNumbers(feature)) {
        places.put(Word.of(number), scaled.applyAsDouble(number));
      }
      if (feature.knots() != null && feature.gap() != null) {
        places.put("missing", (double) Pieces.MISSING);
      }
      reference = adds.applyAsDouble(scaled.applyAsDouble(feature.middle()));
    }
    List<Point> points = new ArrayList<>();
    places.forEach((name, value) -> points.add(point(name, adds.applyAsDouble(value) - reference)));
    List<String> classes = model.label().classes();
    return new Effect(
        feature.name(),
        classes == null ? null : classes.get(classes.size() - model.outputs() + output),
        points);
  }

  private Point point(String value, double adds) {
    return new Point(value, adds, log == null ? null : Math.exp(adds));
  }

  private static List<Double> shownNumbers(Feature feature) {
    return feature.knots() != null
        ? feature.knots()
        : List.of(feature.middle() - feature.spread(), feature.middle() + feature.spread());
  }

  /**
   * Returns what a feature's value adds to one output. With several classes, the mean over the
   * classes is subtracted, because a softmax sees only differences.
   */
  private double sum(int f, float value, int output) {
    float[] vector = new float[inputs.width()];
    inputs.write(f, value, vector);
    int outputs = model.outputs();
    double sum = 0;
    for (int i = inputs.place(f); i < inputs.place(f + 1); i++) {
      for (int other = 0; vector[i] != 0 && other < outputs; other++) {
        double share = (other == output ? 1 : 0) - (outputs > 1 ? 1.0 / outputs : 0);
        sum += share * vector[i] * weights[i * outputs + other];
      }
    }
    return sum * (log == null ? model.label().column().spread() : log.rate());
  }

  /** Prints a line for each column, the strongest first. */
  void print(PrintWriter out) {
    List<String> classes = model.label().classes();
    out.printf(
        "%s %s, against the middle of a number or the mean over a category's values:%n",
        log == null ? "What each column adds to" : "By what factor each column multiplies",
        OneLine.of(
            classes == null
                ? model.label().name()
                : classes.size() == 2
                    ? "the log-odds of " + classes.get(1)
                    : "the logit of the class that it moves most"));
    Comparator<Effect> bySpan = Comparator.comparingDouble(Effect::span);
    List<Effect> shown =
        byColumn.stream()
            .map(effects -> effects.stream().max(bySpan).orElseThrow())
            .sorted(bySpan.reversed())
            .limit(SHOWN_COLUMNS)
            .toList();
    int width = shown.stream().mapToInt(effect -> name(effect).length()).max().orElse(1);
    for (Effect effect : shown) {
      out.printf(
          "  %s%s  %s%n", name(effect), " ".repeat(width - name(effect).length()), line(effect));
    }
    if (shown.size() < byColumn.size()) {
      out.printf("  and %d weaker columns%n", byColumn.size() - shown.size());
    }
    out.println(
        "These effects are shrunk, and shared among related columns, so they are no odds ratios for a paper. --output json has all of them.");
  }

  private String name(Effect effect) {
    return effect.column() + (model.outputs() > 1 ? " (" + effect.on() + ")" : "");
  }

  private String line(Effect effect) {
    List<Point> points = effect.points();
    double unit = Math.pow(10, Math.floor(Math.log10(model.label().column().spread())) - 2);
    if (points.size() <= SHOWN_VALUES) {
      return line(points, unit);
    }
    List<Point> sorted = points.stream().sorted(Comparator.comparingDouble(Point::adds)).toList();
    int side = SHOWN_VALUES / 3;
    return "%s, %d more, %s"
        .formatted(
            line(sorted.subList(0, side), unit),
            sorted.size() - 2 * side,
            line(sorted.subList(sorted.size() - side, sorted.size()), unit));
  }

  private static String line(List<Point> points, double unit) {
    return points.stream()
        .map(point -> {
          if (point.factor() != null) {
            return String.format(Locale.ROOT, "%s: x%.3g", point.value(), point.factor());
          }
          BigDecimal rounded =
              BigDecimal.valueOf(Math.round(point.adds() / unit))
                  .multiply(new BigDecimal(unit, new MathContext(1)));
          return point.value()
              + ": "
              + (rounded.signum() > 0 ? "+" : "")
              + (rounded.signum() == 0 ? "0" : rounded.toPlainString());
        })
        .collect(Collectors.joining(", "));
  }
}
