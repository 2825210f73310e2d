package io.tributary.training.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import io.tributary.training.jinja.PythonJson;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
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

  /**
   * Reads a list of definitions, with or without OpenAI's {@code "type": "function"} around each.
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
    ObjectNode whole = Json.MAPPER.createObjectNode().put("type", "function");
    whole.set("function", stated);
    JsonNode definition = stated.has("function") ? stated : whole;
    String text = PythonJson.dumps(definition);
    if (text.length() > MAX_CHARACTERS) {
      throw new IllegalArgumentException(
          "a tool has %d characters but may have %d: shorten it"
              .formatted(text.length(), MAX_CHARACTERS));
    }
    return new Tool(ToolCall.nameOf(definition.path("function"), "a tool"), text);
  }

  JsonNode parameters() {
    return ToolCall.parsed(definition).at("/function/parameters");
  }
}
