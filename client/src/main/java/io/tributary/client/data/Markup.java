package io.tributary.client.data;

import io.tributary.common.model.Span;
import java.util.List;

/**
 * What a row says of its text beyond one label.
 *
 * @param firstLength characters of the first of two text columns, or {@link #NO_PAIR}
 * @param spans in the order of the text, by the indices of a Java string
 */
public record Markup(int firstLength, Kind kind, List<Span> spans) {
  /** The text is not made of two columns. */
  public static final int NO_PAIR = -1;

  /** Of a plain text. */
  public static final Markup NONE = new Markup(NO_PAIR, Kind.NONE, List.of());

  /** Why such texts cannot serve a classifier; goes on from "has". */
  public static final String NO_CLASSES =
      "tags, spans or lists of labels, but a classifier takes one label for a text: the job must set data.entities, or objective: token-classification or multi-label";

  /** What the spans are. */
  public enum Kind {
    NONE,
    /** Labels of the whole text, which cover no characters. */
    LABELS,
    ENTITIES,
    /** All words, each with its tag, which is empty if the row has none. */
    WORDS
  }

  /** Copies the list. */
  public Markup {
    spans = List.copyOf(spans);
  }

  /** The label of each span. */
  public List<String> labels() {
    return spans.stream().map(Span::label).toList();
  }
}
