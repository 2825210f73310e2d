package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.data.conversations.Dialogue;
import io.tributary.client.data.conversations.Turn;
import io.tributary.client.data.conversations.TurnReader;
import io.tributary.client.predict.ChatReply;
import io.tributary.client.predict.ChatRequest;
import io.tributary.common.usage.Require;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.chat.Tool;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Reads the conversation of a request, its messages or its items, as training reads a row. */
final class OpenAiMessages {
  private static final int MAX_MESSAGES = 2_048;

  private OpenAiMessages() {}

  static List<Message> ofMessages(Fields body) {
    List<JsonNode> messages = entries(body, "messages").stream().map(Fields::json).toList();
    return read(
        body,
        List.of(),
        messages,
        "messages",
        place -> {
          throw ApiException.unsupported(place.entry() + "." + place.key(), "leave it out");
        });
  }

  static List<Message> ofItems(Fields body, RecentItems recent) {
    for (String key : List.of("previous_response_id", "conversation")) {
      if (body.any(key).isPresent()) {
        throw ApiException.unsupported(
            key, "the server stores no prompts, so send the whole conversation as input");
      }
    }
    List<Turn> first = new ArrayList<>();
    body.text("instructions")
        .ifPresent(text -> first.add(Turn.of(Role.SYSTEM, text, "instructions")));
    if (body.required("input", Fields::any).isTextual()) {
      first.add(Turn.of(Role.USER, body.required("input", Fields::text), "input"));
      return read(body, first, List.of(), "input", _ -> {});
    }
    List<JsonNode> items = recent.resolved(entries(body, "input"));
    items.forEach(item -> ((ObjectNode) item).put("type", item.path("type").asText("message")));
    return read(body, first, items, "input", _ -> {});
  }

  private static List<Fields> entries(Fields body, String key) {
    var _ = body.required(key, Fields::any);
    List<Fields> entries = body.objects(key);
    if (entries.isEmpty() || entries.size() > MAX_MESSAGES) {
      throw ApiException.invalid(
          key, "has %d entries but must have 1 to %d".formatted(entries.size(), MAX_MESSAGES));
    }
    return entries;
  }

  private static List<Message> read(
      Fields body,
      List<Turn> first,
      List<JsonNode> entries,
      String key,
      Consumer<Turn.Place> unread) {
    body.objects("tools").forEach(tool -> tool.allowOnly("type", "\"function\""));
    List<Tool> tools =
        body.any("tools")
            .map(list -> body.checked("tools", () -> Require.checked(() -> Tool.listOf(list))))
            .orElse(List.of());
    try {
      List<Turn> turns = new ArrayList<>(first);
      for (int i = 0; i < entries.size(); i++) {
        turns.addAll(TurnReader.read(entries.get(i), key + "[" + i + "]", unread));
      }
      return Dialogue.of(turns, tools);
    } catch (Turn.UnplacedException e) {
      throw ApiException.invalid(e.path(), e.why());
    }
  }

  /** Returns a request with these messages, but without their tools. */
  static ChatRequest request(List<Message> messages) {
    ChatRequest request = new ChatRequest();
    for (Message message : messages) {
      request =
          switch (message.role()) {
            case SYSTEM -> request.system(message.content());
            case USER -> request.user(message.content());
            case TOOL -> request.toolResult(message.content());
            case ASSISTANT ->
                request.assistant(
                    message.content(),
                    message.calls().stream()
                        .map(call -> new ChatReply.ToolCall(call.name(), call.arguments()))
                        .toList());
          };
    }
    return request;
  }
}
