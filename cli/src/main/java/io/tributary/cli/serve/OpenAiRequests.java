package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.predict.ChatRequest;
import io.tributary.client.predict.GenerationPredictor;
import io.tributary.client.predict.LanguageModel;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Tool;
import io.tributary.training.decode.GenerationSettings;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Reads the body of a request to OpenAI's API as a {@link ChatRequest}. */
final class OpenAiRequests {
  private static final int MAX_ALTERNATIVES = 20;

  /** The most log probabilities in one reply. Each holds some hundred bytes until it is sent. */
  private static final int MAX_LOGPROBS = 100_000;

  private static final List<String> EFFORTS =
      List.of("none", "minimal", "low", "medium", "high", "xhigh", "max");

  /** A request, the number of its answers, and whether they have log probabilities. */
  record Asked(ChatRequest request, int answers, long maxLogprobs) {}

  private OpenAiRequests() {}

  static Asked chat(Fields body) {
    body.allowOnly("modalities", "[\"text\"]");
    ChatRequest request = withFormat(conversation(body), body, "response_format");
    return withOptions(
        withThinking(request, body, effort(body, "reasoning_effort")),
        body,
        answers(body),
        alternatives(body, body.flag("logprobs").orElse(false), "logprobs: true"));
  }

  static Asked completion(Fields body) {
    List<String> prompts = body.required("prompt", Fields::texts);
    if (prompts.size() != 1) {
      throw ApiException.invalid(
          "prompt", "has " + prompts.size() + " texts: send one in each request");
    }
    body.allowOnly("best_of", "1");
    body.allowOnly("echo", "false");
    body.allowOnly("suffix", "\"\"");
    return withOptions(
        ChatRequest.continuing(prompts.get(0)),
        body,
        answers(body),
        body.count("logprobs", 0, MAX_ALTERNATIVES));
  }

  static Asked response(Fields body, RecentItems recent) {
    ChatRequest request = withTools(OpenAiMessages.ofItems(body, recent), body);
    Fields text = body.objectOrEmpty("text");
    request = withFormat(request, text, "format");
    text.refuseOthers("verbosity"); // a hint to OpenAI's models, which its Agents SDK always sends
    Fields reasoning = body.objectOrEmpty("reasoning");
    request = withThinking(request, body, effort(reasoning, "effort"));
    reasoning.allowOnly("context", "\"auto\"");
    reasoning.refuseOthers("summary", "generate_summary");
    body.allowOnly("background", "false");
    body.allowOnly("truncation", "\"disabled\"");
    String logprobs = "message.output_text.logprobs";
    boolean included = body.texts("include").orElse(List.of()).contains(logprobs);
    return withOptions(request, body, 1, alternatives(body, included, "include: " + logprobs));
  }

  /** Reads the messages and the tools. */
  static ChatRequest conversation(Fields body) {
    return withTools(OpenAiMessages.ofMessages(body), body);
  }

  private static ChatRequest withTools(List<Message> messages, Fields body) {
    ChatRequest request = OpenAiMessages.request(messages);
    ChatRequest offered =
        request.tools(Message.toolsOf(messages).stream().map(Tool::definition).toList().toString());
    if (!body.flag("parallel_tool_calls").orElse(true)) {
      offered = offered.singleCall();
    }
    if (body.any("tool_choice").filter(JsonNode::isObject).isEmpty()) {
      String mode = body.oneOf("tool_choice", List.of("auto", "none", "required")).orElse("auto");
      return mode.equals("none") ? request : inMode(offered, mode);
    }
    Fields choice = body.required("tool_choice", Fields::object);
    if (!choice.text("type").equals(Optional.of("allowed_tools"))) {
      return offered.requireCall(choice.details("function").required("name", Fields::text));
    }
    Fields allowed = choice.details("allowed_tools");
    Set<String> names =
        allowed.objects("tools").stream()
            .map(tool -> tool.details("function").required("name", Fields::text))
            .collect(Collectors.toSet());
    if (names.isEmpty()) {
      throw ApiException.invalid(allowed.path("tools"), "names no tool: set tool_choice to none");
    }
    return inMode(
        offered.allowedTools(names),
        allowed.oneOf("mode", List.of("auto", "required")).orElse("auto"));
  }

  private static ChatRequest inMode(ChatRequest request, String mode) {
    return mode.equals("required") ? request.requireCall() : request;
  }

  private static ChatRequest withFormat(ChatRequest request, Fields parent, String key) {
    Fields format = parent.object(key).orElse(null);
    if (format == null) {
      return request;
    }
    List<String> types = List.of("text", "json_object", "json_schema");
    Optional<String> schema =
        switch (format.required("type", (fields, type) -> fields.oneOf(type, types))) {
          case "text" -> Optional.empty();
          case "json_object" -> Optional.of("{\"type\": \"object\"}");
          default ->
              Optional.of(format.details("json_schema").required("schema", Fields::any).toString());
        };
    format.refuseOthers("name", "description", "strict");
    return schema.map(json -> parent.checked(key, () -> request.schema(json))).orElse(request);
  }

  private static Optional<Boolean> effort(Fields fields, String key) {
    return fields.oneOf(key, EFFORTS).map(effort -> !effort.equals("none"));
  }

  /** Qwen's templates call the switch enable_thinking, and DeepSeek's thinking. */
  private static ChatRequest withThinking(
      ChatRequest request, Fields body, Optional<Boolean> effort) {
    Fields variables = body.objectOrEmpty("chat_template_kwargs");
    Optional<Boolean> other = variables.flag("thinking");
    Optional<Boolean> thinks = variables.flag("enable_thinking").or(() -> other).or(() -> effort);
    variables.refuseOthers();
    return thinks.map(request::thinking).orElse(request);
  }

  private static int answers(Fields body) {
    return body.count("n", 1, LanguageModel.MAX_ANSWERS).orElse(1);
  }

  private static Optional<Integer> alternatives(Fields body, boolean wanted, String how) {
    int count = body.count("top_logprobs", 0, MAX_ALTERNATIVES).orElse(0);
    if (count > 0 && !wanted) {
      throw ApiException.invalid("top_logprobs", "needs " + how);
    }
    return wanted ? Optional.of(count) : Optional.empty();
  }

  /** Reads what all routes share, and refuses the keys that are left. */
  private static Asked withOptions(
      ChatRequest asked, Fields body, int answers, Optional<Integer> alternatives) {
    body.allowOnly("logit_bias", "{}");
    int maxTokens = GenerationPredictor.MAX_TOKENS_WITH_THOUGHT;
    for (String key : List.of("max_tokens", "max_completion_tokens", "max_output_tokens")) {
      maxTokens = body.count(key, 1, GenerationSettings.MAX_LENGTH).orElse(maxTokens);
    }
    long logprobs = (long) answers * maxTokens * (alternatives.orElse(-1) + 1);
    if (logprobs > MAX_LOGPROBS) {
      throw ApiException.invalid(
          "logprobs",
          "could come to %d values, and the limit is %d: lower max_tokens, n or top_logprobs"
              .formatted(logprobs, MAX_LOGPROBS));
    }
    List<String> stops = body.texts("stop").orElse(List.of());
    ChatRequest request =
        body.checked("stop", () -> asked.stop(stops))
            .maxTokens(maxTokens)
            .temperature(body.number("temperature", 0, 2).orElse(0.0))
            // OpenAI's 0 leaves only the likeliest token.
            .topP(Math.max(Double.MIN_NORMAL, body.number("top_p", 0, 1).orElse(1.0)))
            .topK(body.count("top_k", 1, Integer.MAX_VALUE).orElse(Integer.MAX_VALUE))
            .minP(body.number("min_p", 0, 1).orElse(0.0))
            .repetitionPenalty(body.number("repetition_penalty", 1, 100).orElse(1.0))
            .presencePenalty(body.number("presence_penalty", -2, 2).orElse(0.0))
            .frequencyPenalty(body.number("frequency_penalty", -2, 2).orElse(0.0));
    request =
        body.integer("seed", Long.MIN_VALUE, Long.MAX_VALUE).map(request::seed).orElse(request);
    body.refuseOthers(
        "model",
        "user",
        "safety_identifier",
        "metadata",
        "store",
        "service_tier",
        "prediction",
        "verbosity",
        "max_tool_calls",
        "prompt_cache_key",
        "prompt_cache_options",
        "prompt_cache_retention");
    return new Asked(alternatives.map(request::logprobs).orElse(request), answers, logprobs);
  }
}
