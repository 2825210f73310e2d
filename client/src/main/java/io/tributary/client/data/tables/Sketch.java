package io.tributary.client.data.tables;

import io.tributary.common.random.CounterRandom;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * A multiset as counts of hashes. Its size is fixed, so it is no copy of the rows, and yet two
 * sketches tell whether their sets differ by a few elements.
 *
 * @param digest tells sets apart whose differences fall into one bucket
 */
public record Sketch(long digest, List<Integer> counts) {
  private static final int BUCKETS = 256;
  private static final int MAX_FEW_VALUES = 10;

  public static Sketch of(LongStream elements) {
    int[] counts = new int[BUCKETS];
    long digest = 0;
    for (long element : elements.toArray()) {
      long hash = CounterRandom.deriveSeed(element);
      counts[Math.floorMod(hash, BUCKETS)]++;
      digest += hash;
    }
    return new Sketch(digest, IntStream.of(counts).boxed().toList());
  }

  /** Returns that of so many elements which cannot be told apart. */
  public static Sketch ofEqual(long elements) {
    int count = (int) Math.min(elements, Integer.MAX_VALUE);
    return new Sketch(
        elements, IntStream.range(0, BUCKETS).mapToObj(i -> i == 0 ? count : 0).toList());
  }

  /** Whether no element of the other is seen to be missing here. */
  public boolean covers(Sketch other) {
    return other.surplus(this) == 0 && (digest == other.digest || size() > other.size());
  }

  /**
   * How many elements were added, or removed if those are more. It errs low, but is 0 only for
   * equal sets.
   */
  public long distance(Sketch other) {
    return digest == other.digest ? 0 : Math.max(1, Math.max(surplus(other), other.surplus(this)));
  }

  /** Returns the number of elements. */
  public long size() {
    return counts.stream().mapToLong(count -> count).sum();
  }

  /** Whether it has so few values that an unrelated column may have the same counts by chance. */
  public boolean hasFewValues() {
    return counts.stream().filter(count -> count > 0).count() <= MAX_FEW_VALUES;
  }

  private long surplus(Sketch other) {
    return IntStream.range(0, BUCKETS)
        .mapToLong(i -> Math.max(0, counts.get(i) - other.counts.get(i)))
        .sum();
  }
}
