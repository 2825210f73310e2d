package io.tributary.client.data.internal.texts;

import io.tributary.client.data.Markup;
import io.tributary.common.model.Span;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Makes and measures the {@link Markup} of a text while it is read. */
public final class Markups {

  /** Heap that a markup takes, and each of its spans. */
  private static final int PART_BYTES = 32;

  private Markups() {}

  static Markup ofLabels(List<String> labels) {
    return new Markup(
        Markup.NO_PAIR,
        Markup.Kind.LABELS,
        labels.stream().map(label -> new Span(0, 0, label)).toList());
  }

  /** A text's label, or the only one of its list, as a row of one-hot columns has; else null. */
  public static @Nullable String classOf(@Nullable String label, Markup markup) {
    return label == null && markup.kind() == Markup.Kind.LABELS && markup.spans().size() == 1
        ? markup.spans().get(0).label()
        : label;
  }

  public static Markup renamed(Markup markup, UnaryOperator<String> names) {
    return markup.spans().isEmpty()
        ? markup
        : new Markup(
            markup.firstLength(),
            markup.kind(),
            markup.spans().stream()
                .map(span -> new Span(span.start(), span.end(), names.apply(span.label())))
                .toList());
  }

  static long heapBytes(Markup markup) {
    return markup.equals(Markup.NONE) ? 0 : PART_BYTES * (1L + markup.spans().size());
  }
}
