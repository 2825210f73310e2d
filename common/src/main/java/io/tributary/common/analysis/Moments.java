package io.tributary.common.analysis;

import java.math.BigDecimal;
import java.math.MathContext;

/**
 * The pooled mean and standard deviation of a column. No digits cancel, however far the mean is
 * from 0.
 *
 * @param deviation of a sample; 0 for fewer than two values
 */
public record Moments(double mean, double deviation) {
  /** Of the sum and the sum of squares. */
  public static final int WORDS = 2 * SumWriter.REAL_WORDS;

  /** A smaller sum of squared distances is the rounding of the words. */
  private static final double NOISE = 1e-46;

  /** The mean, which of equal values is exactly that value; 0 of none. */
  public static double meanOf(double[] values) {
    double sum = 0;
    for (double value : values) {
      sum += value - values[0];
    }
    return values.length == 0 ? 0 : values[0] + sum / values.length;
  }

  /** Writes the sum and the sum of squares of values of which none is missing. */
  public static void write(double[] values, SumWriter sums) {
    double centre = meanOf(values);
    double rest = 0;
    double squares = 0;
    for (double value : values) {
      rest += value - centre;
      squares += (value - centre) * (value - centre);
    }
    BigDecimal exactCentre = new BigDecimal(centre);
    BigDecimal sum =
        exactCentre.multiply(BigDecimal.valueOf(values.length)).add(new BigDecimal(rest));
    sums.exact(sum);
    sums.exact(sum.add(new BigDecimal(rest)).multiply(exactCentre).add(new BigDecimal(squares)));
  }

  /** The same more slowly, with totals whose bits do not depend on which site has which value. */
  public static void writeExactly(double[] values, SumWriter sums) {
    int places = SumWriter.REAL_PLACES / 2; // so that no square is rounded
    BigDecimal sum = BigDecimal.ZERO;
    BigDecimal squares = BigDecimal.ZERO;
    for (double value : values) {
      BigDecimal exact = new BigDecimal(Math.scalb(Math.rint(Math.scalb(value, places)), -places));
      sum = sum.add(exact);
      squares = squares.add(exact.multiply(exact));
    }
    sums.exact(sum);
    sums.exact(squares);
  }

  /** Reads the sums of so many values. */
  public static Moments read(long count, SumReader sums) {
    BigDecimal sum = sums.exact();
    BigDecimal n = BigDecimal.valueOf(Math.max(1, count));
    double squares = sums.exact().multiply(n).subtract(sum.pow(2)).doubleValue() / n.doubleValue();
    return new Moments(
        sum.divide(n, MathContext.DECIMAL128).doubleValue(),
        count < 2 || squares < NOISE ? 0 : Math.sqrt(squares / (count - 1)));
  }

  /** What the column is divided by to standardise it. */
  public double scale() {
    return deviation > 0 ? deviation : 1;
  }
}
