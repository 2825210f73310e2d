package io.tributary.training.examples;

import io.tributary.common.model.Span;
import io.tributary.common.tags.TagSet;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** A text's entities as a tag for each of its words. */
public final class WordTags {
  private final int[] tags;
  private int misaligned;

  /**
   * An entity takes all words that it touches, unless an earlier one has them.
   *
   * @param entities by characters, in order, without overlaps
   */
  public WordTags(List<TextWords.Word> words, List<Span> entities, TagSet set) {
    tags = new int[words.size()];
    Arrays.fill(tags, set.outside());
    int first = 0;
    for (Span entity : entities) {
      while (first < tags.length && words.get(first).end() <= entity.start()) {
        first++;
      }
      int end = first;
      while (end < tags.length && words.get(end).start() < entity.end()) {
        end++;
      }
      if (end == first
          || words.get(first).start() != entity.start()
          || words.get(end - 1).end() != entity.end()) {
        misaligned++;
      }
      for (int i = first; i < end; i++) {
        tags[i] = set.tagOf(entity.label(), i == first, i == end - 1);
      }
      first = end;
    }
  }

  /** The index of each word's tag. */
  public int[] indices() {
    return tags.clone();
  }

  /** Whether the set has a tag for every word. */
  public boolean isComplete() {
    return IntStream.of(tags).noneMatch(tag -> tag == TagSet.ABSENT);
  }

  /** The entities that do not begin and end with words. */
  public int misaligned() {
    return misaligned;
  }
}
