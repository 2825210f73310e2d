package io.tributary.training.chat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import io.tributary.training.jinja.PythonJson;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * A model's request to run a tool.
 *
 * @param arguments a JSON object
 */
@NullMarked
public record ToolCall(String name, String arguments) {
  /** How deeply JSON in a conversation may nest, so that recursive code keeps its stack. */
  private static final int MAX_DEPTH = 100;

  private static final ObjectReader READER =
      new ObjectMapper(
              JsonFactory.builder()
                  .streamReadConstraints(
                      StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
                  .build())
          .reader()
          .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private static final Pattern NAME = Pattern.compile("[^\"\\\\]{1,256}");

  /**
   * Reads a call, with or without OpenAI's {@code "function"} around it. Its arguments are an
   * object, or a string that holds one.
   *
   * @throws IllegalArgumentException if it is none
   */
  public static ToolCall of(JsonNode stated) {
    JsonNode call = stated.hasNonNull("function") ? stated.get("function") : stated;
    String name = nameOf(call, "a call");
    JsonNode arguments = call.path(call.has("arguments") ? "arguments" : "parameters");
    if (!arguments.isContainerNode() && arguments.asText("").isBlank()) {
      return new ToolCall(name, "{}");
    }
    arguments = arguments.isTextual() ? parsed(arguments.asText()) : arguments;
    if (!arguments.isObject()) {
      throw new IllegalArgumentException(
          "the arguments of a call of %s are no JSON object: they are cut off, broken, or over %d levels deep"
              .formatted(OneLine.of(name), MAX_DEPTH));
    }
    return new ToolCall(name, written(arguments, "a call's arguments"));
  }

  /** Templates write a name between quotes as it is, so it must need no escape. */
  static String nameOf(JsonNode function, String what) {
    String name = function.path("name").asText("");
    if (!function.path("name").isTextual()
        || !NAME.matcher(name).matches()
        || !OneLine.of(name).equals(name)) {
      throw new IllegalArgumentException(
          what + " needs a name of 1 to 256 characters, without quotes and backslashes");
    }
    return name;
  }

  /** Returns a missing node for a text that is not one JSON value, or is nested too deeply. */
  public static JsonNode parsed(String json) {
    try {
      return READER.readTree(json);
    } catch (JsonProcessingException e) {
      return Json.MAPPER.missingNode();
    }
  }

  /** Returns a value as Python's JSON, unless it is nested too deeply. */
  public static String written(JsonNode value, String what) {
    requireShallow(value, what);
    return PythonJson.dumps(value);
  }

  public static void requireShallow(JsonNode value, String what) {
    if (isDeeperThan(MAX_DEPTH, value)) {
      throw new IllegalArgumentException(
          "%s must not be nested more than %d levels deep".formatted(what, MAX_DEPTH));
    }
  }

  private static boolean isDeeperThan(int levels, JsonNode value) {
    for (JsonNode part : value) {
      if (part.isContainerNode() && (levels == 1 || isDeeperThan(levels - 1, part))) {
        return true;
      }
    }
    return false;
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

  /**
   * Returns it without the nulls that stand for arguments which its tool lacks or it leaves out.
   */
  public ToolCall withoutAbsent(List<Tool> tools) {
    return tools.stream()
        .filter(tool -> arguments.contains("null") && tool.name().equals(name))
        .map(tool -> ToolSchemas.withoutAbsent(parsed(arguments), tool.parameters()))
        .map(kept -> new ToolCall(name, PythonJson.dumps(kept)))
        .findFirst()
        .orElse(this);
  }

  /** Says why it is no proper call of one of these tools, without quoting its values. */
  public Optional<String> misfit(List<Tool> tools) {
    String shown = OneLine.of(name);
    Tool tool = tools.stream().filter(each -> each.name().equals(name)).findFirst().orElse(null);
    return tool == null
        ? Optional.of(shown + " is called, but is not among the row's tools")
        : tool.takes(arguments)
            ? Optional.empty()
            : Optional.of("a call of " + shown + " does not fit the schema of its parameters");
  }
}
