package io.tributary.common.analysis.summary;

import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.result.TableOne.Quantile;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds pooled quartiles by counting: each round settles one byte of the values on both sides of
 * each quartile.
 *
 * <p>A site counts only whole blocks of its least cell, and so gives two bounds of the true count.
 * Then the search ends with bounds of the quartile. With blocks of one row it is exact.
 */
final class QuartileSearch {
  static final int ROUNDS = Long.BYTES;

  /** For each quartile the value below, then the one above. */
  static final int SEARCHES = 6;

  private static final int THRESHOLDS = 255;
  static final int WORDS = SEARCHES * THRESHOLDS;

  private QuartileSearch() {}

  /** Unsigned keys have the order of their values. */
  private static double value(long key) {
    double value = Double.longBitsToDouble(key < 0 ? key ^ Long.MIN_VALUE : ~key);
    return Double.isNaN(value)
        ? (key < 0 ? Double.POSITIVE_INFINITY : Double.NEGATIVE_INFINITY)
        : value + 0.0;
  }

  private static int shift(int round) {
    return Long.SIZE - Byte.SIZE * round;
  }

  static void write(double[] sorted, int block, List<Long> keys, int round, SumWriter sums) {
    int lastBlock = Math.max(0, sorted.length / block - 1) * block; // it takes the rest too
    for (int search = 0; search < SEARCHES; search++) {
      for (long digit = 1; digit <= THRESHOLDS; digit++) {
        int count = upTo(sorted, value(keys.get(search) + (digit << shift(round)) - 1));
        int least = Math.min(count / block * block, lastBlock);
        int most = least == lastBlock ? sorted.length : least + block - 1;
        sums.whole(block == 1 ? count : search % 2 == 0 ? most : least);
      }
    }
  }

  private static int upTo(double[] sorted, double threshold) {
    int low = 0;
    for (int high = sorted.length; low < high; ) {
      int middle = (low + high) >>> 1;
      if (sorted[middle] <= threshold) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** From 0, among so many sorted values. */
  private static long rank(int search, long count) {
    return ((count - 1) * (search / 2 + 1) + search % 2 * 3L) / 4;
  }

  static List<Long> narrowed(List<Long> keys, long count, int round, SumReader sums) {
    return IntStream.range(0, SEARCHES)
        .mapToObj(search ->
            keys.get(search)
                + (LongStream.of(sums.wholes(THRESHOLDS))
                        .filter(upTo -> upTo <= rank(search, count))
                        .count()
                    << shift(round)))
        .toList();
  }

  /** Quartile 0, 1 or 2 after the last round; null if the blocks leave it open on one side. */
  static @Nullable Quantile found(List<Long> keys, int quartile, long count, int block) {
    double below = value(keys.get(2 * quartile));
    double above = value(keys.get(2 * quartile + 1));
    if (!Double.isFinite(below) || !Double.isFinite(above)) {
      return null;
    }
    double exact = between(below, above, quartile, count);
    return block == 1 ? new Quantile(exact, exact) : new Quantile(below, above);
  }

  /** Quartile 0, 1 or 2 of values that are at hand. */
  static double of(double[] sorted, int quartile) {
    return between(
        sorted[(int) rank(2 * quartile, sorted.length)],
        sorted[(int) rank(2 * quartile + 1, sorted.length)],
        quartile,
        sorted.length);
  }

  private static double between(double below, double above, int quartile, long count) {
    return below + (above - below) * ((count - 1) * (quartile + 1) % 4) / 4;
  }

  /**
   * Whether quartiles may be shown: with mean and deviation, those of fewer values would spell them
   * out.
   */
  static boolean mayShow(long count, int least) {
    return count >= (least == 1 ? 1 : Math.max(10, 2 * least));
  }
}
