package io.tributary.client.predict;

import io.tributary.common.store.Json;
import io.tributary.common.usage.Require;
import io.tributary.training.chat.AnswerRules;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Thought;
import io.tributary.training.chat.Tool;
import io.tributary.training.chat.ToolCall;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.StopSequences;
import io.tributary.training.decode.TokenChoice;
import io.tributary.training.grammar.JsonSchema;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A conversation, and how its next answer is to be written. It is immutable: each method returns a
 * changed copy, so one request can begin many conversations.
 *
 * <p>By default the model takes the likeliest token at each step, for up to 2,000 tokens. A value
 * that is out of bounds throws a {@link io.tributary.common.config.UserErrorException}.
 */
public final class ChatRequest {
  private List<Message> messages = List.of();
  private @Nullable String text;
  private List<Tool> tools = List.of();
  private AnswerRules rules = AnswerRules.of(Optional.empty());
  private int maxTokens = GenerationPredictor.MAX_TOKENS_WITH_THOUGHT;
  private StopSequences stops = StopSequences.none();
  private double temperature;
  private int topK = Integer.MAX_VALUE;
  private double topP = 1;
  private double minP;
  private double repetitionPenalty = 1;
  private double presencePenalty;
  private double frequencyPenalty;
  private @Nullable Long seed;
  private @Nullable Boolean thinks;
  private OptionalInt alternatives = OptionalInt.empty();

  /** Begins a conversation without messages. */
  public ChatRequest() {}

  /** Asks to continue a text as it is, without the model's chat format. */
  public static ChatRequest continuing(String text) {
    return new ChatRequest().with(copy -> copy.text = Objects.requireNonNull(text));
  }

  /** Adds a system message. */
  public ChatRequest system(String content) {
    return adding(Message.of(Message.Role.SYSTEM, content));
  }

  /** Adds a user's message. */
  public ChatRequest user(String content) {
    return adding(Message.of(Message.Role.USER, content));
  }

  /** Adds an earlier answer. */
  public ChatRequest assistant(String content) {
    return assistant(content, List.of());
  }

  /** Adds an earlier answer with its calls. Its content may be empty. */
  public ChatRequest assistant(String content, List<ChatReply.ToolCall> calls) {
    List<ToolCall> read =
        Require.checked(() ->
            calls.stream()
                .map(call ->
                    ToolCall.of(
                        Json.MAPPER
                            .createObjectNode()
                            .put("name", call.name())
                            .put("arguments", call.arguments())))
                .toList());
    return adding(new Message(Message.Role.ASSISTANT, content, true, read, List.of()));
  }

  /** The same with its reasoning, which the model's chat format may keep or drop. */
  public ChatRequest assistant(String reasoning, String content, List<ChatReply.ToolCall> calls) {
    return assistant(new Thought(reasoning, Objects.requireNonNull(content)).content(), calls);
  }

  /** Adds the result of a call. Results follow in the order of their calls. */
  public ChatRequest toolResult(String content) {
    return adding(Message.of(Message.Role.TOOL, content));
  }

  /** Offers tools, as the JSON list that OpenAI's API takes. Tributary never runs one. */
  public ChatRequest tools(String json) {
    return with(copy -> copy.tools = Tool.listOf(ToolCall.parsed(json)));
  }

  /** Lets the model call only these of its tools. The prompt keeps all, and so stays cached. */
  public ChatRequest allowedTools(Set<String> names) {
    return with(copy -> copy.rules = rules.withOnly(names));
  }

  /** Lets the model answer only with calls. */
  public ChatRequest requireCall() {
    return with(copy -> copy.rules = rules.requiringCall());
  }

  /** Lets the model answer only with one call of this tool. */
  public ChatRequest requireCall(String tool) {
    return allowedTools(Set.of(tool)).requireCall().singleCall();
  }

  /** Ends the answer after its first call. */
  public ChatRequest singleCall() {
    return with(copy -> copy.rules = rules.withSingleCall());
  }

  /** Binds the answer's text to a JSON Schema. The model does not see it. */
  public ChatRequest schema(String json) {
    return with(copy -> copy.rules = rules.withSchema(JsonSchema.parse(json)));
  }

  /** Whether a reasoning model thinks first. By default it does so if it was trained to. */
  public ChatRequest thinking(boolean on) {
    return with(copy -> copy.thinks = on);
  }

  /** Limits the answer's length. It also ends when the model's context is full. */
  public ChatRequest maxTokens(int count) {
    return with(copy -> copy.maxTokens = count);
  }

  /** Ends the answer before the first of these texts. */
  public ChatRequest stop(List<String> texts) {
    return with(copy ->
        copy.stops =
            new StopSequences(
                texts.stream().map(each -> each.getBytes(StandardCharsets.UTF_8)).toList()));
  }

  /** Draws tokens, with the logits divided by this. With 0, it takes the likeliest. */
  public ChatRequest temperature(double value) {
    return with(copy -> copy.temperature = value);
  }

  /** Draws only among so many of the likeliest tokens. */
  public ChatRequest topK(int count) {
    return with(copy -> copy.topK = count);
  }

  /** Draws only among the likeliest tokens that together have this probability. */
  public ChatRequest topP(double probability) {
    return with(copy -> copy.topP = probability);
  }

  /** Draws only among the tokens that have this share of the likeliest one's probability. */
  public ChatRequest minP(double share) {
    return with(copy -> copy.minP = share);
  }

  /** Above 1, tokens that have occurred become less likely. */
  public ChatRequest repetitionPenalty(double value) {
    return with(copy -> copy.repetitionPenalty = value);
  }

  /** Subtracts this, from -2 to 2, from the logit of each token that the answer has already. */
  public ChatRequest presencePenalty(double value) {
    return with(copy -> copy.presencePenalty = value);
  }

  /** The same, but once for each time that the answer has the token. */
  public ChatRequest frequencyPenalty(double value) {
    return with(copy -> copy.frequencyPenalty = value);
  }

  /** Asks for each token's log probability, and for 0 to 20 of the likeliest in its place. */
  public ChatRequest logprobs(int alternatives) {
    return with(copy -> copy.alternatives = OptionalInt.of(alternatives));
  }

  /** Makes the draws repeatable. Without a seed, each call has another. */
  public ChatRequest seed(long value) {
    return with(copy -> copy.seed = value);
  }

  private ChatRequest adding(Message message) {
    Objects.requireNonNull(message.content(), "a message's content is null");
    return with(
        copy -> copy.messages = Stream.concat(messages.stream(), Stream.of(message)).toList());
  }

  private ChatRequest with(Consumer<ChatRequest> change) {
    ChatRequest copy = new ChatRequest();
    copy.messages = messages;
    copy.text = text;
    copy.tools = tools;
    copy.rules = rules;
    copy.maxTokens = maxTokens;
    copy.stops = stops;
    copy.temperature = temperature;
    copy.topK = topK;
    copy.topP = topP;
    copy.minP = minP;
    copy.repetitionPenalty = repetitionPenalty;
    copy.presencePenalty = presencePenalty;
    copy.frequencyPenalty = frequencyPenalty;
    copy.seed = seed;
    copy.thinks = thinks;
    copy.alternatives = alternatives;
    var unusedButChecked =
        Require.checked(() -> {
          change.accept(copy);
          return copy.query();
        });
    return copy;
  }

  Query query() {
    Require.that(
        text == null
            || (messages.isEmpty()
                && tools.isEmpty()
                && rules.equals(AnswerRules.of(Optional.empty()))),
        "a text that is continued takes no messages, tools or schema: begin with new ChatRequest()");
    long drawn = seed == null ? ThreadLocalRandom.current().nextLong() : seed;
    return new Query(
        Message.withTools(messages, tools),
        text,
        rules,
        new GenerationSettings(
            new TokenChoice.SamplingSettings(
                temperature,
                topK,
                topP,
                minP,
                repetitionPenalty,
                presencePenalty,
                frequencyPenalty,
                drawn),
            maxTokens,
            GenerationSettings.MAX_LENGTH,
            stops,
            alternatives),
        true,
        thinks);
  }
}
