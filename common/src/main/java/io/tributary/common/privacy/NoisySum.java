package io.tributary.common.privacy;

import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The sum of one private step: each record's gradient is clipped to a length below 1, the sum is
 * rounded to whole numbers, and then noise is added. Values are those of the trainable tensors, one
 * behind the other. Confined to one thread.
 */
public final class NoisySum {
  /** Leaves room for the rounding of doubles. */
  public static final double LENGTH = 1 - 0x1p-20;

  private final double[] sum;
  private final double kappa;
  private final double scale;
  private final long spread;

  /**
   * An empty sum.
   *
   * @param kappa added to each norm: a gradient much shorter than this is not stretched to full
   *     length
   * @param sigma the noise, in times what one record can add
   */
  public NoisySum(int values, double kappa, double sigma) {
    this.sum = new double[values];
    this.kappa = kappa;
    this.scale = scale(values);
    this.spread = spread(values, sigma);
  }

  /** Returns how many whole units make 1: the least power of two from 100 √values on. */
  public static double scale(int values) {
    double scale = 1;
    while (scale * scale < 10_000.0 * values) {
      scale *= 2;
    }
    return scale;
  }

  /** The parameter of the discrete Gaussian. */
  public static long spread(int values, double sigma) {
    return (long) Math.ceil(sigma * (scale(values) + Math.sqrt(values)));
  }

  /** The factor of a record whose gradient has this sum of squares; 0 if that is not finite. */
  public double factor(double squares) {
    return Double.isFinite(squares) ? LENGTH / (Math.sqrt(squares) + kappa) : 0;
  }

  /** The same for a record that is clipped by its {@link #residualShare}. */
  public double factor(double squares, double residualShare) {
    return factor(squares / (residualShare * residualShare));
  }

  /** The sum of the squares of some values. */
  public static double squares(float[] values, int from, int to) {
    // Four sums side by side: one would wait for each addition, and the order stays fixed.
    double a = 0;
    double b = 0;
    double c = 0;
    double d = 0;
    int i = from;
    for (; i + 3 < to; i += 4) {
      a += (double) values[i] * values[i];
      b += (double) values[i + 1] * values[i + 1];
      c += (double) values[i + 2] * values[i + 2];
      d += (double) values[i + 3] * values[i + 3];
    }
    for (; i < to; i++) {
      a += (double) values[i] * values[i];
    }
    return (a + b) + (c + d);
  }

  /** Clips and adds a record's gradient, which is a flat vector of the whole layout. */
  public void addRecord(Layout layout, float[] gradient) {
    addRecord(layout, gradient, 1, 1);
  }

  /** The same with a {@link #residualShare}, and a weight of at most 1 after clipping. */
  public void addRecord(Layout layout, float[] gradient, double weight, double residualShare) {
    List<TensorSpec> trained = layout.trainableTensors();
    double factor =
        factor(
            trained.stream()
                .mapToDouble(tensor -> squares(gradient, (int) tensor.offset(), (int) tensor.end()))
                .sum(),
            residualShare);
    int at = 0;
    for (TensorSpec tensor : trained) {
      add(at, weight * factor, gradient, (int) tensor.offset(), (int) tensor.end());
      at += tensor.size();
    }
  }

  /** Adds a part of a record's gradient, times at most its {@link #factor}. */
  public void add(int at, double factor, float[] values, int from, int to) {
    if (factor != 0) { // else the values may be NaN
      for (int i = from; i < to; i++) {
        sum[at + i - from] += factor * values[i];
      }
    }
  }

  /**
   * The sum of the squares of a dense layer's gradient, from its input and the gradient at its
   * output.
   */
  public static double denseSquares(float[] input, float[] slope) {
    return squares(slope, 0, slope.length) * (squares(input, 0, input.length) + 1);
  }

  /** Adds that gradient without storing it: the matrix (inputs, outputs), and the bias. */
  public void addDense(int matrix, int bias, double factor, float[] input, float[] slope) {
    if (factor == 0) {
      return;
    }
    if (slope.length <= 2) { // the inner loop is the long one
      for (int o = 0; o < slope.length; o++) {
        double scaled = factor * slope[o];
        for (int i = 0; i < input.length; i++) {
          sum[matrix + i * slope.length + o] += scaled * input[i];
        }
      }
    } else {
      for (int i = 0; i < input.length; i++) {
        add(matrix + i * slope.length, factor * input[i], slope, 0, slope.length);
      }
    }
    add(bias, factor, slope, 0, slope.length);
  }

  /**
   * Returns one value with its noise, and empties its place. Rounding comes first: noise on a sum
   * that is not whole would show its low bits.
   */
  public double take(int at, SecretStream noise) {
    return takeWhole(at, noise) / scale;
  }

  /** The same in whole units of 1 / {@link #scale}. */
  public long takeWhole(int at, SecretStream noise) {
    long whole = (long) Math.rint(scale * sum[at]);
    sum[at] = 0;
    return whole + noise.gaussian(spread);
  }

  /** A copy of the sum before its noise, for tests and audits; it must never leave. */
  public double[] exact() {
    return sum.clone();
  }

  /**
   * Returns a sum with its noise. The caller has clipped each record's part of it to {@link
   * #LENGTH}.
   */
  public static double[] withNoise(double[] clipped, double sigma, SecretStream noise) {
    NoisySum noisy = new NoisySum(clipped.length, 0, sigma);
    System.arraycopy(clipped, 0, noisy.sum, 0, clipped.length);
    return IntStream.range(0, clipped.length).mapToDouble(at -> noisy.take(at, noise)).toArray();
  }

  /**
   * Returns a record's residual as a share of the largest that its prediction allows, from its
   * cross-entropy. Clipping by that largest one treats all labels alike. Clipping by its own would
   * shrink a rare class most, and so lower every risk.
   */
  public static double residualShare(double loss) {
    // It is never 0, so that a record which is answered perfectly takes as long as any.
    return loss > 1e-6 ? Math.min(1, Math.expm1(loss)) : 1e-6;
  }
}
