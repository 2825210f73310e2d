package io.tributary.common.algorithm;

import java.util.Arrays;

/**
 * Adds the same tile of many updates in fixed point; the aggregator's innermost loop.
 *
 * <p>One tile is reused for all tiles of a model, so memory depends on the tile alone. Not
 * thread-safe: one folding thread owns it.
 */
public final class FixedPointSum {
  private final FixedPoint format;
  private final long[] sums;
  private int length;

  /** Makes room for tiles of up to {@code capacity} values. */
  public FixedPointSum(FixedPoint format, int capacity) {
    this(format, new long[capacity], 0);
  }

  private FixedPointSum(FixedPoint format, long[] sums, int length) {
    this.format = format;
    this.sums = sums;
    this.length = length;
  }

  /** Goes on with the caller's sums, in place. */
  public static FixedPointSum into(FixedPoint format, long[] sums) {
    return new FixedPointSum(format, sums, sums.length);
  }

  /** Starts a tile of {@code length} values at zero. */
  public void reset(int length) {
    if (length < 0 || length > sums.length) {
      throw new IllegalArgumentException(
          "tile length is " + length + " but the capacity is " + sums.length);
    }
    this.length = length;
    Arrays.fill(sums, 0, length, 0);
  }

  /** Adds one site's values of this tile, {@code deltas[0 .. length)}, times its weight. */
  public void add(float[] deltas, long weight) {
    addScaled(deltas, weight, 1);
  }

  /**
   * Adds one site's values of this tile, times its weight and a factor.
   *
   * @param deltas values {@code [0 .. length)}, within the format's bounds
   * @param weight at least 1, within the format's bounds
   * @param factor from 0 to 1; goes into the weight, so there is one rounding to an integer
   */
  public void addScaled(float[] deltas, long weight, double factor) {
    if (!(factor >= 0 && factor <= 1)) {
      throw new IllegalArgumentException("factor is " + factor + " but must be 0 to 1");
    }
    add(deltas, format.multiplier(weight) * factor, sums, length);
  }

  /**
   * Adds q = rint(delta · multiplier): with a factor of 1 the integer of {@link
   * FixedPoint#quantise}.
   *
   * <p>If you're tempted to replace rint and the cast by the addition of 1.5 · 2^52 and a look at
   * the bits: it was measured. On Java 17 the trick saves a fifth at best; on Java 25, with
   * AVX-512, this loop is twice as fast and the trick takes twice as long as it. It would also need
   * this loop for |q| ≥ 2^51, which the format allows.
   */
  private static void add(float[] deltas, double multiplier, long[] sums, int length) {
    for (int i = 0; i < length; i++) {
      sums[i] += (long) Math.rint(deltas[i] * multiplier);
    }
  }

  /** Writes the mean of this tile to {@code out}. */
  public void mean(long totalWeight, double[] out) {
    if (totalWeight < 1) {
      throw new IllegalArgumentException("total weight is " + totalWeight + " but must be above 0");
    }
    for (int i = 0; i < length; i++) {
      out[i] = format.mean(sums[i], totalWeight);
    }
  }

  /** The raw sum of value {@code i} of this tile. */
  public long sum(int i) {
    return sums[i];
  }
}
