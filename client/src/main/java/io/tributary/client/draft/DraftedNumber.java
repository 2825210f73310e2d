package io.tributary.client.draft;

import io.tributary.common.config.Word;
import io.tributary.common.model.Feature;
import io.tributary.common.model.Label;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Drafts how a model reads a column of numbers. A job goes to every site, so it gets round numbers
 * near the table's quantiles, and never these themselves. The numbers of the few persons at either
 * end count as the next person's.
 */
@NullMarked
final class DraftedNumber {
  /** A table with fewer rows for each column gets only three knots. */
  private static final int ROWS_A_COLUMN = 30;

  /** The rows beyond an outer knot, unless they are over a twentieth of all. */
  private static final double ROWS_A_TAIL = 20;

  /** A label that is more skewed gets a logarithmic link. */
  private static final double MAX_SKEWNESS = 1;

  private final Persons persons;
  private final double[] byRow;
  private final double[] sorted;

  DraftedNumber(ColumnProfile column) {
    persons = column.persons();
    byRow = DoubleStream.of(column.amountsByRow()).map(DraftedNumber::bounded).toArray();
    double[] lows = persons.smallest(byRow);
    double[] negatedHighs = persons.smallest(negated(byRow));
    if (lows.length < persons.min()) {
      sorted = new double[] {0};
      return;
    }
    int rank = Math.min(persons.min(), (lows.length + 1) / 2) - 1;
    double low = lows[rank];
    double high = -negatedHighs[rank];
    double spread = -negatedHighs[lows.length / 4] - lows[lows.length / 4];
    if (lows.length < 3 * persons.min() && spread > 0) {
      // The two are then so close that rounding by their distance would hardly change them.
      double step = Math.pow(10, Math.ceil(Math.log10(spread / 2)));
      sorted =
          new double[] {
            bounded(Math.floor(low / step) * step), bounded(Math.ceil(high / step) * step)
          };
    } else {
      sorted =
          DoubleStream.of(byRow)
              .filter(Double::isFinite)
              .map(number -> Math.max(low, Math.min(high, number)) + 0)
              .sorted()
              .toArray();
    }
  }

  private static double bounded(double number) {
    return Math.max(-Feature.MAX_NUMBER, Math.min(Feature.MAX_NUMBER, number)) + 0;
  }

  /** The largest number but for those of a few persons. It must be rounded before it is shown. */
  double high() {
    return quantile(1);
  }

  /** Returns some of the numbers without the extremes of a few persons. NaN stays. */
  double[] limited(double[] numbers) {
    return DoubleStream.of(numbers).map(x -> Math.max(quantile(0), Math.min(high(), x))).toArray();
  }

  boolean isConstant() {
    return quantile(0) == high();
  }

  /** Returns the keys of a feature in a table with so many columns. */
  String feature(int columns) {
    double[] exact = withoutLonely(shares(columns).map(this::quantile).distinct().toArray());
    if (exact.length == 1) {
      exact = DoubleStream.of(exact[0], usualException(exact[0])).sorted().toArray();
    }
    List<Double> knots = new ArrayList<>();
    double gap = 0;
    for (int i = 0; i < exact.length; i++) {
      double room =
          Math.min(
              i == 0 ? Double.MAX_VALUE : exact[i] - exact[i - 1],
              i == exact.length - 1 ? Double.MAX_VALUE : exact[i + 1] - exact[i]);
      double knot = roundest(exact[i], room / 4);
      gap = exact[i] <= quantile(0.5) ? knot : gap;
      if (knots.isEmpty()
          || (float) knot - knots.get(knots.size() - 1).floatValue() >= Float.MIN_NORMAL) {
        knots.add(knot);
      }
    }
    if (knots.size() == 1) { // the numbers differ by less than a model can tell
      knots = List.of(Math.min(0, knots.get(0)) - 1, Math.max(0, knots.get(0)));
    }
    return "knots: %s, gap: %s".formatted(knots.stream().map(Word::of).toList(), Word.of(gap));
  }

  /** Drops an inner quantile that is the nearest one for only a few persons. */
  private double[] withoutLonely(double[] all) {
    return IntStream.range(0, all.length)
        .filter(i ->
            i == 0
                || i == all.length - 1
                || persons.areMany(row ->
                    2 * byRow[row] >= all[i - 1] + all[i] && 2 * byRow[row] <= all[i] + all[i + 1]))
        .mapToDouble(i -> all[i])
        .toArray();
  }

  private DoubleStream shares(int columns) {
    if (sorted.length < ROWS_A_COLUMN * columns) {
      return DoubleStream.of(0.05, 0.5, 0.95);
    }
    double tail = Math.max(0.005, Math.min(0.04, ROWS_A_TAIL / sorted.length));
    // A ramp over fewer rows than the tail beside it would take the tail's effect, as a step.
    return 2 * tail > 0.05
        ? DoubleStream.of(tail, 0.25, 0.5, 0.75, 1 - tail)
        : DoubleStream.of(tail, 0.05, 0.25, 0.5, 0.75, 0.95, 1 - tail);
  }

  /** Returns a label's range. It has room for usual extremes, but does not cross 0 for that. */
  String range() {
    double low = quantile(0);
    double margin = (high() > low ? high() - low : Math.max(1, Math.abs(low))) / 2;
    double power = Math.pow(10, Math.floor(Math.log10(margin)));
    // A job takes no narrower range.
    double step = Math.max(5 * power <= margin ? 5 * power : power, 10 / Feature.MAX_NUMBER);
    double from = low < 0 ? low - margin : Math.max(0, low - margin);
    return "range: [%s, %s]"
        .formatted(
            Word.of(bounded(Math.floor(from / step) * step)),
            Word.of(bounded(Math.ceil((high() + margin) / step) * step)));
  }

  /**
   * Returns a label's scaling and link. Noise and learning rates are made for a deviation of 1,
   * which the extremes of a skewed label would not give.
   */
  String label(Optional<Label.Link> link) {
    double low = quantile(0.005);
    double high = quantile(0.995);
    double[] bulk = DoubleStream.of(sorted).map(x -> Math.max(low, Math.min(high, x))).toArray();
    double mean = DoubleStream.of(bulk).average().orElseThrow();
    double deviation =
        Math.sqrt(DoubleStream.of(bulk).map(x -> (x - mean) * (x - mean)).average().orElseThrow());
    // A logarithm needs a mean that is not rounded to 0.
    double size = link.equals(Optional.of(Label.Link.LOG)) ? Math.min(mean, deviation) : deviation;
    String scaling =
        size < 2 / Feature.MAX_NUMBER
            ? ""
            : ", mean: %s, deviation: %s"
                .formatted(
                    Word.of(roundest(mean, size / 10)),
                    Word.of(roundest(deviation, deviation / 10)));
    return scaling + link.map(kind -> ", link: " + kind).orElse("");
  }

  /**
   * Returns the link of a label that at most a few persons have below zero. Each person counts once
   * towards its skewness. In a small table it would rest on too few, so that gets none.
   */
  Optional<Label.Link> link() {
    double[] lows = persons.smallest(byRow);
    if (persons.min() < Persons.MIN_SHARING
        || lows.length < 3 * Persons.MIN_SHARING
        || quantile(0) < 0) {
      return Optional.empty();
    }
    boolean skewed = isSkewed(lows) || isSkewed(negated(persons.smallest(negated(byRow))));
    return Optional.of(skewed ? Label.Link.LOG : Label.Link.NON_NEGATIVE);
  }

  private boolean isSkewed(double[] numbers) {
    double[] bulk = limited(numbers);
    double mean = DoubleStream.of(bulk).average().orElseThrow();
    IntToDoubleFunction moment =
        power -> DoubleStream.of(bulk).map(x -> Math.pow(x - mean, power)).sum() / bulk.length;
    return !isConstant()
        && moment.applyAsDouble(3) > MAX_SKEWNESS * Math.pow(moment.applyAsDouble(2), 1.5);
  }

  private static double[] negated(double[] numbers) {
    return DoubleStream.of(numbers).map(x -> -x).toArray();
  }

  private double quantile(double share) {
    return sorted[(int) Math.round(share * (sorted.length - 1))];
  }

  /**
   * Returns the median of the other numbers in a column that is nearly constant. Without any, it
   * makes one up.
   */
  private double usualException(double usual) {
    double[] others = DoubleStream.of(sorted).filter(number -> number != usual).toArray();
    return others.length == 0 ? (usual == 0 ? 1 : 0) : others[others.length / 2];
  }

  /** Returns the number with the fewest digits within a distance. It is never beyond the bounds. */
  private static double roundest(double number, double within) {
    BigDecimal exact = new BigDecimal(Float.toString((float) number));
    for (int places = -15; ; places++) {
      double rounded = exact.setScale(places, RoundingMode.HALF_EVEN).doubleValue();
      if (Math.abs(rounded - exact.doubleValue()) <= within) {
        return rounded;
      }
    }
  }
}
