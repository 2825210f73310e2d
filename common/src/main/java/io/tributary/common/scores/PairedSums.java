package io.tributary.common.scores;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.apache.commons.math3.distribution.TDistribution;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What gives a model's score, its difference from a first model's, and their intervals, without any
 * single record. The sums of sites add up to those of their union.
 *
 * <p>A record has the vector (1, n, d, n₁, d₁): the numerator and the denominator that it adds to
 * the model's score, and to the first model's. With one answer for each record, every sum is a
 * count, such as of the records that both models get right.
 *
 * @param products of each two of these values, summed over the records: the upper triangle, by rows
 */
@NullMarked
public record PairedSums(@JsonValue List<Double> products) {
  private static final int WIDTH = 5;
  private static final int LENGTH = WIDTH * (WIDTH + 1) / 2;
  private static final int OWN = 1;
  private static final int FIRST = 3;
  private static final double MAX_SUM = 1e100;

  /** A value with its 95 % interval, if the records give one. */
  public record Estimate(double value, @Nullable Interval interval) {}

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public PairedSums {
    if (products.size() != LENGTH
        || !products.stream().allMatch(sum -> sum != null && Math.abs(sum) < MAX_SUM)
        || products.getFirst() < 1) {
      throw new IllegalArgumentException("the sums of a score must be " + LENGTH + " numbers");
    }
    products = List.copyOf(products);
  }

  /** Takes the numerator and the denominator of each record, under both models. */
  public static PairedSums of(List<double[]> own, List<double[]> first) {
    double[] sums = new double[LENGTH];
    for (int record = 0; record < own.size(); record++) {
      double[] values = {
        1, own.get(record)[0], own.get(record)[1], first.get(record)[0], first.get(record)[1]
      };
      for (int i = 0; i < WIDTH; i++) {
        for (int j = i; j < WIDTH; j++) {
          sums[place(i, j)] += values[i] * values[j];
        }
      }
    }
    return new PairedSums(DoubleStream.of(sums).boxed().toList());
  }

  private static int place(int row, int column) {
    return row * WIDTH - row * (row + 1) / 2 + column;
  }

  private double product(int i, int j) {
    return products.get(place(Math.min(i, j), Math.max(i, j)));
  }

  public PairedSums plus(PairedSums other) {
    return new PairedSums(
        IntStream.range(0, LENGTH).mapToObj(i -> products.get(i) + other.products.get(i)).toList());
  }

  public long records() {
    return Math.round(products.getFirst());
  }

  private double denominator(int model) {
    return product(0, model + 1);
  }

  private double ratio(int model) {
    return denominator(model) == 0 ? 0 : product(0, model) / denominator(model);
  }

  /** Whether records can have given these sums. */
  boolean arePossible(ComparedScore score) {
    return IntStream.of(OWN, FIRST)
        .allMatch(model ->
            denominator(model) >= 0
                && ratio(model) > -1e-9
                && (!score.isAtMostOne() || ratio(model) < 1 + 1e-9));
  }

  private double value(ComparedScore score, int model) {
    double ratio = Math.clamp(ratio(model), 0, score.isAtMostOne() ? 1 : MAX_SUM);
    return score == ComparedScore.RMSE ? Math.sqrt(ratio) : ratio;
  }

  /** By the delta method: the variance of the own score less so many times the first one. */
  private double variance(ComparedScore score, double timesFirst) {
    double[] gradient = new double[WIDTH];
    for (int model : List.of(OWN, FIRST)) {
      double divisor =
          denominator(model) * (score == ComparedScore.RMSE ? 2 * value(score, model) : 1);
      gradient[model] = divisor == 0 ? 0 : (model == OWN ? 1 : -timesFirst) / divisor;
      gradient[model + 1] = -ratio(model) * gradient[model];
    }
    double sum = 0;
    double size = 0;
    for (int i = 0; i < WIDTH; i++) {
      for (int j = 0; j < WIDTH; j++) {
        sum += gradient[i] * gradient[j] * product(i, j);
        size += Math.abs(gradient[i] * gradient[j] * product(i, j));
      }
    }
    return sum <= 1e-12 * size ? 0 : sum; // less is what rounding leaves of terms that cancel
  }

  public Estimate score(ComparedScore score) {
    double value = value(score, OWN);
    return new Estimate(
        value,
        score.isShare()
            ? Interval.ofClusters(value, variance(score, 0), (double) records(), denominator(OWN))
            : student(score, value, variance(score, 0), 0));
  }

  /**
   * Returns the score less the first model's. Where two shares differ in few records, the usual
   * interval is too narrow. So it gets one record more that each model alone has right (Bonett and
   * Price, 2012).
   */
  public Estimate difference(ComparedScore score) {
    double value = value(score, OWN) - value(score, FIRST);
    if (!score.isShare()) {
      return new Estimate(value, student(score, value, variance(score, 1), -1));
    }
    double size = denominator(OWN) / (double) records();
    double[] right = {size, size};
    double[] wrong = {0, size};
    PairedSums wider = plus(of(List.of(right, wrong), List.of(wrong, right)));
    Interval normal =
        Interval.normal(wider.ratio(OWN) - wider.ratio(FIRST), Math.sqrt(wider.variance(score, 1)));
    return new Estimate(
        value,
        new Interval(Math.clamp(normal.lower(), -1, value), Math.clamp(normal.upper(), value, 1)));
  }

  /** An interval without a width would claim certainty. */
  private @Nullable Interval student(
      ComparedScore score, double value, double variance, double sign) {
    if (records() < 2 || variance == 0) {
      return null;
    }
    double degrees = records() - 1.0;
    double half =
        new TDistribution(degrees).inverseCumulativeProbability(0.975)
            * Math.sqrt(variance * (degrees + 1) / degrees);
    double max = score.isAtMostOne() ? 1 : MAX_SUM;
    return new Interval(Math.max(sign * max, value - half), Math.min(max, value + half));
  }
}
