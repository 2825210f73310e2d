package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.data.conversations.ResponseItems;
import io.tributary.client.predict.ChatReply;
import io.tributary.client.predict.ChatRequest;
import io.tributary.common.config.OneLine;
import io.tributary.common.usage.Require;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads the conversation of a request: its messages, or its items. */
final class OpenAiMessages {
  private static final int MAX_MESSAGES = 2_048;

  /** So that an error names the key that the client sent. */
  private static final Map<String, String> KEYS_OF_ITEMS =
      Map.of("tool_call_id", "call_id", "tool_calls", "arguments");

  private OpenAiMessages() {}

  static ChatRequest ofMessages(Fields body) {
    return withMessages(new ChatRequest(), entries(body, "messages"));
  }

  static ChatRequest ofItems(Fields body, RecentItems recent) {
    for (String key : List.of("previous_response_id", "conversation")) {
      if (body.any(key).isPresent()) {
        throw ApiException.unsupported(
            key, "the server stores no prompts, so send the whole conversation as input");
      }
    }
    ChatRequest request = new ChatRequest();
    request = body.text("instructions").map(request::system).orElse(request);
    if (body.required("input", Fields::any).isTextual()) {
      return request.user(body.required("input", Fields::text));
    }
    List<JsonNode> items = recent.resolved(entries(body, "input"));
    return withMessages(
        request,
        body
            .checked("input", () -> Require.checked(() -> ResponseItems.messages(items)))
            .entrySet()
            .stream()
            .map(each -> new Fields(each.getValue(), "input[" + each.getKey() + "]", KEYS_OF_ITEMS))
            .toList());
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

  private static ChatRequest withMessages(ChatRequest request, List<Fields> messages) {
    for (Fields message : resultsInOrder(messages)) {
      request = withMessage(request, message);
    }
    return request;
  }

  /** Chat formats have no ids, so only its place says which call a result belongs to. */
  private static List<Fields> resultsInOrder(List<Fields> messages) {
    List<Fields> ordered = new ArrayList<>(messages);
    for (int i = 0; i < ordered.size(); i++) {
      List<Optional<String>> ids =
          ordered.get(i).objects("tool_calls").stream().map(call -> call.text("id")).toList();
      int end = i + 1;
      while (end < ordered.size() && ordered.get(end).text("role").equals(Optional.of("tool"))) {
        end++;
      }
      List<Fields> results = ordered.subList(i + 1, end);
      for (Fields result : results) {
        if (result.text("tool_call_id").isPresent() && !ids.contains(result.text("tool_call_id"))) {
          throw ApiException.invalid(
              result.path("tool_call_id"), "names no call of the answer before it");
        }
      }
      results.sort(Comparator.comparingInt(result -> ids.indexOf(result.text("tool_call_id"))));
      i += results.size();
    }
    return ordered;
  }

  private static ChatRequest withMessage(ChatRequest request, Fields message) {
    String role = message.required("role", Fields::text);
    List<ChatReply.ToolCall> calls =
        message.objects("tool_calls").stream().map(OpenAiMessages::call).toList();
    if (!calls.isEmpty() && !role.equals("assistant")) {
      throw ApiException.unsupported(message.path("tool_calls"), "only the assistant calls tools");
    }
    String content =
        role.equals("assistant") && message.any("content").isEmpty() ? "" : content(message);
    String reasoning = role.equals("assistant") ? message.text("reasoning_content").orElse("") : "";
    message.allowOnly("refusal", "\"\"");
    message.refuseOthers("name", "tool_call_id", "annotations", "parsed");
    return switch (role) {
      case "system", "developer" -> request.system(content);
      case "user" -> request.user(content);
      case "tool" -> request.toolResult(content);
      case "assistant" ->
          message.checked("tool_calls", () -> request.assistant(reasoning, content, calls));
      default ->
          throw ApiException.invalid(
              message.path("role"),
              "is "
                  + OneLine.of(role, 40)
                  + " but must be system, developer, user, assistant or tool");
    };
  }

  private static String content(Fields message) {
    if (!message.required("content", Fields::any).isArray()) {
      return message.required("content", Fields::text);
    }
    StringBuilder text = new StringBuilder();
    for (Fields part : message.objects("content")) {
      part.allowOnly("type", "\"text\"");
      text.append(part.required("text", Fields::text));
    }
    return text.toString();
  }

  private static ChatReply.ToolCall call(Fields call) {
    Fields function = call.details("function");
    JsonNode arguments = function.required("arguments", Fields::any);
    return new ChatReply.ToolCall(
        function.required("name", Fields::text),
        arguments.isTextual() ? arguments.asText() : arguments.toString());
  }
}
