package io.tributary.training.chat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import io.tributary.training.grammar.JsonSchema;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * A function that a model may call. Tributary never runs one.
 *
 * @param definition as OpenAI's API takes it, in JSON
 */
@NullMarked
public record Tool(String name, String definition) {
  private static final int MAX_TOOLS = 256;
  private static final int MAX_CHARACTERS = 100_000;
  private static final int KEPT_SCHEMAS = 32;

  /** By definition. A log offers the same few tools in every row. */
  private static final Map<String, JsonSchema> SCHEMAS = new ConcurrentHashMap<>();

  /**
   * Reads a list of definitions, in any form that {@link ToolSchemas} knows.
   *
   * @throws IllegalArgumentException if it is none
   */
  public static List<Tool> listOf(JsonNode list) {
    if (!list.isArray() || list.size() > MAX_TOOLS) {
      throw new IllegalArgumentException(
          "the tools must be a JSON list of at most %d, such as [{\"name\": \"weather\", \"parameters\": {\"type\": \"object\"}}]"
              .formatted(MAX_TOOLS));
    }
    List<Tool> tools = list.valueStream().map(Tool::of).toList();
    Set<String> names = new HashSet<>();
    for (Tool tool : tools) {
      if (!names.add(tool.name)) {
        throw new IllegalArgumentException(
            "two tools are named " + OneLine.of(tool.name) + ": rename one");
      }
    }
    return tools;
  }

  private static Tool of(JsonNode stated) {
    ToolCall.requireShallow(stated, "a tool");
    JsonNode definition = ToolSchemas.definition(stated);
    String text = ToolCall.written(definition, "a tool");
    if (text.length() > MAX_CHARACTERS) {
      throw new IllegalArgumentException(
          "a tool has %d characters but may have %d: shorten it"
              .formatted(text.length(), MAX_CHARACTERS));
    }
    return new Tool(ToolCall.nameOf(definition.path("function"), "a tool"), text);
  }

  /** Whether arguments fit its schema. Huge ones are not checked, which could take hours. */
  boolean takes(String arguments) {
    if (arguments.length() > MAX_CHARACTERS) {
      return true;
    }
    if (SCHEMAS.size() > KEPT_SCHEMAS) {
      SCHEMAS.clear();
    }
    return SCHEMAS
        .computeIfAbsent(definition, _ -> JsonSchema.ofArguments(parameters()))
        .accepts(arguments);
  }

  JsonNode parameters() {
    return ToolCall.parsed(definition).at("/function/parameters");
  }
}
