package io.tributary.client.data.texts;

import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Markup;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.BadTextException;
import io.tributary.client.data.files.ConllRows;
import io.tributary.client.data.files.JsonRows;
import io.tributary.client.data.files.RowRemarks;
import io.tributary.common.config.OneLine;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Finds the text of a JSON object, and its label, labels, spans or tags. */
final class JsonTexts {
  private JsonTexts() {}

  /** The keys of text and label that a source names. */
  public static List<String> keys(DataSource source) {
    return Stream.concat(
            Stream.ofNullable(source.text()).flatMap(List::stream),
            Stream.ofNullable(source.label()))
        .toList();
  }

  /** Reads the keys that a source names. A missing label is empty. */
  public static AnnotatedText of(
      DataSource source, Map<String, JsonRows.Value> object, RowRemarks remarks)
      throws BadTextException {
    JsonRows.Value label = source.label() == null ? null : JsonRows.value(object, source.label());
    boolean missing = label == null || label.kind() == JsonToken.VALUE_NULL;
    JsonRows.Value first = JsonRows.value(object, source.text().get(0));
    if (source.text().size() == 1 && isList(first) && (missing || isList(label))) {
      return words(source, first.tree(), missing ? null : label.tree());
    }
    List<String> texts = texts(source, object);
    if (source.label() == null) {
      return AnnotatedText.ofColumns(texts, null, Markup.NONE);
    }
    LabelColumns columns = new LabelColumns(source, object.keySet());
    if (columns.names().size() > 1) {
      return columns.row(
          texts,
          columns.names().stream()
              .map(key -> JsonRows.value(object, key))
              .map(cell -> cell == null ? "" : cell.cell())
              .toList());
    }
    if (isList(label)) {
      return AnnotatedText.ofColumns(
          texts, null, markup(source.label(), texts, label.tree(), remarks));
    }
    if (!missing && !label.kind().isScalarValue()) {
      throw new BadTextException(
          source.label() + " is an object: data.label must name one word, a number or a list");
    }
    return columns.row(texts, List.of(missing ? "" : label.text()));
  }

  public static boolean isList(JsonRows.Value value) {
    return value != null && value.kind() == JsonToken.START_ARRAY;
  }

  private static List<String> texts(DataSource source, Map<String, JsonRows.Value> object)
      throws BadTextException {
    List<String> parts = new ArrayList<>();
    for (String name : source.text()) {
      JsonRows.Value value = JsonRows.value(object, name);
      if (value == null) {
        throw new BadTextException("the object has no key " + name + ", which data.text names");
      }
      boolean quoted = value.kind() == JsonToken.VALUE_STRING;
      if (!quoted && value.kind() != JsonToken.VALUE_NULL && !"NaN".equals(value.text())) {
        throw new BadTextException(
            name + " is " + nameOf(value.kind()) + ": data.text must name a text in quotes");
      }
      parts.add(quoted ? value.text() : "");
    }
    return parts;
  }

  private static AnnotatedText words(DataSource source, JsonNode list, JsonNode tags)
      throws BadTextException {
    String key = source.text().get(0);
    if (!list.valueStream().allMatch(JsonNode::isTextual)) {
      throw new BadTextException(
          key + " is a list, but not of words: data.text must name a text or words in quotes");
    }
    List<String> words = list.valueStream().map(JsonNode::asText).toList();
    if (tags == null) {
      return source.label() == null
          ? ConllRows.ofWords(words, Collections.nCopies(words.size(), ""))
          : new AnnotatedText(String.join(" ", words), "", Markup.NONE);
    }
    if (tags.size() != words.size()) {
      throw new BadTextException(
          "%s has %d words but %s has %d tags: give each word one tag"
              .formatted(key, words.size(), source.label(), tags.size()));
    }
    return ConllRows.ofWords(words, names(source.label(), tags));
  }

  private static Markup markup(String key, List<String> texts, JsonNode list, RowRemarks remarks)
      throws BadTextException {
    if (!list.path(0).isContainerNode()) {
      return Markups.ofLabels(names(key, list));
    }
    if (texts.size() > 1) {
      throw new BadTextException(
          key + " holds spans, which lie in one text: name one key in data.text");
    }
    return new Markup(
        Markup.NO_PAIR, Markup.Kind.ENTITIES, JsonSpans.of(texts.get(0), list, remarks));
  }

  private static List<String> names(String key, JsonNode list) throws BadTextException {
    List<String> names = new ArrayList<>();
    for (JsonNode entry : list) {
      if (entry.isNull() || entry.asText().isBlank()) {
        throw new BadTextException(
            "%s holds %s where a label must stand: mend the row"
                .formatted(key, OneLine.of(entry.toString())));
      }
      names.add(Words.strip(entry.asText()));
    }
    return names;
  }

  private static String nameOf(JsonToken kind) {
    return switch (kind) {
      case START_OBJECT -> "an object";
      case START_ARRAY -> "a list";
      case VALUE_TRUE, VALUE_FALSE -> "true or false";
      default -> "a number";
    };
  }
}
