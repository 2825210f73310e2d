package io.tributary.client.data.conversations;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tributary.training.chat.Tool;
import io.tributary.training.chat.ToolCall;
import io.tributary.training.jinja.PythonJson;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Finds tools, calls and results where OpenAI, TRL and ShareGPT put them. */
@NullMarked
public final class ToolFields {
  public static final List<String> COLUMNS = List.of("tools", "functions");
  static final List<String> CALL_KEYS = List.of("tool_calls", "function_call");

  /** Templates leave these out, so results stand in the order of the row. */
  static final List<String> RESULT_KEYS = List.of("tool_call_id", "name");

  /** ShareGPT's role of a message that holds calls in place of a text. */
  static final String CALL_ROLE = "function_call";

  private ToolFields() {}

  /** A column of that name may as well hold a hammer, or a list of words. */
  static boolean areTools(String column, JsonNode value) {
    return json(value).path(0).isObject()
        || (column.equals("tools") && value.asText().strip().startsWith("[{"));
  }

  static List<Tool> tools(JsonNode value) {
    return Tool.listOf(json(value));
  }

  static List<ToolCall> calls(JsonNode message) {
    return CALL_KEYS.stream()
        .map(message::path)
        .filter(value -> !value.isEmpty() || !value.asText("").isBlank())
        .flatMap(value -> callsIn(value).stream())
        .toList();
  }

  /** Reads one call, or a list of them. */
  static List<ToolCall> callsIn(JsonNode value) {
    JsonNode calls = json(value);
    return calls.isArray()
        ? calls.valueStream().map(ToolCall::of).toList()
        : List.of(ToolCall.of(calls));
  }

  /** Returns a result that is no text, nor parts of one, as JSON. */
  static JsonNode result(JsonNode content) {
    boolean isText =
        content.isTextual()
            || content.isMissingNode()
            || content.path(0).path("type").asText().equals("text");
    return isText ? content : TextNode.valueOf(PythonJson.dumps(content));
  }

  /** Tables and ShareGPT hold JSON in strings. */
  private static JsonNode json(JsonNode value) {
    return value.isTextual() ? ToolCall.parsed(value.asText()) : value;
  }
}
