package io.tributary.common.analysis.survival;

import io.tributary.common.analysis.SumsRefusedException;
import io.tributary.common.analysis.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Events and censorings by group, up to each point of a grid. Point 0 is the start. */
final class LifeTable {
  private final int width;
  private final long[] before;

  /** From counts by interval: for each group its events, then its censorings. */
  LifeTable(int groups, long[] counts) {
    width = 2 * groups;
    before = new long[width + counts.length];
    for (int i = 0; i < counts.length; i++) {
      before[width + i] = before[i] + counts[i];
    }
  }

  int end() {
    return before.length / width - 1;
  }

  private long count(int from, int to, int cell) {
    return before[to * width + cell] - before[from * width + cell];
  }

  /** By group, in the interval that begins at a point. */
  long[] events(int point) {
    return IntStream.range(0, width / 2).mapToLong(g -> count(point, point + 1, 2 * g)).toArray();
  }

  long events(int from, int to, int group) {
    return count(from, to, 2 * group);
  }

  long censored(int from, int to, int group) {
    return count(from, to, 2 * group + 1);
  }

  long atRisk(int point, int group) {
    return events(point, end(), group) + censored(point, end(), group);
  }

  /** By group, just after a point. */
  long[] atRisk(int point) {
    return IntStream.range(0, width / 2).mapToLong(g -> atRisk(point, g)).toArray();
  }

  boolean hasSmallCell(int from, int to, int least) {
    return IntStream.range(0, width)
        .anyMatch(cell -> Verdict.isSmall(count(from, to, cell), least));
  }

  /** Whether an interval may end there: neither it nor all that follows has a small cell. */
  boolean allows(int from, int to, int least) {
    return !hasSmallCell(from, to, least) && !hasSmallCell(to, end(), least);
  }

  /** Refuses intervals that have a small cell, and returns the end of the last. */
  int requireAllowed(List<Integer> cuts, int least) {
    int from = 0;
    for (int cut : cuts) {
      if (cut <= from || cut > end() || !allows(from, cut, least)) {
        throw new SumsRefusedException("the coordinator's grid has a small cell at this site");
      }
      from = cut;
    }
    return from;
  }

  /** The ends of the shortest intervals that may follow each other from a point on. */
  List<Integer> cuts(int from, int least) {
    List<Integer> cuts = new ArrayList<>();
    for (int last = from, to = from + 1; to <= end(); to++) {
      if (allows(last, to, least)) {
        cuts.add(to);
        last = to;
      }
    }
    return cuts;
  }

  /** The counts of the intervals with these ends. */
  long[] merged(List<Integer> cuts) {
    return IntStream.range(0, cuts.size() * width)
        .mapToLong(
            i -> count(i < width ? 0 : cuts.get(i / width - 1), cuts.get(i / width), i % width))
        .toArray();
  }

  Verdict verdict(int least) {
    return Verdict.of(
        "each group has at least " + least + " events or none, and so many censorings or none",
        !hasSmallCell(0, end(), least),
        "set analysis.cells: pooled, or take fewer groups or another analysis.grid.end");
  }
}
