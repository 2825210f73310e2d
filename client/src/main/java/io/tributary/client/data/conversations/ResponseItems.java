package io.tributary.client.data.conversations;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Rewrites the items and tools of OpenAI's Responses API in the form of its chat completions. */
@NullMarked
public final class ResponseItems {
  private static final List<String> TEXT_PARTS =
      List.of("input_text", "output_text", "reasoning_text");

  private ResponseItems() {}

  /**
   * Returns the messages, each under the index of its first item. The thought, text and calls of
   * one answer are items in a row, and become one message.
   *
   * @throws IllegalArgumentException if an item is none of these, nor a message or a call's result
   */
  public static SortedMap<Integer, ObjectNode> messages(List<JsonNode> items) {
    SortedMap<Integer, ObjectNode> messages = new TreeMap<>();
    for (int i = 0; i < items.size(); i++) {
      try {
        add(items.get(i), i, messages);
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("item " + i + " " + e.getMessage(), e);
      }
    }
    return messages;
  }

  private static void add(JsonNode item, int index, SortedMap<Integer, ObjectNode> messages) {
    String type = item.path("type").asText("message");
    String role =
        switch (type) {
          case "message" -> string(item, "role");
          case "reasoning", "function_call" -> "assistant";
          case "function_call_output" -> "tool";
          default ->
              throw new IllegalArgumentException(
                  "has the type %s but must be a message, reasoning, function_call or function_call_output"
                      .formatted(OneLine.of(type, 40)));
        };
    if (messages.isEmpty()
        || !role.equals("assistant")
        || !string(messages.lastEntry().getValue(), "role").equals(role)) {
      messages.put(index, Json.MAPPER.createObjectNode().put("role", role));
    }
    ObjectNode message = messages.lastEntry().getValue();
    switch (type) {
      case "message" -> append(message, "content", text(item, "content"));
      // A summary is not what the model wrote.
      case "reasoning" ->
          append(
              message,
              "reasoning_content",
              item.hasNonNull("content") ? text(item, "content") : "");
      case "function_call" ->
          message
              .withArrayProperty("tool_calls")
              .addObject()
              .put("id", string(item, "call_id"))
              .put("type", "function")
              .putObject("function")
              .put("name", string(item, "name"))
              .put("arguments", string(item, "arguments"));
      default ->
          message.put("tool_call_id", string(item, "call_id")).put("content", text(item, "output"));
    }
  }

  private static void append(ObjectNode message, String key, String text) {
    String before = message.path(key).asText();
    message.put(key, before + (before.isEmpty() || text.isEmpty() ? "" : "\n\n") + text);
  }

  /** Reads a string, or a list of parts. */
  private static String text(JsonNode item, String key) {
    if (!item.path(key).isArray()) {
      return string(item, key);
    }
    StringBuilder text = new StringBuilder();
    for (JsonNode part : item.get(key)) {
      String type = string(part, "type");
      if (!TEXT_PARTS.contains(type)) {
        throw new IllegalArgumentException(
            "has a part of the type %s, but only %s are read"
                .formatted(OneLine.of(type, 40), String.join(", ", TEXT_PARTS)));
      }
      text.append(string(part, "text"));
    }
    return text.toString();
  }

  private static String string(JsonNode object, String key) {
    if (!object.path(key).isTextual()) {
      throw new IllegalArgumentException("needs a string as its " + key);
    }
    return object.get(key).asText();
  }

  /** Puts a tool's keys below {@code function}, so that both APIs give a model the same prompt. */
  public static JsonNode tool(JsonNode tool) {
    if (tool.has("function") || !(tool instanceof ObjectNode flat)) {
      return tool;
    }
    ObjectNode function = flat.deepCopy().removeNulls();
    function.remove("type");
    return Json.MAPPER.createObjectNode().put("type", "function").set("function", function);
  }
}
