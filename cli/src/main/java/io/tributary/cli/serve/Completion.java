package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.predict.ChatReply;
import io.tributary.client.predict.ChatStream;
import io.tributary.client.predict.TokenProbability;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/** Writes a chat completion, or the completion of a text. */
final class Completion extends AnswerWriter {
  private final boolean chat;
  private final String model;
  private final boolean withUsage;
  private final boolean withLogprobs;
  private final String id;
  private final long created = Instant.now().getEpochSecond();

  Completion(boolean chat, String model, boolean withUsage, boolean withLogprobs) {
    this.chat = chat;
    this.model = model;
    this.withUsage = withUsage;
    this.withLogprobs = withLogprobs;
    this.id = newId(chat ? "chatcmpl-" : "cmpl-");
  }

  @Override
  ObjectNode whole(List<ChatStream> answers) {
    List<ChatReply> replies = answers.stream().map(ChatStream::reply).toList();
    ObjectNode all = head("chat.completion");
    for (int i = 0; i < replies.size(); i++) {
      ChatReply reply = replies.get(i);
      ObjectNode message =
          message(reply.reasoning(), reply.text()).put("role", "assistant").putNull("refusal");
      if (reply.text().isEmpty()) {
        message.put("content", reply.toolCalls().isEmpty() ? "" : null);
      }
      end(
          all,
          addChoice(all, i, "message", addCalls(message, reply, false), reply.logprobs()),
          reply);
    }
    return all.set("usage", usage(replies));
  }

  /** The choices are computed together, and sent one after the other. */
  @Override
  void stream(List<ChatStream> answers) {
    for (int i = 0; i < answers.size(); i++) {
      stream(answers.get(i), i);
    }
    if (withUsage) {
      send("", chunk().set("usage", usage(answers.stream().map(ChatStream::reply).toList())));
    }
    send("", "[DONE]");
  }

  private void stream(ChatStream answer, int index) {
    if (chat) {
      sendDelta(index, object().put("role", "assistant").put("content", ""), List.of());
    }
    ChatReply reply =
        answer.forEachPiece(
            piece -> sendDelta(index, message(piece.reasoning(), piece.text()), piece.logprobs()));
    if (!reply.toolCalls().isEmpty()) {
      sendDelta(index, addCalls(object(), reply, true), List.of());
    }
    ObjectNode last = chunk();
    end(last, addChoice(last, index, "delta", object(), List.of()), reply);
    send("", last);
  }

  @Override
  void fail(ApiException failure) {
    send("", failure.json());
  }

  private void sendDelta(int index, ObjectNode delta, List<TokenProbability> tokens) {
    ObjectNode chunk = chunk();
    addChoice(chunk, index, "delta", delta, tokens).putNull("finish_reason");
    send("", chunk);
  }

  private ObjectNode chunk() {
    return head("chat.completion.chunk");
  }

  private ObjectNode head(String ofChat) {
    ObjectNode head = object().put("id", id).put("object", chat ? ofChat : "text_completion");
    head.put("created", created).put("model", model).putArray("choices");
    return head;
  }

  private static ObjectNode message(String reasoning, String text) {
    ObjectNode message =
        reasoning.isEmpty() ? object() : object().put("reasoning_content", reasoning);
    return text.isEmpty() ? message : message.put("content", text);
  }

  private ObjectNode addChoice(
      ObjectNode all, int index, String key, ObjectNode message, List<TokenProbability> tokens) {
    ObjectNode choice = all.withArrayProperty("choices").addObject().put("index", index);
    if (chat) {
      choice.set(key, message);
    } else {
      choice.put("text", message.path("content").asText());
    }
    if (!withLogprobs || (tokens.isEmpty() && key.equals("delta"))) {
      return choice.putNull("logprobs");
    }
    return choice.set(
        "logprobs",
        chat ? object().putNull("refusal").set("content", logprobs(tokens)) : columns(tokens));
  }

  /** The older route has a list for each field, and a token's alternatives as a map. */
  private static ObjectNode columns(List<TokenProbability> tokens) {
    ObjectNode all = object();
    ArrayNode texts = all.putArray("tokens");
    ArrayNode values = all.putArray("token_logprobs");
    ArrayNode tops = all.putArray("top_logprobs");
    for (TokenProbability token : tokens) {
      texts.add(name(token));
      values.add(token.logProbability());
      ObjectNode top = tops.addObject();
      token
          .alternatives()
          .forEach(other -> top.putIfAbsent(name(other), top.numberNode(other.logProbability())));
      top.put(name(token), token.logProbability());
    }
    return all;
  }

  private static void end(ObjectNode all, ObjectNode choice, ChatReply reply) {
    choice.put("finish_reason", reply.ending().name().toLowerCase(Locale.ROOT));
    if (!reply.note().isEmpty()) {
      all.put("note", reply.note());
    }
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

  /** The prompt counts once, however many choices there are. */
  private static ObjectNode usage(List<ChatReply> replies) {
    ChatReply first = replies.getFirst();
    int written = replies.stream().mapToInt(ChatReply::answerTokens).sum();
    ObjectNode usage =
        object()
            .put("prompt_tokens", first.promptTokens())
            .put("completion_tokens", written)
            .put("total_tokens", first.promptTokens() + written);
    usage.putObject("prompt_tokens_details").put("cached_tokens", first.cachedTokens());
    usage
        .putObject("completion_tokens_details")
        .put("reasoning_tokens", replies.stream().mapToInt(ChatReply::reasoningTokens).sum());
    return usage;
  }
}
