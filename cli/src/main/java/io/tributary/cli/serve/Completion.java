package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.predict.ChatReply;
import io.tributary.client.predict.ChatStream;
import io.tributary.common.http.Exchange;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Writes one answer as OpenAI's API does: whole, or as server-sent events. */
final class Completion {

  /** The two routes, whose answers differ in their names. */
  enum Kind {
    CHAT("chatcmpl-", "chat.completion", "chat.completion.chunk"),
    TEXT("cmpl-", "text_completion", "text_completion");

    private final String idPrefix;
    private final String whole;
    private final String chunk;

    Kind(String idPrefix, String whole, String chunk) {
      this.idPrefix = idPrefix;
      this.whole = whole;
      this.chunk = chunk;
    }
  }

  private final Kind kind;
  private final String model;
  private final String id;
  private final long created = Instant.now().getEpochSecond();

  Completion(Kind kind, String model) {
    this.kind = kind;
    this.model = model;
    this.id = newId(kind.idPrefix);
  }

  private static String newId(String prefix) {
    return prefix + UUID.randomUUID().toString().replace("-", "");
  }

  String whole(ChatReply reply) {
    ObjectNode message = object().put("role", "assistant").putNull("refusal");
    message.put(
        "content", reply.text().isEmpty() && !reply.toolCalls().isEmpty() ? null : reply.text());
    addCalls(message, reply, false);
    ObjectNode all = withChoice(kind.whole, "message", message, reply);
    all.set("usage", usage(reply));
    return all.toString();
  }

  /** Sends the pieces as they come. A failure after the first event becomes the last one. */
  ChatReply stream(ChatStream answer, boolean withUsage, Exchange exchange) throws IOException {
    try (OutputStream events =
        exchange.stream(Map.of("Content-Type", "text/event-stream; charset=utf-8"))) {
      Consumer<Object> send = data -> send(events, data);
      try {
        if (kind == Kind.CHAT) {
          send.accept(chunk(object().put("role", "assistant").put("content", ""), null));
        }
        ChatReply reply =
            answer.forEach(piece -> send.accept(chunk(object().put("content", piece), null)));
        if (!reply.toolCalls().isEmpty()) {
          send.accept(chunk(addCalls(object(), reply, true), null));
        }
        send.accept(chunk(object(), reply));
        if (withUsage) {
          ObjectNode last = head(kind.chunk);
          last.putArray("choices");
          send.accept(last.set("usage", usage(reply)));
        }
        send.accept("[DONE]");
        return reply;
      } catch (CancellationException | UncheckedIOException left) {
        throw left;
      } catch (RuntimeException e) {
        ApiException failure = ApiException.of(e);
        send.accept(failure.json());
        throw failure;
      }
    }
  }

  private static void send(OutputStream events, Object data) {
    try {
      events.write(("data: " + data + "\n\n").getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ObjectNode chunk(ObjectNode delta, @Nullable ChatReply ended) {
    return withChoice(kind.chunk, "delta", delta, ended);
  }

  private ObjectNode withChoice(
      String type, String key, ObjectNode message, @Nullable ChatReply ended) {
    ObjectNode all = head(type);
    ObjectNode choice = all.putArray("choices").addObject().put("index", 0);
    if (kind == Kind.CHAT) {
      choice.set(key, message);
    } else {
      choice.put("text", message.path("content").asText());
    }
    choice
        .putNull("logprobs")
        .put(
            "finish_reason", ended == null ? null : ended.ending().name().toLowerCase(Locale.ROOT));
    return ended == null || ended.note().isEmpty() ? all : all.put("note", ended.note());
  }

  private ObjectNode head(String type) {
    return object().put("id", id).put("object", type).put("created", created).put("model", model);
  }

  private static ObjectNode addCalls(ObjectNode message, ChatReply reply, boolean numbered) {
    for (ChatReply.ToolCall call : reply.toolCalls()) {
      ArrayNode calls = message.withArrayProperty("tool_calls");
      ObjectNode one = numbered ? object().put("index", calls.size()) : object();
      one.put("id", newId("call_"))
          .put("type", "function")
          .putObject("function")
          .put("name", call.name())
          .put("arguments", call.arguments());
      calls.add(one);
    }
    return message;
  }

  private static ObjectNode usage(ChatReply reply) {
    ObjectNode usage =
        object()
            .put("prompt_tokens", reply.promptTokens())
            .put("completion_tokens", reply.answerTokens())
            .put("total_tokens", reply.promptTokens() + reply.answerTokens());
    usage.putObject("prompt_tokens_details").put("cached_tokens", reply.cachedTokens());
    return usage;
  }

  private static ObjectNode object() {
    return Json.MAPPER.createObjectNode();
  }
}
