package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.predict.AnswerFields;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.ChatPredictor;
import io.tributary.client.predict.ChatReply;
import io.tributary.client.predict.ChatRequest;
import io.tributary.client.predict.ChatStream;
import io.tributary.client.predict.GenerationPredictor;
import io.tributary.client.predict.LanguageModel;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.http.Exchange;
import io.tributary.common.page.Metrics;
import io.tributary.training.chat.ToolCall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** The routes of a model that writes text. */
final class ServedLanguageModel implements ServedModel {
  private final ChatPredictor predictor;
  private final boolean chats;
  private final int predictedTokens;
  private final LongAdder promptTokens = new LongAdder();
  private final LongAdder cachedTokens = new LongAdder();
  private final LongAdder answerTokens = new LongAdder();

  ServedLanguageModel(AskedModel asked, TrainedModel model) {
    this.chats = LanguageModel.chats(asked);
    this.predictedTokens = GenerationPredictor.usualMaxTokens(asked);
    this.predictor = model.chatPredictor();
    // This loads the weights, so that a failure shows before the first client comes.
    var _ = predictor.reply(ChatRequest.continuing("").maxTokens(1));
  }

  @Override
  public String usage(String url) {
    return "The base URL for OpenAI's clients is " + url + "/v1";
  }

  @Override
  public Work completion(Completion.Kind kind, String name, Exchange exchange) {
    return body -> complete(kind, name, body, exchange);
  }

  private void complete(Completion.Kind kind, String name, JsonNode json, Exchange exchange)
      throws IOException {
    Fields body = new Fields(json, "");
    boolean streams = body.flag("stream").orElse(false);
    boolean withUsage =
        body.object("stream_options")
            .flatMap(options -> options.flag("include_usage"))
            .orElse(false);
    ChatRequest request =
        kind == Completion.Kind.CHAT ? OpenAiRequests.chat(body) : OpenAiRequests.completion(body);
    Completion completion = new Completion(kind, name);
    try (ChatStream answer = start(request, exchange)) {
      if (streams) {
        count(completion.stream(answer, withUsage, exchange));
      } else {
        exchange.send(200, "application/json", completion.whole(count(answer.reply())));
      }
    }
  }

  private ChatStream start(ChatRequest request, Exchange exchange) {
    ChatStream answer = predictor.stream(request);
    exchange.whenLeft(answer::close);
    return answer;
  }

  @Override
  public List<ObjectNode> predict(List<JsonNode> rows, Exchange exchange) {
    List<Supplier<ObjectNode>> answers = new ArrayList<>();
    for (JsonNode row : rows) {
      try {
        Fields keys = new Fields(row, "");
        ChatStream answer = start(requestOf(keys).maxTokens(predictedTokens), exchange);
        answers.add(() -> keys.noteOthers(fields(count(answer.reply()), row.hasNonNull("tools"))));
      } catch (ApiException | UserErrorException e) {
        answers.add(
            () -> AnswerFields.of(new Prediction.Unanswered(String.valueOf(e.getMessage())), ""));
      }
    }
    return answers.stream().map(Supplier::get).toList();
  }

  private ChatRequest requestOf(Fields row) {
    if (row.any("messages").isPresent()) {
      return OpenAiRequests.conversation(row);
    }
    String prompt = row.text("text").orElseGet(() -> row.required("prompt", Fields::text));
    if (!chats && row.any("tools").isEmpty()) {
      return ChatRequest.continuing(prompt);
    }
    ChatRequest request =
        row.text("system").map(new ChatRequest()::system).orElseGet(ChatRequest::new);
    return request.user(prompt).tools(row.any("tools").map(JsonNode::toString).orElse("[]"));
  }

  private static ObjectNode fields(ChatReply reply, boolean hasTools) {
    boolean cutOff = reply.ending() == ChatReply.Ending.LENGTH;
    ObjectNode fields =
        AnswerFields.of(new Prediction.Generation(reply.text(), cutOff, reply.note()), "");
    if (hasTools) {
      fields
          .putArray("tool_calls")
          .addAll(
              ToolCall.json(
                  reply.toolCalls().stream()
                      .map(call -> new ToolCall(call.name(), call.arguments()))
                      .toList()));
    }
    return fields;
  }

  private ChatReply count(ChatReply reply) {
    promptTokens.add(reply.promptTokens());
    cachedTokens.add(reply.cachedTokens());
    answerTokens.add(reply.answerTokens());
    return reply;
  }

  @Override
  public void measure(Metrics into) {
    into.counter("serve.prompt.tokens", "Tokens of the answered prompts.", promptTokens.sum());
    into.counter(
        "serve.cached.tokens",
        "Tokens of the answered prompts that were in the cache.",
        cachedTokens.sum());
    into.counter("serve.answer.tokens", "Tokens of the finished answers.", answerTokens.sum());
  }

  @Override
  public void close() {
    predictor.close();
  }
}
