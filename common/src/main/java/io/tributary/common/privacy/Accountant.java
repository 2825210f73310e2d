package io.tributary.common.privacy;

import java.util.Collections;
import java.util.List;
import java.util.OptionalDouble;
import java.util.function.DoublePredicate;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;

/**
 * What releases cost, by Rényi differential privacy (Mironov, Talwar and Zhang, 2019; to epsilon by
 * Canonne, Kamath and Steinke, 2020). A cost is a function of the order, and costs add up. Orders
 * are whole: only there the formula holds exactly for a discrete Gaussian.
 */
public final class Accountant {
  /** Most noise that is tried. */
  public static final int MAX_NOISE = 10_000;

  /** Reports and histories list costs by these, so they must not change. */
  public static final List<Integer> ORDERS =
      IntStream.concat(
              IntStream.rangeClosed(2, 64),
              IntStream.of(72, 80, 96, 112, 128, 160, 192, 224, 256, 384, 512, 1024))
          .boxed()
          .toList();

  private Accountant() {}

  /** The cost of one step that draws each record at this rate, and adds this noise. */
  public static double cost(double rate, double sigma, int order) {
    if (rate == 1) {
      return order / (2 * sigma * sigma);
    }
    double[] terms = new double[order + 1]; // logarithms
    double binomial = order * Math.log1p(-rate);
    double largest = Double.NEGATIVE_INFINITY;
    for (int k = 0; k <= order; k++) {
      terms[k] = binomial + k * (k - 1.0) / (2 * sigma * sigma);
      largest = Math.max(largest, terms[k]);
      binomial += Math.log((order - k) * rate / ((k + 1) * (1 - rate)));
    }
    double sum = 0;
    for (double term : terms) {
      sum += Math.exp(term - largest);
    }
    return Math.max(Double.MIN_NORMAL, (largest + Math.log(sum)) / (order - 1));
  }

  /** The most that may be spent at an order. */
  public static double capacity(double epsilon, double delta, int order) {
    return epsilon - Math.log1p(-1.0 / order) + Math.log(delta * order) / (order - 1);
  }

  /** The order at which a cost gives the least epsilon. */
  public static int bestOrder(IntToDoubleFunction cost, double delta) {
    return least(order -> cost.applyAsDouble(order) - capacity(0, delta, order));
  }

  /** The epsilon of a cost. */
  public static double epsilon(IntToDoubleFunction cost, double delta) {
    int order = bestOrder(cost, delta);
    double spent = cost.applyAsDouble(order);
    return spent == 0 ? 0 : Math.max(0, spent - capacity(0, delta, order));
  }

  /** The one order at which a budget is checked: it is fixed before any release is known. */
  public static int budgetOrder(double epsilon, double delta) {
    return least(order -> -capacity(epsilon, delta, order) / order);
  }

  private static int least(IntToDoubleFunction of) {
    List<Double> values = ORDERS.stream().map(of::applyAsDouble).toList();
    return ORDERS.get(values.indexOf(Collections.min(values)));
  }

  /** The least noise, in hundredths, with which so many steps stay within epsilon. */
  public static OptionalDouble leastNoise(double epsilon, double delta, double rate, long steps) {
    return leastNoise(
        sigma -> epsilon(order -> steps * cost(rate, sigma, order), delta) <= epsilon);
  }

  /** The least hundredth that is enough, if any is. */
  public static OptionalDouble leastNoise(DoublePredicate enough) {
    int low = 0;
    int high = 100 * MAX_NOISE;
    while (high - low > 1) {
      int middle = (low + high) / 2;
      if (enough.test(middle / 100.0)) {
        high = middle;
      } else {
        low = middle;
      }
    }
    return enough.test(high / 100.0) ? OptionalDouble.of(high / 100.0) : OptionalDouble.empty();
  }
}
