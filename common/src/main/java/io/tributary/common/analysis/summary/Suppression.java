package io.tributary.common.analysis.summary;

import io.tributary.common.analysis.SmallCells;
import io.tributary.common.analysis.Verdict;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Which figures of one column are withheld. Each list has all rows first, and then each group. */
final class Suppression {
  private Suppression() {}

  /**
   * The withheld levels. All groups withhold the same ones, or the total less the other groups
   * would give a small count away.
   */
  static List<BitSet> levels(List<long[]> counts, int least) {
    long[] total = counts.get(0);
    List<long[]> groups = counts.subList(1, counts.size());
    BitSet inGroups = levels(total, least);
    for (long[] group : groups) {
      IntStream.range(0, total.length)
          .filter(i -> Verdict.isSmall(group[i], least))
          .forEach(inGroups::set);
    }
    for (int level :
        IntStream.range(0, total.length)
            .boxed()
            .sorted(Comparator.comparingLong(i -> total[i]))
            .toList()) {
      if (groups.stream()
          .anyMatch(
              group -> Verdict.isSmall(inGroups.stream().mapToLong(i -> group[i]).sum(), least))) {
        inGroups.set(level);
      }
    }
    return IntStream.range(0, counts.size())
        .mapToObj(i -> i == 0 ? levels(total, least) : inGroups)
        .toList();
  }

  /** If a column has very few values, its zeros are withheld too: they would show the level. */
  private static BitSet levels(long[] counts, int least) {
    return SmallCells.withheld(
        counts, least, Verdict.isSmall(LongStream.of(counts).sum(), least) ? 0 : counts.length);
  }

  /**
   * Whether a part's mean is withheld. If any is unsafe, no group's is shown, since they add up.
   */
  static boolean mean(List<Boolean> unsafe, int part) {
    return part == 0 ? unsafe.get(0) : unsafe.contains(true);
  }
}
