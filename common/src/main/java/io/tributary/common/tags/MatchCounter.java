package io.tributary.common.tags;

import io.tributary.common.model.Span;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Counts what F1 follows from. For each entity type or label: how many are expected, how many were
 * predicted, and how many are both. Last, the words or texts that were wholly right.
 */
public final class MatchCounter {
  private final long[] counts;

  /** Nothing yet, of so many types or labels. */
  public MatchCounter(int types) {
    this(new long[3 * types + 1]);
  }

  private MatchCounter(long[] counts) {
    this.counts = counts;
  }

  /** Adds the tags of one whole text. An entity matches if its type and both its ends do. */
  public void addTags(TagSet tags, int[] expected, int[] predicted) {
    Set<Span> missed = new HashSet<>(tags.entities(IntStream.of(expected)));
    for (Span found : tags.entities(IntStream.of(predicted))) {
      add(tags.types().indexOf(found.label()), missed.remove(found), true);
    }
    missed.forEach(entity -> add(tags.types().indexOf(entity.label()), true, false));
    counts[counts.length - 1] +=
        IntStream.range(0, expected.length).filter(i -> expected[i] == predicted[i]).count();
  }

  /** Adds the labels of one text. */
  public void addLabels(IntPredicate expected, IntPredicate predicted) {
    boolean right = true;
    for (int label = 0; label < counts.length / 3; label++) {
      add(label, expected.test(label), predicted.test(label));
      right &= expected.test(label) == predicted.test(label);
    }
    counts[counts.length - 1] += right ? 1 : 0;
  }

  private void add(int type, boolean expected, boolean predicted) {
    counts[3 * type] += expected ? 1 : 0;
    counts[3 * type + 1] += predicted ? 1 : 0;
    counts[3 * type + 2] += expected && predicted ? 1 : 0;
  }

  /** A counter that goes on from here without changing this one. */
  public MatchCounter copy() {
    return new MatchCounter(counts.clone());
  }

  /** All that was added. */
  public List<Long> counts() {
    return Arrays.stream(counts).boxed().toList();
  }
}
