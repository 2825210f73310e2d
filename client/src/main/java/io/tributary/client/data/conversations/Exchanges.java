package io.tributary.client.data.conversations;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.store.Json;
import io.tributary.training.chat.ToolCall;
import java.util.List;
import java.util.stream.Stream;

/** Finds the parts of a request and its response, as a gateway logs them for any provider. */
final class Exchanges {
  /** Why an answer has ended before the model had finished it. */
  private static final List<String> UNFINISHED =
      List.of("length", "content_filter", "max_tokens", "incomplete");

  private Exchanges() {}

  /** A table holds it as a string, and a batch's file below {@code body}. */
  static JsonNode body(JsonNode cell) {
    JsonNode json = cell.isTextual() ? ToolCall.parsed(cell.asText()) : cell;
    return json.path("body").isObject() ? json.get("body") : json;
  }

  static boolean isRequest(JsonNode body) {
    return body.hasNonNull("messages") || body.hasNonNull("input");
  }

  /** Returns the first of these keys that has a value. */
  static JsonNode part(JsonNode body, String... keys) {
    return Stream.of(keys)
        .filter(body::hasNonNull)
        .map(body::get)
        .findFirst()
        .orElse(Json.MAPPER.nullNode());
  }

  /** Returns a response's message or items; none if the request has failed. */
  static JsonNode answer(JsonNode body) {
    JsonNode message = body.at("/choices/0/message");
    if (body.hasNonNull("role") && body instanceof ObjectNode whole) { // as Anthropic's is
      message = whole.deepCopy().remove(List.of("model", "usage", "stop_reason", "stop_sequence"));
    }
    if (message.isObject()) {
      return Json.MAPPER.createArrayNode().add(message);
    } else if (body.path("output").isArray() || body.hasNonNull("error")) {
      return body.path("output");
    }
    throw new IllegalArgumentException(
        "the response is no JSON object with choices, content, output or error: log it whole and not as a stream, or remove the row");
  }

  static boolean isUnfinished(JsonNode body) {
    return Stream.of("/choices/0/finish_reason", "/stop_reason", "/status")
        .anyMatch(key -> UNFINISHED.contains(body.at(key).asText()));
  }
}
