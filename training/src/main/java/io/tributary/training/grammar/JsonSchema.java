package io.tributary.training.grammar;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** A JSON Schema, as far as decoding can follow it. See docs/reference/tools.md. */
public final class JsonSchema {
  public static final int MAX_CHARACTERS = 100_000;

  /** Of the lists and objects in a schema's values, and of schemas within schemas. */
  static final int MAX_DEPTH = 32;

  private final Shape shape;
  private final Set<String> unsupported;

  private JsonSchema(Shape shape, Set<String> unsupported) {
    this.shape = shape;
    this.unsupported = unsupported;
  }

  /**
   * Reads a schema that is followed whole.
   *
   * @throws IllegalArgumentException naming what is wrong with it, or not supported
   */
  public static JsonSchema parse(String text) {
    if (text.length() > MAX_CHARACTERS) {
      throw new IllegalArgumentException(
          "the schema has %d characters but may have %d: shorten it"
              .formatted(text.length(), MAX_CHARACTERS));
    }
    JsonSchema schema;
    try {
      schema =
          lenient(
              Json.MAPPER
                  .reader()
                  .with(
                      DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
                      DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                  .readTree(text));
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException("the schema is no JSON: " + e.getOriginalMessage(), e);
    }
    if (!schema.unsupported.isEmpty()) {
      throw new IllegalArgumentException(
          "the schema has %s, which decoding cannot follow: remove that, and check the answer afterwards"
              .formatted(String.join(", ", schema.unsupported)));
    }
    return schema;
  }

  /** Reads a schema without the keywords that are {@link #unsupported}. */
  public static JsonSchema lenient(JsonNode schema) {
    Set<String> unsupported = new TreeSet<>();
    return new JsonSchema(new SchemaReader(schema, unsupported).whole(), unsupported);
  }

  /** Returns the schema of {@code {"name": NAME, KEY: arguments}} for any of these tools. */
  public static JsonSchema ofCalls(Map<String, JsonSchema> tools, String argumentsKey) {
    Shape.AnyOf calls = new Shape.AnyOf();
    Set<String> unsupported = new TreeSet<>();
    tools.forEach((name, arguments) -> {
      unsupported.addAll(arguments.unsupported);
      calls.choices.add(
          new Shape.Fields(
              Map.of("name", Shape.Text.among(Set.of(name)), argumentsKey, arguments.shape),
              Set.of("name", argumentsKey),
              null));
    });
    return new JsonSchema(calls, unsupported);
  }

  public List<String> unsupported() {
    return List.copyOf(unsupported);
  }

  /** Returns the grammar of one value between white space, and of what follows it. */
  public Grammar before(Grammar then) {
    return Grammar.spaces(ValueGrammar.of(shape, 0, Grammar.spaces(then)));
  }

  public boolean accepts(String json) {
    return before(Grammar.END).matches(json);
  }
}
