package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.predict.ChatReply;
import io.tributary.client.predict.ChatRequest;
import io.tributary.common.config.OneLine;
import io.tributary.training.decode.GenerationSettings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Reads the body of a request to OpenAI's API as a {@link ChatRequest}. */
final class OpenAiRequests {
  private static final int MAX_MESSAGES = 2_048;

  private OpenAiRequests() {}

  static ChatRequest chat(Fields body) {
    body.allowOnly("logprobs", "false");
    body.allowOnly("top_logprobs", "0");
    body.allowOnly("modalities", "[\"text\"]");
    return withSampling(withFormat(conversation(body), body), body);
  }

  static ChatRequest completion(Fields body) {
    List<String> prompts = body.required("prompt", Fields::texts);
    if (prompts.size() != 1) {
      throw ApiException.invalid(
          "prompt", "has " + prompts.size() + " texts: send one in each request");
    }
    body.allowOnly("best_of", "1");
    body.allowOnly("echo", "false");
    body.allowOnly("suffix", "\"\"");
    return withSampling(ChatRequest.continuing(prompts.get(0)), body);
  }

  /** Reads the messages and the tools. */
  static ChatRequest conversation(Fields body) {
    var unused = body.required("messages", Fields::any);
    List<Fields> messages = body.objects("messages");
    if (messages.isEmpty() || messages.size() > MAX_MESSAGES) {
      throw ApiException.invalid(
          "messages",
          "has %d entries but must have 1 to %d".formatted(messages.size(), MAX_MESSAGES));
    }
    ChatRequest request = new ChatRequest();
    for (Fields message : resultsInOrder(messages)) {
      request = withMessage(request, message);
    }
    return withTools(request, body);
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
        message.objects("tool_calls").stream().map(OpenAiRequests::call).toList();
    if (!calls.isEmpty() && !role.equals("assistant")) {
      throw ApiException.unsupported(message.path("tool_calls"), "only the assistant calls tools");
    }
    String content =
        role.equals("assistant") && message.any("content").isEmpty() ? "" : content(message);
    message.allowOnly("refusal", "\"\"");
    message.refuseOthers("name", "tool_call_id", "annotations", "parsed");
    return switch (role) {
      case "system", "developer" -> request.system(content);
      case "user" -> request.user(content);
      case "tool" -> request.toolResult(content);
      case "assistant" -> message.checked("tool_calls", () -> request.assistant(content, calls));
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
    Fields function = functionOf(call);
    JsonNode arguments = function.required("arguments", Fields::any);
    return new ChatReply.ToolCall(
        function.required("name", Fields::text),
        arguments.isTextual() ? arguments.asText() : arguments.toString());
  }

  private static Fields functionOf(Fields tool) {
    tool.allowOnly("type", "\"function\"");
    return tool.required("function", Fields::object);
  }

  private static ChatRequest withTools(ChatRequest request, Fields body) {
    for (Fields tool : body.objects("tools")) {
      Fields function = functionOf(tool);
      if (function.flag("strict").orElse(false)) { // then no keyword may be passed over
        function
            .any("parameters")
            .ifPresent(
                schema -> function.checked("parameters", () -> request.schema(schema.toString())));
      }
    }
    String tools = body.any("tools").map(JsonNode::toString).orElse("[]");
    ChatRequest offered = body.checked("tools", () -> request.tools(tools));
    if (!body.flag("parallel_tool_calls").orElse(true)) {
      offered = offered.singleCall();
    }
    if (body.any("tool_choice").filter(JsonNode::isObject).isPresent()) {
      return offered.requireCall(
          functionOf(body.required("tool_choice", Fields::object)).required("name", Fields::text));
    }
    return switch (body.text("tool_choice").orElse("auto")) {
      case "auto" -> offered;
      case "none" -> request;
      case "required" -> offered.requireCall();
      default ->
          throw ApiException.invalid("tool_choice", "must be auto, none, required or one function");
    };
  }

  private static ChatRequest withFormat(ChatRequest request, Fields body) {
    Fields format = body.object("response_format").orElse(null);
    if (format == null) {
      return request;
    }
    String type = format.required("type", Fields::text);
    Optional<String> schema =
        switch (type) {
          case "text" -> Optional.empty();
          case "json_object" -> Optional.of("{\"type\": \"object\"}");
          case "json_schema" ->
              Optional.of(
                  format
                      .required("json_schema", Fields::object)
                      .required("schema", Fields::any)
                      .toString());
          default ->
              throw ApiException.invalid(
                  format.path("type"), "must be text, json_object or json_schema");
        };
    format.refuseOthers();
    return schema
        .map(json -> body.checked("response_format", () -> request.schema(json)))
        .orElse(request);
  }

  private static ChatRequest withSampling(ChatRequest asked, Fields body) {
    body.allowOnly("n", "1");
    body.allowOnly("frequency_penalty", "0");
    body.allowOnly("presence_penalty", "0");
    body.allowOnly("logit_bias", "{}");
    List<String> stops = body.texts("stop").orElse(List.of());
    ChatRequest request =
        body.checked("stop", () -> asked.stop(stops))
            .temperature(body.number("temperature", 0, 2).orElse(0.0))
            // OpenAI's 0 leaves only the likeliest token.
            .topP(Math.max(Double.MIN_NORMAL, body.number("top_p", 0, 1).orElse(1.0)))
            .topK(
                body.integer("top_k", 1, Integer.MAX_VALUE)
                    .map(Long::intValue)
                    .orElse(Integer.MAX_VALUE))
            .repetitionPenalty(body.number("repetition_penalty", 1, 100).orElse(1.0));
    request =
        body.integer("seed", Long.MIN_VALUE, Long.MAX_VALUE).map(request::seed).orElse(request);
    for (String key : List.of("max_tokens", "max_completion_tokens")) {
      request =
          body.integer(key, 1, GenerationSettings.MAX_LENGTH)
              .map(Long::intValue)
              .map(request::maxTokens)
              .orElse(request);
    }
    body.refuseOthers(
        "model",
        "user",
        "safety_identifier",
        "metadata",
        "store",
        "service_tier",
        "prediction",
        "prompt_cache_key",
        "prompt_cache_options",
        "prompt_cache_retention");
    return request;
  }
}
