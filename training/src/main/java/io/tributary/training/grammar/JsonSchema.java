package io.tributary.training.grammar;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import io.tributary.training.grammar.SchemaReader.Use;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** A JSON Schema, as far as decoding can follow it. See docs/reference/tools.md. */
public final class JsonSchema {
  private static final int MAX_CHARACTERS = 250_000;

  private static final JsonNode OBJECT = Keywords.term().put("type", "object");
  private static final JsonNode CLOSED =
      Keywords.term().put("type", "object").put(Keywords.CLOSED, true);

  private final Shape shape;
  private final Set<String> unsupported;

  private JsonSchema(Shape shape, Set<String> unsupported) {
    this.shape = shape;
    this.unsupported = unsupported;
  }

  /**
   * Reads the schema of an answer, which is followed whole.
   *
   * @throws IllegalArgumentException naming what is wrong with it, or not supported
   */
  public static JsonSchema parse(String text) {
    if (text.length() > MAX_CHARACTERS) {
      throw new IllegalArgumentException(
          "the schema has %d characters but may have %d: shorten it"
              .formatted(text.length(), MAX_CHARACTERS));
    }
    Set<String> unsupported = new TreeSet<>();
    Shape shape;
    try (Budget budget = new Budget()) {
      budget.spend(text.length());
      JsonNode schema =
          Json.MAPPER
              .reader()
              .with(
                  DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
                  DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
              .readTree(text);
      shape = new SchemaReader(schema, budget, unsupported).read(List.of(schema), Use.ANSWER);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException("the schema is no JSON: " + e.getOriginalMessage(), e);
    }
    if (!unsupported.isEmpty()) {
      throw new IllegalArgumentException(
          "the schema has %s, which decoding cannot follow: mend or remove that, and check the answer afterwards"
              .formatted(OneLine.of(String.join(", ", unsupported), 1_000)));
    } else if (!shape.hasValues()) {
      throw new IllegalArgumentException("no value fits the schema: change what it requires");
    }
    return new JsonSchema(shape, unsupported);
  }

  /** Reads a tool's parameters, without the keywords that are {@link #unsupported}. */
  public static JsonSchema ofArguments(JsonNode parameters) {
    Set<String> unsupported = new TreeSet<>();
    try (Budget budget = new Budget()) {
      return new JsonSchema(arguments(parameters, budget, unsupported), unsupported);
    }
  }

  /** The same for several tools by their names, which share one bound on the work. */
  public static Map<String, JsonSchema> ofTools(Map<String, JsonNode> tools) {
    Map<String, JsonSchema> schemas = new LinkedHashMap<>();
    try (Budget budget = new Budget()) {
      tools.forEach((name, parameters) -> {
        Set<String> unsupported = new TreeSet<>();
        Shape arguments = budget.forPart(() -> arguments(parameters, budget, unsupported));
        schemas.put(name, new JsonSchema(arguments, unsupported));
      });
    }
    return schemas;
  }

  /** Arguments are always an object, so that a call can be read. */
  private static Shape arguments(JsonNode parameters, Budget budget, Set<String> unsupported) {
    JsonNode schema = parameters.isMissingNode() || parameters.isNull() ? OBJECT : parameters;
    // Without a type, the keys may be the names of the parameters themselves.
    JsonNode object =
        schema.has("type") || (schema.isObject() && schema.isEmpty()) ? CLOSED : OBJECT;
    try {
      Shape shape =
          new SchemaReader(schema, budget, unsupported)
              .read(List.of(schema, object), Use.ARGUMENTS);
      if (shape.hasValues()) {
        return shape;
      }
      unsupported.add("parameters that no object fits");
    } catch (Budget.SpentException e) {
      unsupported.add("parameters that take too long to compile");
    }
    return new SchemaReader(OBJECT, Budget.own(), unsupported).read(List.of(OBJECT), Use.ARGUMENTS);
  }

  public List<String> unsupported() {
    return List.copyOf(unsupported);
  }

  /** Returns the grammar of one value between white space, and of what follows it. */
  public Grammar before(Grammar then) {
    return Grammar.spaces(ValueGrammar.of(shape, Grammar.spaces(then)));
  }

  /** Returns the grammar of an answer that is only one value. */
  public Grammar alone() {
    return Grammar.spaces(ValueGrammar.of(shape, Grammar.lastSpaces()));
  }

  public boolean accepts(String json) {
    return before(Grammar.END).matches(json);
  }
}
