package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Finds the cut points of a number: pooled quantiles of the training rows. Each round settles four
 * bits of each, by counting the rows below thresholds.
 *
 * <p>A key is an int that has the order of its float.
 */
final class CutSearch {
  private static final int BITS = 4;
  private static final int DIGITS = 1 << BITS;
  static final int ROUNDS = Integer.SIZE / BITS;

  /** Stands for the float after 0, which other programs may flush to 0. */
  private static final float TINY = 1e-30f;

  private final TreePlan plan;
  private final int shift;

  CutSearch(TreePlan plan, int round) {
    this.plan = plan;
    shift = Integer.SIZE - BITS * (round - 1);
  }

  static int key(float value) {
    return flipped(Float.floatToIntBits(value));
  }

  static float value(int key) {
    return Float.intBitsToFloat(flipped(key));
  }

  private static int flipped(int bits) {
    return bits < 0 ? bits ^ Integer.MAX_VALUE : bits;
  }

  static int words(TreePlan plan) {
    return plan.numbers.length * (1 + (plan.trees.maxBins() - 1) * (DIGITS + 1));
  }

  /** For each covariate, the least key that each of its quantiles may have. */
  static List<List<Integer>> start(TreePlan plan) {
    return IntStream.range(0, plan.columns)
        .mapToObj(c ->
            Collections.nCopies(
                plan.isCategory(c) ? 0 : plan.trees.maxBins() - 1, Integer.MIN_VALUE))
        .toList();
  }

  /** How many sorted keys are smaller. */
  static int below(int[] sorted, long threshold) {
    int from = 0;
    int to = sorted.length;
    while (from < to) {
      int middle = (from + to) >>> 1;
      if (sorted[middle] < threshold) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return from;
  }

  /** Writes the counts of one covariate. */
  void write(int[] sorted, List<Integer> keys, SumWriter sums) {
    sums.whole(sorted.length);
    for (int key : keys) {
      for (long digit = 0; digit <= DIGITS; digit++) {
        sums.whole(below(sorted, key + (digit << shift)));
      }
    }
  }

  /** A range of keys that holds a quantile, with the rows before it and those up to its end. */
  private record Range(int key, long before, long upTo) {}

  /** The keys of one covariate for the next round; after the last, its cut points. */
  List<Integer> narrowed(List<Integer> keys, SumReader sums) {
    long count = sums.whole();
    // Quantiles are a least cell apart, so none is sought among the most extreme values.
    long bins = Math.min(plan.trees.maxBins(), count / plan.rules.cellBound());
    List<Range> ranges = new ArrayList<>();
    for (int q = 1; q <= keys.size(); q++) {
      long[] below = sums.wholes(DIGITS + 1);
      if (q < bins) {
        int digit = 0;
        while (digit < DIGITS - 1 && below[digit + 1] <= count * q / bins) {
          digit++;
        }
        ranges.add(new Range(keys.get(q - 1) + (digit << shift), below[digit], below[digit + 1]));
      }
    }
    return shift > 0 ? ranges.stream().map(Range::key).toList() : cuts(ranges, count);
  }

  /**
   * A cut below each quantile. A frequent value has a cut to spare, which parts it from rare larger
   * ones.
   */
  private static List<Integer> cuts(List<Range> quantiles, long count) {
    SortedSet<Integer> cuts = new TreeSet<>();
    for (int q = 0; q < quantiles.size(); q++) {
      Range at = quantiles.get(q);
      boolean spare = at.before == 0 || !cuts.add(at.key);
      if (spare && at.upTo < (q + 1 < quantiles.size() ? quantiles.get(q + 1).before : count)) {
        cuts.add(at.key == 0 ? key(TINY) : at.key + 1);
      }
    }
    return List.copyOf(cuts);
  }
}
