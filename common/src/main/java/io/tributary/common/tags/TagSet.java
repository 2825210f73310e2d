package io.tributary.common.tags;

import io.tributary.common.model.Span;
import io.tributary.common.tags.Tag.Position;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The tags that a model answers with: from tags to entities, and back. */
public final class TagSet {
  /** The index of a tag that the model does not have. */
  public static final int ABSENT = -1;

  private final List<Tag> tags;
  private final Map<Tag, Integer> indices = new HashMap<>();
  private final List<String> types;
  private final int outside;

  /** The tags with these names, in the order of the logits. */
  public TagSet(List<String> names) {
    tags = names.stream().map(Tag::of).toList();
    for (int i = 0; i < tags.size(); i++) {
      indices.putIfAbsent(tags.get(i), i);
    }
    types =
        tags.stream()
            .filter(tag -> tag.position() != Position.OUTSIDE)
            .map(Tag::type)
            .distinct()
            .toList();
    outside = names.indexOf(Tag.OUTSIDE);
  }

  /** The IOB2 tags of these entity types. */
  public static List<String> iob2(List<String> types) {
    return Stream.concat(
            Stream.of(Tag.OUTSIDE),
            types.stream().flatMap(type -> Stream.of("B-" + type, "I-" + type)))
        .toList();
  }

  /** The entity types, in the order of their first tags. */
  public List<String> types() {
    return types;
  }

  /** The index of O, or {@link #ABSENT}. */
  public int outside() {
    return outside;
  }

  /** The entities that tags of this set mark, counted in words. */
  public List<Span> entities(IntStream chosen) {
    return entities(chosen.mapToObj(tags::get).toList());
  }

  /**
   * The same for any tags, by the rules of conlleval and of seqeval's default mode: I after O
   * begins an entity. In a set without O, such as parts of speech, a word without a prefix stands
   * alone.
   */
  public List<Span> entities(List<Tag> words) {
    List<Span> entities = new ArrayList<>();
    int start = 0;
    for (int end = 1; end <= words.size(); end++) {
      Tag last = words.get(end - 1);
      boolean alone = outside == ABSENT && last.position() == Position.UNSTATED;
      if (end == words.size() || alone || !words.get(end).continues(last)) {
        if (last.position() != Position.OUTSIDE) {
          entities.add(new Span(start, end, last.type()));
        }
        start = end;
      }
    }
    return entities;
  }

  /** The tag of a word of an entity in this set's scheme, or {@link #ABSENT}. */
  public int tagOf(String type, boolean first, boolean last) {
    List<Position> fitting = new ArrayList<>();
    if (first && last) {
      fitting.add(Position.SINGLE);
    }
    if (first) {
      fitting.add(Position.BEGIN);
    }
    if (last) {
      fitting.add(Position.END);
    }
    fitting.add(Position.INSIDE);
    fitting.add(Position.UNSTATED);
    return fitting.stream()
        .mapToInt(position -> indices.getOrDefault(new Tag(position, type), ABSENT))
        .filter(index -> index != ABSENT)
        .findFirst()
        .orElse(ABSENT);
  }

  /**
   * The tags of which one must precede this one, as {@link #tagOf} tags a text; none if any may.
   */
  int[] predecessors(int index) {
    Tag tag = tags.get(index);
    return (tag.position() == Position.INSIDE || tag.position() == Position.END)
            && indices.containsKey(new Tag(Position.BEGIN, tag.type()))
        ? IntStream.range(0, tags.size())
            .filter(before -> tag.continues(tags.get(before)))
            .toArray()
        : new int[0];
  }

  int size() {
    return tags.size();
  }

  /**
   * The tag that keeps the next word in the entity of this tag, or outside; else {@link #ABSENT}.
   */
  public int continuing(int index) {
    Tag tag = tags.get(index);
    return switch (tag.position()) {
      case OUTSIDE, INSIDE, UNSTATED -> index;
      case BEGIN -> tagOf(tag.type(), false, false);
      case END, SINGLE -> ABSENT;
    };
  }
}
