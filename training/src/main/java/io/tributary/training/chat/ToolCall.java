package io.tributary.training.chat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import io.tributary.training.grammar.JsonSchema;
import io.tributary.training.jinja.PythonJson;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A model's request to run a tool.
 *
 * @param arguments a JSON object
 */
@NullMarked
public record ToolCall(String name, String arguments) {
  /**
   * Reads a call, with or without OpenAI's {@code "function"} around it. Its arguments are an
   * object, or a string that holds one.
   *
   * @throws IllegalArgumentException if it is none
   */
  public static ToolCall of(JsonNode stated) {
    JsonNode call = stated.has("function") ? stated.get("function") : stated;
    String name = nameOf(call, "a call");
    JsonNode arguments = call.path(call.has("arguments") ? "arguments" : "parameters");
    if (!arguments.isContainerNode() && arguments.asText("").isBlank()) {
      return new ToolCall(name, "{}");
    }
    arguments = arguments.isTextual() ? parsed(arguments.asText()) : arguments;
    if (!arguments.isObject()) {
      throw new IllegalArgumentException(
          "the arguments of a call of " + OneLine.of(name) + " are no JSON object: mend the row");
    }
    return new ToolCall(name, PythonJson.dumps(arguments));
  }

  /** Templates write a name between quotes as it is, so it must need no escape. */
  static String nameOf(JsonNode function, String what) {
    String name = function.path("name").asText("");
    if (!function.path("name").isTextual()
        || !name.matches("[^\"\\\\]{1,256}")
        || !OneLine.of(name).equals(name)) {
      throw new IllegalArgumentException(
          what + " needs a name of 1 to 256 characters, without quotes and backslashes");
    }
    return name;
  }

  /** Returns a missing node for a text that is not one JSON value. */
  public static JsonNode parsed(String json) {
    try {
      return Json.MAPPER
          .reader()
          .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .readTree(json);
    } catch (JsonProcessingException e) {
      return Json.MAPPER.missingNode();
    }
  }

  /** Returns calls as the commands print them. */
  public static List<JsonNode> json(List<ToolCall> calls) {
    return calls.stream()
        .<JsonNode>map(call -> {
          ObjectNode fields = Json.MAPPER.createObjectNode().put("name", call.name);
          return fields.set("arguments", parsed(call.arguments));
        })
        .toList();
  }

  /** Says why it is no proper call of one of these tools, without quoting its values. */
  public Optional<String> misfit(List<Tool> tools) {
    String shown = OneLine.of(name);
    Tool tool = tools.stream().filter(each -> each.name().equals(name)).findFirst().orElse(null);
    return tool == null
        ? Optional.of(shown + " is called, but is not among the row's tools")
        : JsonSchema.ofArguments(tool.parameters()).accepts(arguments)
            ? Optional.empty()
            : Optional.of("a call of " + shown + " does not fit the schema of its parameters");
  }
}
