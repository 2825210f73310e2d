package io.tributary.common.analysis;

import io.tributary.common.random.CounterRandom;
import java.util.LongSummaryStatistics;
import java.util.stream.DoubleStream;
import java.util.stream.LongStream;

/**
 * How often the values of a numeric column repeat. Pooled frequencies come from a count-min sketch
 * (Cormode and Muthukrishnan 2005), which sites can add without agreeing on the values first.
 *
 * @param distinct the number of different values; a sketch counts at most {@value #BUCKETS}
 * @param max the rows of the most frequent value
 * @param min the rows of the rarest value
 */
public record Frequencies(long rows, long distinct, long max, long min) {
  // A rare value hides behind the usual one in every hash with a chance of 1e-9.
  private static final int HASHES = 5;
  private static final int BUCKETS = 64;

  /** The words of a sketch. */
  public static final int WORDS = HASHES * BUCKETS;

  private static final int ROUNDED_BITS = 12;

  /** A number's identity. It ignores the last bits, which a converted unit may change. */
  public static long key(double value) {
    return (Double.doubleToLongBits(value + 0.0) + (1L << (ROUNDED_BITS - 1))) >> ROUNDED_BITS;
  }

  /** The keys of values of which none is missing. */
  public static long[] keys(double[] values) {
    return DoubleStream.of(values).mapToLong(Frequencies::key).toArray();
  }

  /** Counts keys exactly. */
  public static Frequencies of(long[] keys) {
    long[] sorted = LongStream.of(keys).sorted().toArray();
    LongSummaryStatistics runs = new LongSummaryStatistics();
    for (int from = 0, to = 1; from < sorted.length; to++) {
      if (to == sorted.length || sorted[to] != sorted[from]) {
        runs.accept(to - from);
        from = to;
      }
    }
    return of(runs);
  }

  private static Frequencies of(LongSummaryStatistics counts) {
    return counts.getCount() == 0
        ? new Frequencies(0, 0, 0, 0)
        : new Frequencies(counts.getSum(), counts.getCount(), counts.getMax(), counts.getMin());
  }

  /** Writes the sketch of a site's keys. */
  public static void write(long[] keys, SumWriter sums) {
    long[] counts = new long[WORDS];
    for (long key : keys) {
      long bits = CounterRandom.deriveSeed(key) >>> 1;
      for (int hash = 0; hash < HASHES; hash++, bits /= BUCKETS) {
        counts[hash * BUCKETS + (int) (bits % BUCKETS)]++;
      }
    }
    sums.wholes(counts);
  }

  /** Reads the sum of sketches. A collision only merges values, so the finest hash is believed. */
  public static Frequencies read(SumReader sums) {
    Frequencies best = new Frequencies(0, 0, Long.MAX_VALUE, Long.MAX_VALUE);
    for (int hash = 0; hash < HASHES; hash++) {
      Frequencies one =
          of(LongStream.of(sums.wholes(BUCKETS)).filter(count -> count > 0).summaryStatistics());
      best =
          new Frequencies(
              one.rows,
              Math.max(best.distinct, one.distinct),
              Math.min(best.max, one.max),
              Math.min(best.min, one.min));
    }
    return best;
  }

  /** Whether half of the rows or more have one value, and a small count has others. */
  public boolean isNearlyConstant(int leastCell) {
    return max >= rows - max && Verdict.isSmall(rows - max, leastCell);
  }

  /** Whether there are at most so many different values, and one of them has a small count. */
  public boolean hasRareValueAmong(int few, int leastCell) {
    return distinct <= few && Verdict.isSmall(min, leastCell);
  }
}
