package io.tributary.client.data.files;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.util.RawValue;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import java.io.FilterReader;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

/** Parses JSON Lines, and lists of objects. A bad row is reported, and the next one is read. */
public final class JsonRows {
  private static final int MAX_NESTING = 32;
  private static final int MAX_NUMBER_CHARS = 64;
  private static final int MAX_NAME_CHARS = 1_000;
  private static final int MAX_MESSAGE_CHARS = 200;
  private static final ObjectReader TREES =
      Json.MAPPER.reader().without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  /** What a key of a JSON object holds; a list or an object has a tree in place of a text. */
  public record Value(JsonToken kind, String text, JsonNode tree) {
    /** As Jackson writes it back. */
    public Object json() {
      return tree != null ? tree : kind == JsonToken.VALUE_STRING ? text : new RawValue(text);
    }

    /** As a cell of a table. */
    public String cell() {
      return kind == JsonToken.VALUE_NULL
          ? ""
          : Objects.requireNonNullElse(text, "(a list or an object)");
    }
  }

  private final DataLimits limits;
  private final Rows.Sink<String> bad;
  private final JsonFactory json;
  private String current = "";

  /** A reader that tells {@code bad} what is wrong with a row. */
  JsonRows(DataLimits limits, Rows.Sink<String> bad) {
    this.limits = limits;
    this.bad = bad;
    this.json =
        new JsonFactoryBuilder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS) // Python writes NaN
            .streamReadConstraints(
                StreamReadConstraints.builder()
                    .maxNestingDepth(MAX_NESTING)
                    .maxNumberLength(MAX_NUMBER_CHARS)
                    .maxNameLength(MAX_NAME_CHARS)
                    .maxStringLength(limits.maxRowChars())
                    .build())
            // Keys of strangers would otherwise stay in a table that all parsers share.
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();
  }

  /** Reads a file with one JSON object a line. A sink refuses a row by {@link BadTextException}. */
  void read(Path file, Reader in, Rows.Sink<Map<String, Value>> sink) throws IOException {
    try (BoundedLines lines = new BoundedLines(in, limits.maxRowChars())) {
      String line = lines.next();
      for (long number = 1; line != null; number++, line = lines.next()) {
        current = line;
        if (DataText.isDamaged(line)) {
          bad.row(file, number, "the line is in another encoding");
        } else if (lines.tooLong()) {
          bad.row(
              file,
              number,
              "the line is longer than " + limits.maxRowChars() + " characters: shorten it");
        } else if (!line.isBlank()) {
          try (JsonParser parser = json.createParser(line)) {
            sink.row(file, number, values(parser));
          } catch (JsonProcessingException e) {

            bad.row(
                file,
                number,
                "the line is no valid JSON (%s): mend or remove it".formatted(reason(e)));
          } catch (BadTextException e) {
            bad.row(file, number, e.getMessage());
          }
        }
      }
    }
  }

  /** What seems to stand under a key in the line at hand, even if that is no valid JSON. */
  List<String> guess(String key) {
    return Pattern.compile("(?i)\"" + Pattern.quote(key) + "\"\\s*:\\s*\"?([^\",}]{1,200})")
        .matcher(current)
        .results()
        .limit(1)
        .map(found -> found.group(1))
        .toList();
  }

  /**
   * Reads a file that begins with a list, one item at a time. Invalid JSON ends the reading, and is
   * told to {@code ended}.
   */
  void readList(Path file, Reader in, Rows.Sink<Map<String, Value>> sink, Rows.Sink<String> ended)
      throws IOException {
    try (ItemReader bounded = new ItemReader(in);
        JsonParser parser = json.createParser(bounded)) {
      try {
        parser.nextToken();
        for (long item = 1; parser.nextToken() != JsonToken.END_ARRAY; item++) {
          bounded.start = parser.currentTokenLocation().getCharOffset();
          long line = parser.currentTokenLocation().getLineNr();
          if (!parser.isExpectedStartObjectToken()) {
            bad.row(
                file, line, "item " + item + " of the list is no JSON object: mend or remove it");
            parser.skipChildren();
            continue;
          }
          Map<String, Value> row = members(parser);
          try {
            sink.row(file, line, row);
          } catch (BadTextException e) {
            bad.row(file, line, "item " + item + ": " + e.getMessage());
          }
        }
        if (parser.nextToken() != null) {
          ended.row(
              file,
              parser.currentTokenLocation().getLineNr(),
              "the file goes on after its list: put all items into one list");
        }
      } catch (JsonProcessingException e) {
        ended.row(
            file,
            parser.currentLocation().getLineNr(),
            "the list is no valid JSON (%s): mend it".formatted(reason(e)));
      }
    }
  }

  /** Bounds an item of a list as a line is bounded, before a tree is made of it. */
  private final class ItemReader extends FilterReader {
    private long start;
    private long position;

    ItemReader(Reader in) {
      super(in);
    }

    @Override
    public int read(char[] into, int offset, int length) throws IOException {
      long left = start + limits.maxRowChars() - position;
      if (left <= 0) {
        throw new BadTextException(
            "has an item that is longer than " + limits.maxRowChars() + " characters: shorten it");
      }
      int count = in.read(into, offset, (int) Math.min(length, left));
      position += Math.max(count, 0);
      return count;
    }
  }

  private static String reason(JsonProcessingException e) {
    return OneLine.of(
        String.valueOf(e.getOriginalMessage())
            .lines()
            .findFirst()
            .orElse("")
            .replaceFirst(", from `Stream.*`", ""),
        MAX_MESSAGE_CHARS);
  }

  private static Map<String, Value> values(JsonParser parser) throws IOException {
    if (parser.nextToken() != JsonToken.START_OBJECT) {
      throw new BadTextException(
          "the line is no JSON object: JSON Lines has one object, in braces, on each line");
    }
    Map<String, Value> values = members(parser);
    if (parser.nextToken() != null) {
      throw new BadTextException("the line goes on after its object: put each on its own line");
    }
    return values;
  }

  private static Map<String, Value> members(JsonParser parser) throws IOException {
    Map<String, Value> values = new LinkedHashMap<>();
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String name = parser.currentName();
      JsonToken kind = parser.nextToken();
      values.put(
          name,
          kind.isScalarValue()
              ? new Value(kind, parser.getText(), null)
              : new Value(kind, null, TREES.readTree(parser)));
    }

    return values;
  }

  /** What an object holds under a key, however that is spelled; or null. */
  public static Value value(Map<String, Value> object, String key) {
    if (object.containsKey(key)) {
      return object.get(key);
    }
    int at = Vocabulary.ofNames(object.keySet()).indexOf(key);
    return at < 0 ? null : List.copyOf(object.values()).get(at);
  }
}
