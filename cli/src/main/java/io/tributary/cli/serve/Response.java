package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.predict.ChatReply;
import io.tributary.client.predict.ChatStream;
import io.tributary.client.predict.TokenProbability;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Writes an answer as the Responses API does. The whole answer is what its events build. */
final class Response extends AnswerWriter {
  private static final List<String> REPEATED =
      List.of(
          "instructions",
          "max_output_tokens",
          "metadata",
          "parallel_tool_calls",
          "reasoning",
          "temperature",
          "text",
          "tool_choice",
          "tools",
          "top_p");

  /** A thought or a message while it is written. It has one part. */
  private record Open(
      ObjectNode item, ObjectNode part, StringBuilder text, List<TokenProbability> tokens) {

    String type() {
      return part.get("type").asText();
    }
  }

  private static final String THOUGHT = "reasoning_text";
  private static final String TEXT = "output_text";

  private final ObjectNode response = object().put("id", newId("resp_")).put("object", "response");
  private final ArrayNode output = response.putArray("output");
  private final Consumer<JsonNode> finishedItems;
  private @Nullable Open open;
  private int sequence;

  Response(String model, Fields request, Consumer<JsonNode> finishedItems) {
    this.finishedItems = finishedItems;
    response
        .put("created_at", Instant.now().getEpochSecond())
        .put("model", model)
        .put("status", "in_progress")
        .putNull("error")
        .putNull("incomplete_details")
        .put("parallel_tool_calls", true)
        .put("tool_choice", "auto")
        .putArray("tools");
    REPEATED.forEach(key -> request.any(key).ifPresent(value -> response.set(key, value)));
  }

  @Override
  ObjectNode whole(List<ChatStream> answers) {
    stream(answers);
    return response;
  }

  @Override
  void stream(List<ChatStream> answers) {
    event("created", object().set("response", response));
    event("in_progress", object().set("response", response));
    ChatReply reply =
        answers
            .getFirst()
            .forEachPiece(piece -> {
              add(THOUGHT, piece.reasoning(), List.of());
              add(TEXT, piece.text(), piece.logprobs());
            });
    boolean cut = reply.ending() == ChatReply.Ending.LENGTH;
    if (reply.ending() == ChatReply.Ending.STOP) {
      open(TEXT); // a client waits for a message, though it be empty
    }
    String status = cut ? "incomplete" : "completed";
    close(status);
    reply.toolCalls().forEach(this::call);
    if (cut) {
      response.putObject("incomplete_details").put("reason", "max_output_tokens");
    }
    if (!reply.note().isEmpty()) {
      response.put("note", reply.note());
    }
    response.put("status", status).set("usage", usage(reply));
    event(status, object().set("response", response));
  }

  @Override
  void fail(ApiException failure) {
    response
        .put("status", "failed")
        .putObject("error")
        .put("code", "server_error")
        .put("message", failure.getMessage());
    event("failed", object().set("response", response));
  }

  private void add(String type, String piece, List<TokenProbability> tokens) {
    if (!piece.isEmpty()) {
      Open now = open(type);
      now.text.append(piece);
      now.tokens.addAll(tokens);
      event(type + ".delta", withLogprobs(now, atPart().put("delta", piece), tokens));
    }
  }

  private Open open(String type) {
    if (open == null || !open.type().equals(type)) {
      close("completed");
      ObjectNode part = object().put("type", type).put("text", "");
      ObjectNode item;
      if (type.equals(TEXT)) {
        item = item("msg_", "message").put("role", "assistant");
        part.putArray("annotations");
      } else {
        item = item("rs_", "reasoning");
        item.putArray("summary");
      }
      ArrayNode content = item.putArray("content");
      begin(item);
      content.add(part);
      event("content_part.added", atPart().set("part", part));
      open = new Open(item, part, new StringBuilder(), new ArrayList<>());
    }
    return open;
  }

  private void close(String status) {
    if (open != null) {
      String text = open.text.toString();
      open.part.put("text", text);
      finishedItems.accept(open.item);
      event(open.type() + ".done", withLogprobs(open, atPart().put("text", text), open.tokens));
      event("content_part.done", atPart().set("part", withLogprobs(open, open.part, open.tokens)));
      end(open.item, status);
      open = null;
    }
  }

  private static ObjectNode withLogprobs(Open of, ObjectNode json, List<TokenProbability> tokens) {
    return of.type().equals(TEXT) ? json.set("logprobs", logprobs(tokens)) : json;
  }

  private void call(ChatReply.ToolCall call) {
    ObjectNode item = item("fc_", "function_call").put("call_id", newId("call_"));
    begin(item.put("name", call.name()).put("arguments", ""));
    finishedItems.accept(item.put("arguments", call.arguments()));
    event("function_call_arguments.delta", atItem().put("delta", call.arguments()));
    event("function_call_arguments.done", atItem().put("arguments", call.arguments()));
    end(item, "completed");
  }

  private static ObjectNode item(String idPrefix, String type) {
    return object().put("id", newId(idPrefix)).put("type", type).put("status", "in_progress");
  }

  private void begin(ObjectNode item) {
    event("output_item.added", object().put("output_index", output.size()).set("item", item));
    output.add(item);
  }

  private void end(ObjectNode item, String status) {
    item.put("status", status);
    event("output_item.done", object().put("output_index", output.size() - 1).set("item", item));
  }

  private ObjectNode atItem() {
    int last = output.size() - 1;
    return object().put("output_index", last).set("item_id", output.get(last).get("id"));
  }

  private ObjectNode atPart() {
    return atItem().put("content_index", 0);
  }

  private void event(String name, ObjectNode fields) {
    String type = "response." + name;
    send(type, object().put("type", type).put("sequence_number", sequence++).setAll(fields));
  }

  private static ObjectNode usage(ChatReply reply) {
    ObjectNode usage =
        object()
            .put("input_tokens", reply.promptTokens())
            .put("output_tokens", reply.answerTokens())
            .put("total_tokens", reply.promptTokens() + reply.answerTokens());
    usage
        .putObject("input_tokens_details")
        .put("cached_tokens", reply.cachedTokens())
        .put("cache_write_tokens", 0); // required, and only a matter of OpenAI's prices
    usage.putObject("output_tokens_details").put("reasoning_tokens", reply.reasoningTokens());
    return usage;
  }
}
