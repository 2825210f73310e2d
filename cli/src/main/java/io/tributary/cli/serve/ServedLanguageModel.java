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
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** The routes of a model that writes text. */
final class ServedLanguageModel implements ServedModel {
  /** Bytes, from the score to the text of its JSON. */
  private static final int HEAP_PER_LOGPROB = 500;

  private final HeapShare logprobs = new HeapShare();
  private final ChatPredictor predictor;
  private final boolean chats;
  private final int predictedTokens;
  private final RecentItems recent = new RecentItems();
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
  public Work completion(Api api, String name, Exchange exchange) {
    return body -> complete(api, name, new Fields(body, ""), exchange);
  }

  private void complete(Api api, String name, Fields body, Exchange exchange) throws IOException {
    boolean streams = body.flag("stream").orElse(false);
    boolean withUsage = body.objectOrEmpty("stream_options").flag("include_usage").orElse(false);
    OpenAiRequests.Asked asked =
        switch (api) {
          case CHAT_COMPLETIONS -> OpenAiRequests.chat(body);
          case COMPLETIONS -> OpenAiRequests.completion(body);
          case RESPONSES -> OpenAiRequests.response(body, recent);
        };
    AnswerWriter writer =
        api == Api.RESPONSES
            ? new Response(name, body, body.flag("store").orElse(true) ? recent::add : _ -> {})
            : new Completion(api == Api.CHAT_COMPLETIONS, name, withUsage, asked.maxLogprobs() > 0);
    logprobs.use(
        HEAP_PER_LOGPROB * asked.maxLogprobs(),
        () -> {
          List<ChatStream> answers = start(asked.request(), asked.answers(), exchange);
          try {
            writer.write(answers, streams, exchange);
            count(answers);
          } finally {
            answers.forEach(ChatStream::close);
          }
        });
  }

  private List<ChatStream> start(ChatRequest request, int count, Exchange exchange) {
    List<ChatStream> answers = predictor.streams(request, count);
    exchange.whenLeft(() -> answers.forEach(ChatStream::close));
    return answers;
  }

  @Override
  public List<ObjectNode> predict(List<JsonNode> rows, Exchange exchange) {
    List<ObjectNode> ended = new ArrayList<>();
    Queue<Supplier<ObjectNode>> answers = new ArrayDeque<>();
    for (JsonNode row : rows) {
      if (answers.size() == LanguageModel.MAX_ANSWERS) { // leaves room for other clients
        ended.add(answers.remove().get());
      }
      try {
        Fields keys = new Fields(row, "");
        List<ChatStream> answer = start(requestOf(keys).maxTokens(predictedTokens), 1, exchange);
        answers.add(() -> keys.noteOthers(fields(answer, row.hasNonNull("tools"))));
      } catch (ApiException | UserErrorException e) {
        answers.add(
            () -> AnswerFields.of(new Prediction.Unanswered(String.valueOf(e.getMessage())), ""));
      }
    }
    answers.forEach(answer -> ended.add(answer.get()));
    return ended;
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

  private ObjectNode fields(List<ChatStream> answer, boolean hasTools) {
    ChatReply reply = count(answer);
    boolean cutOff = reply.ending() == ChatReply.Ending.LENGTH;
    ObjectNode fields =
        AnswerFields.of(
            new Prediction.Generation(answer.getFirst().prediction(), cutOff, reply.note()), "");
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

  /** Waits for the answers to one prompt, and returns the first. */
  private ChatReply count(List<ChatStream> answers) {
    ChatReply reply = answers.getFirst().reply();
    promptTokens.add(reply.promptTokens());
    cachedTokens.add(reply.cachedTokens());
    answers.forEach(answer -> answerTokens.add(answer.reply().answerTokens()));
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
