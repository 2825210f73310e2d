package io.tributary.common.algorithm;

import io.tributary.common.random.CounterRandom;
import java.util.function.LongSupplier;

/**
 * The whole numbers in which a masked job's updates are added.
 *
 * @param gapBits k: sums stand 2^k apart, farther than roundings and errors reach
 * @param scaleBits s: bits after the point
 * @param maxWeight W; 1 for the unweighted mean
 * @param maxAbs R
 */
public record MaskFormat(int gapBits, int scaleBits, long maxWeight, double maxAbs) {
  /** Bytes of a value that is sent. */
  public static final int VALUE_BYTES = 5;

  /** Most that one update's rounding to 40 bits and its error move a sum. */
  public static final int ERROR = 512 + 64;

  /**
   * The format for sums of so many sites.
   *
   * @throws IllegalArgumentException if too few bits are left after the point
   */
  public static MaskFormat forBounds(int sites, long maxWeight, double maxAbs) {
    int gap = Long.SIZE - Long.numberOfLeadingZeros(2L * sites * ERROR);
    int scale = 48 - gap - Math.max(-100, FixedPoint.ceilLog2((double) sites * maxWeight * maxAbs));
    int least = maxWeight == 1 ? 12 : 4;
    if (scale < least) {
      throw new IllegalArgumentException(
          "secure aggregation of %s sites with weights up to %s and update.max-abs %s has %s bits after the point, but needs %s: lower %supdate.max-abs"
              .formatted(
                  sites,
                  maxWeight,
                  maxAbs,
                  scale,
                  least,
                  maxWeight == 1 ? "" : "update.max-weight to the largest site's, or "));
    }
    return new MaskFormat(gap, scale, maxWeight, maxAbs);
  }

  /**
   * An update's numbers m, one after the other: rounded up or down at random, so that nothing is
   * lost on average.
   */
  public LongSupplier count(float[] delta, long weight, long jobSeed, String site, int round) {
    CounterRandom random =
        new CounterRandom(
            CounterRandom.deriveSeed(jobSeed, CounterRandom.streamOf(site), round),
            "mask rounding");
    double factor = Math.scalb((double) Math.min(weight, maxWeight), scaleBits);
    int[] next = {0};
    return () -> (long) Math.floor(delta[next[0]++] * factor + random.nextDouble());
  }
}
