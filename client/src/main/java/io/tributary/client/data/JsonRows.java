package io.tributary.client.data;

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
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** Parses JSON Lines. A bad line is reported, and the next one is read. */
final class JsonRows {
  private static final int MAX_NESTING = 32;
  private static final int MAX_NUMBER_CHARS = 64;
  private static final int MAX_NAME_CHARS = 1_000;
  private static final int MAX_MESSAGE_CHARS = 200;
  private static final ObjectReader TREES =
      Json.MAPPER.reader().without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  /** What a key of a JSON object holds; a list or an object has a tree in place of a text. */
  record Value(JsonToken kind, String text, JsonNode tree) {
    /** As a cell of a table. */
    String cell() {
      return kind == JsonToken.VALUE_NULL
          ? ""
          : Objects.requireNonNullElse(text, "(a list or an object)");
    }
  }

  private final DataLimits limits;
  private final Rows.Sink<String> bad;
  private final JsonFactory json;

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
        if (lines.tooLong()) {
          bad.row(
              file,
              number,
              "the line is longer than " + limits.maxRowChars() + " characters: shorten it");
        } else if (!line.isBlank()) {
          try (JsonParser parser = json.createParser(line)) {
            sink.row(file, number, values(parser));
          } catch (JsonProcessingException e) {
            String why = String.valueOf(e.getOriginalMessage()).lines().findFirst().orElse("");
            bad.row(
                file,
                number,
                "the line is no valid JSON (%s): mend or remove it"
                    .formatted(OneLine.of(why, MAX_MESSAGE_CHARS)));
          } catch (BadTextException e) {
            bad.row(file, number, e.getMessage());
          }
        }
      }
    }
  }

  private static Map<String, Value> values(JsonParser parser) throws IOException {
    if (parser.nextToken() != JsonToken.START_OBJECT) {
      throw new BadTextException(
          "the line is no JSON object: JSON Lines has one object, in braces, on each line");
    }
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
    if (parser.nextToken() != null) {
      throw new BadTextException("the line goes on after its object: put each on its own line");
    }
    return values;
  }
}
