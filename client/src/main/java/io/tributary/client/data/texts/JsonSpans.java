package io.tributary.client.data.texts;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.BadTextException;
import io.tributary.client.data.files.RowRemarks;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.Span;
import java.lang.Character.UnicodeScript;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Reads entities as spaCy, Prodigy, doccano, Label Studio and transformers write them, with offsets
 * in code points, or where only that fits in the UTF-16 units of a browser.
 */
final class JsonSpans {
  /** Scripts in which a word may end between any two letters. */
  private static final Set<UnicodeScript> UNSPACED =
      Set.of(
          UnicodeScript.HAN,
          UnicodeScript.HIRAGANA,
          UnicodeScript.KATAKANA,
          UnicodeScript.HANGUL,
          UnicodeScript.THAI,
          UnicodeScript.LAO,
          UnicodeScript.KHMER,
          UnicodeScript.MYANMAR);

  private JsonSpans() {}

  /** The entities of a text, in order, each once, and without spaces at their ends. */
  static List<Span> of(String text, JsonNode list, RowRemarks remarks) throws BadTextException {
    boolean utf16 =
        text.codePointCount(0, text.length()) < text.length()
            && !allFit(text, list, false)
            && allFit(text, list, true);
    if (utf16) {
      remarks.add(
          "the offsets of the spans fit their words only if an emoji counts as two characters (UTF-16), as in a browser: they are read that way");
    }
    Set<Span> spans = new HashSet<>();
    for (JsonNode entry : list) {
      spans.add(span(text, entry, utf16));
    }
    List<Span> sorted = spans.stream().sorted(Comparator.comparingInt(Span::start)).toList();
    for (int i = 1; i < sorted.size(); i++) {
      if (sorted.get(i).start() < sorted.get(i - 1).end()) {
        throw new BadTextException(
            "two spans overlap at character %d, but a word has one tag: keep one of them"
                .formatted(text.codePointCount(0, sorted.get(i).start())));
      }
    }
    return sorted;
  }

  /** Whether each span covers the text that it states, or else whole words. */
  private static boolean allFit(String text, JsonNode list, boolean utf16) {
    try {
      for (JsonNode entry : list) {
        Span span = span(text, entry, utf16);
        for (int edge : new int[] {span.start(), span.end()}) {
          if (edge > 0
              && edge < text.length()
              && (Character.isLowSurrogate(text.charAt(edge))
                  || (!entry.hasNonNull("text") && isInWord(text, edge)))) {
            return false;
          }
        }
      }
      return true;
    } catch (BadTextException misfit) {
      return false;
    }
  }

  private static boolean isInWord(String text, int at) {
    return IntStream.of(text.codePointBefore(at), text.codePointAt(at))
        .allMatch(c -> Character.isLetterOrDigit(c) && !UNSPACED.contains(UnicodeScript.of(c)));
  }

  private static Span span(String text, JsonNode entry, boolean utf16) throws BadTextException {
    JsonNode start = part(entry, 0, "start", "start_offset", "begin");
    JsonNode end = part(entry, 1, "end", "end_offset");
    JsonNode label = part(entry, 2, "label", "labels", "type", "entity_group", "entity", "tag");
    label = label.isArray() && label.size() == 1 ? label.get(0) : label;
    if (!start.isInt()
        || !end.isInt()
        || !(label.isTextual() || label.isInt())
        || label.asText().isBlank()) {
      throw new BadTextException(
          "a span is %s but must be like {\"start\": 0, \"end\": 3, \"label\": \"PER\"} or [0, 3, \"PER\"]"
              .formatted(OneLine.of(entry.toString())));
    }
    int length = utf16 ? text.length() : text.codePointCount(0, text.length());
    String where = "the span from " + start + " to " + end;
    if (start.asInt() < 0 || end.asInt() <= start.asInt() || end.asInt() > length) {
      throw new BadTextException(
          "%s does not lie in the text's %d characters: count from 0, and let it end after its last character"
              .formatted(where, length));
    }
    int from = utf16 ? start.asInt() : text.offsetByCodePoints(0, start.asInt());
    String covered =
        text.substring(
            from, utf16 ? end.asInt() : text.offsetByCodePoints(from, end.asInt() - start.asInt()));
    String stripped = Words.strip(covered);
    if (stripped.isEmpty()
        || !Words.tidy(entry.path("text").asText(covered)).equals(Words.tidy(covered))) {
      throw new BadTextException(
          "%s covers \"%s\", which is not its text: count characters as Python does, from 0"
              .formatted(where, OneLine.of(covered)));
    }
    from += covered.indexOf(stripped);
    return new Span(from, from + stripped.length(), Words.strip(label.asText()));
  }

  private static JsonNode part(JsonNode entry, int place, String... keys) {
    return Stream.of(keys).filter(entry::has).map(entry::get).findFirst().orElse(entry.path(place));
  }
}
