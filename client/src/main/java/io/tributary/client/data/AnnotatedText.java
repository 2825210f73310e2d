package io.tributary.client.data;

import io.tributary.common.model.Span;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A text with all that its row says of it.
 *
 * @param text its columns, joined by newlines; or its words, joined by spaces
 * @param label its one label; null if it has none, or its markup has them
 */
public record AnnotatedText(String text, String label, Markup markup) {
  /** Of the cells of a row's text columns. */
  public static AnnotatedText ofColumns(List<String> cells, String label, Markup markup) {
    return new AnnotatedText(
        cells.stream().filter(cell -> !cell.isBlank()).collect(Collectors.joining("\n")),
        label,
        cells.size() != 2
            ? markup
            : new Markup(
                cells.get(0).isBlank() ? 0 : cells.get(0).length(), markup.kind(), markup.spans()));
  }

  /** Whether it comes from two columns. */
  public boolean isPair() {
    return markup.firstLength() != Markup.NO_PAIR;
  }

  /** The first text of a pair. */
  public String first() {
    return text.substring(0, markup.firstLength());
  }

  /** The second text of a pair. */
  public String second() {
    return markup.firstLength() == 0
        ? text
        : text.substring(Math.min(text.length(), markup.firstLength() + 1));
  }

  /** Its words, if the row gives them; else none. */
  public List<Span> words() {
    return markup.kind() == Markup.Kind.WORDS ? markup.spans() : List.of();
  }
}
