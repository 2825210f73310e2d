package io.tributary.client.data.texts;

import io.tributary.client.data.Markup;
import io.tributary.common.model.Span;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Makes and stores the {@link Markup} of a text while it is read. */
public final class Markups {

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

  static void write(Markup markup, DataOutputStream out) throws IOException {
    out.writeInt(markup.firstLength());
    out.writeUTF(markup.kind().name());
    out.writeInt(markup.spans().size());
    for (Span span : markup.spans()) {
      out.writeInt(span.start());
      out.writeInt(span.end());
      out.writeUTF(span.label());
    }
  }

  public static Markup read(DataInputStream in) throws IOException {
    int firstLength = in.readInt();
    Markup.Kind kind = Markup.Kind.valueOf(in.readUTF());
    List<Span> spans = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      spans.add(new Span(in.readInt(), in.readInt(), in.readUTF()));
    }
    return new Markup(firstLength, kind, spans);
  }
}
