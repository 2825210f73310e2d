package io.tributary.client.data.cells;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Finds a word in a list: as it is spelled, or else the only one that differs in letter case or
 * spaces. Immutable.
 */
public final class Vocabulary {
  /** The index of a word that is not there. */
  public static final int ABSENT = -1;

  /** The index of a word that several fit equally well. */
  public static final int AMBIGUOUS = -2;

  private final Map<String, Integer> exact = new HashMap<>();
  private final List<String> words;
  private final UnaryOperator<String> exactKey;
  private final UnaryOperator<String> looseKey;

  /** Made for the first word that is spelled otherwise, since it takes most of the time. */
  private volatile @Nullable Map<String, Integer> loose;

  private Vocabulary(
      List<String> words, UnaryOperator<String> exactKey, UnaryOperator<String> looseKey) {
    this.words = words;
    this.exactKey = exactKey;
    this.looseKey = looseKey;
    for (int i = 0; i < words.size(); i++) {
      exact.merge(words.get(i), i, (first, second) -> AMBIGUOUS);
    }
    for (int i = 0; i < words.size(); i++) {
      exact.putIfAbsent(exactKey.apply(words.get(i)), i);
    }
  }

  /** Of the names of columns. */
  public static Vocabulary ofNames(Collection<String> names) {
    return new Vocabulary(List.copyOf(names), Words::strip, Words::nameKey);
  }

  /**
   * Of values or classes. A marker of a missing value matches only as it is spelled: NA is not Na.
   */
  public static Vocabulary ofValues(Collection<String> values) {
    return new Vocabulary(
        List.copyOf(values),
        Words::key,
        word -> Words.isMissing(word) ? word : Words.valueKey(word));
  }

  /** The word's place in the list, {@link #ABSENT} or {@link #AMBIGUOUS}. */
  public int indexOf(String word) {
    int at = exactIndexOf(word);
    return at != ABSENT || words.isEmpty()
        ? at
        : loose().getOrDefault(looseKey.apply(word), ABSENT);
  }

  private Map<String, Integer> loose() {
    Map<String, Integer> known = loose;
    if (known == null) {
      known = new HashMap<>();
      for (int i = 0; i < words.size(); i++) {
        known.merge(looseKey.apply(words.get(i)), i, (first, second) -> AMBIGUOUS);
      }
      loose = known;
    }
    return known;
  }

  /** The same where letter case and spaces count. */
  public int exactIndexOf(String word) {
    if (exact.isEmpty()) {
      return ABSENT;
    }
    Integer at = exact.get(word);
    return at != null ? at : exact.getOrDefault(exactKey.apply(word), ABSENT);
  }

  /** Whether at least one word fits. */
  public boolean contains(String word) {
    return indexOf(word) != ABSENT;
  }

  /**
   * Adds up the counts of each value's spellings, under the most frequent one, or the first of
   * equals.
   */
  public static SortedMap<String, Long> merged(Map<String, Long> counts) {
    Map<String, String> usual = new HashMap<>();
    counts.forEach((word, count) ->
        usual.merge(
            Words.valueKey(word), word, (old, next) -> count > counts.get(old) ? next : old));
    SortedMap<String, Long> merged = new TreeMap<>();
    counts.forEach(
        (word, count) -> merged.merge(usual.get(Words.valueKey(word)), count, Long::sum));
    return merged;
  }
}
