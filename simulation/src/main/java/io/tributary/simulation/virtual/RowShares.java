package io.tributary.simulation.virtual;

import io.tributary.common.tls.SiteName;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Deals the rows of a table, or whole texts, by a partition other than {@code by-file}. */
final class RowShares {
  private RowShares() {}

  /** Each site's rows, ascending, of the rows of each class. */
  static SortedMap<SiteName, int[]> deal(
      List<List<Integer>> classes, Partition partition, int sites, long seed) {
    SortedMap<SiteName, int[]> dealt = new TreeMap<>();
    Optional<List<List<Integer>>> skewed = new Skews<>(classes, sites, seed).deal(partition);
    if (skewed.isPresent()) {
      skewed
          .get()
          .forEach(
              own -> dealt.put(Partition.siteName(dealt.size(), sites), ascending(own.stream())));
      return dealt;
    }
    long rows = classes.stream().mapToLong(List::size).sum();
    Supplier<Supplier<Integer>> draws = partition.draws(classes, row -> 1, seed);
    for (int i = 0; i < sites; i++) {
      dealt.put(
          Partition.siteName(i, sites),
          ascending(Stream.generate(draws.get()).limit(rows * (i + 1) / sites - rows * i / sites)));
    }
    return dealt;
  }

  static int[] ascending(Stream<Integer> rows) {
    return rows.mapToInt(row -> row).sorted().toArray();
  }
}
