package io.tributary.common.analysis;

import java.util.BitSet;
import java.util.Comparator;
import java.util.LongSummaryStatistics;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** What a description of one column must withhold. */
public final class SmallCells {
  /** With so few different values, count, sum and squares tell how often each occurs. */
  public static final int SOLVABLE = 3;

  /** Most of the variance that two records may make. */
  private static final double DOMINANT = 0.75;

  private SmallCells() {}

  /**
   * The small cells; and then the next, for the rest of the total would be a small cell again.
   *
   * @param most cells that may be shown
   */
  public static BitSet withheld(long[] counts, int least, int most) {
    BitSet withheld = new BitSet();
    long hidden = 0;
    for (int cell :
        IntStream.range(0, counts.length)
            .boxed()
            .sorted(Comparator.comparingLong(i -> counts[i]))
            .toList()) {
      if (Verdict.isSmall(counts[cell], least)
          || Verdict.isSmall(hidden, least)
          || counts.length - withheld.cardinality() > most) {
        withheld.set(cell);
        hidden += counts[cell];
      }
    }
    return withheld;
  }

  /**
   * Whether the sums of some values would tell of few records: of a rare value among few, of the
   * few that are not like all others, or of outliers.
   */
  public static boolean tellOfFew(double[] sorted, int few, int least) {
    LongSummaryStatistics runs = new LongSummaryStatistics();
    for (int from = 0, to = 1; from < sorted.length; to++) {
      if (to == sorted.length || sorted[to] != sorted[from]) {
        runs.accept(to - from);
        from = to;
      }
    }
    if (least == 1 || runs.getCount() < 2) {
      return Verdict.isSmall(sorted.length, least);
    }
    double mean = Moments.meanOf(sorted);
    double[] shares =
        DoubleStream.of(sorted).map(value -> (value - mean) * (value - mean)).sorted().toArray();
    return (runs.getCount() <= few && runs.getAverage() >= 2 && runs.getMin() < least)
        || sorted.length - runs.getMax() < least
        || shares[shares.length - 1] + shares[shares.length - 2]
            > DOMINANT * DoubleStream.of(shares).sum();
  }
}
