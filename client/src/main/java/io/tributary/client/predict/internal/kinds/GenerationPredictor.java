package io.tributary.client.predict.internal.kinds;

import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.Predictor;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.Objective;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.chat.Chat;
import io.tributary.training.chat.ChatEncoder;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Tool;
import io.tributary.training.decode.ByteText;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.TextGenerator;
import io.tributary.training.decode.TokenText;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.grammar.JsonSchema;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Continues prompts, or answers messages. It takes the likeliest tokens, so an answer can be
 * repeated.
 */
public final class GenerationPredictor implements Predictor<String, Prediction> {
  public static final int MAX_TOKENS = 200;
  public static final int MAX_TOKENS_WITH_THOUGHT = 2_000;
  private static final String CUT_OFF = "Cut off after ";

  /** A prompt's tokens and a note on them, or no tokens and the reason. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Prompt(int[] tokens, String note) {}

  private final TextTokenizer tokenizer;
  private final Optional<ChatEncoder> encoder;
  private final Optional<Chat> chat;
  private final Function<String, int[]> plain;
  private final GreedyBatches batches;
  private final int positions;
  private final int maxTokens;

  public GenerationPredictor(AskedModel model, boolean chats) {
    this(model, chats, usualMaxTokens(model));
  }

  public GenerationPredictor(AskedModel model, boolean chats, int maxTokens) {
    this.maxTokens = maxTokens;
    TextModelConfig config = model.description().textConfig();
    Path file = model.path().resolve(ModelDirectory.TOKENIZER_FILE);
    this.tokenizer = BaseTokenizers.open(model.description(), file);
    TokenText words =
        tokenizer instanceof ByteTokenizer
            ? new ByteText(config.vocabularySize())
            : new TokenizerText(tokenizer, config.vocabularySize());
    this.encoder = chats ? Optional.of(ChatEncoder.toTalk(config, file)) : Optional.empty();
    this.chat = encoder.map(format -> new Chat(format, words, Optional.empty(), model.thinks()));
    this.plain = config.stack() == Stack.ENCODER_DECODER ? words::source : words::prompt;
    this.batches =
        new GreedyBatches(config, model.weights().get(), chat.isPresent() ? chat.get() : words);
    this.positions = batches.positions();
  }

  /** A think block counts towards an answer's length. */
  public static int usualMaxTokens(AskedModel model) {
    return model.thinks() ? MAX_TOKENS_WITH_THOUGHT : MAX_TOKENS;
  }

  public static boolean chats(AskedModel model) {
    TextModelConfig config = model.description().textConfig();
    return config.base() != null
        && (config.base().chatFormat() != null || Objective.of(config) == Objective.INFILLING);
  }

  /** Sets the tools of conversations that have none, and the schema of every answer's text. */
  public GenerationPredictor offering(List<Tool> tools, Optional<JsonSchema> schema) {
    chat.ifPresent(talk -> talk.offering(tools, schema));
    return this;
  }

  /** Splits the answer to a conversation into its text and its calls. */
  public Message reply(List<Message> asked, Prediction.Generation answer) {
    return chat.map(talk -> talk.reply(asked, answer.text()))
        .orElseGet(() -> Message.of(Message.Role.ASSISTANT, answer.text()));
  }

  /** Puts an earlier turn of the chat before the next messages. */
  public void remember(String question, String answer) {
    chat.ifPresent(talk -> talk.remember(question, answer));
  }

  @Override
  public List<Prediction> predictAll(List<? extends String> prompts) {
    return answer(prompts, this::ofText, TextGenerator.Listener.none());
  }

  /**
   * Answers the last message of each conversation. A predictor that does not chat continues its
   * text.
   */
  public List<Prediction> answerAll(List<List<Message>> conversations) {
    return answer(conversations, this::ofMessages, TextGenerator.Listener.none());
  }

  /** Answers one prompt, and gives each piece as it is written. */
  public Prediction generate(String prompt, Consumer<String> pieces) {
    return answer(List.of(prompt), this::ofText, (index, piece) -> pieces.accept(piece)).get(0);
  }

  public static boolean isCutOff(Prediction answer) {
    return answer instanceof Prediction.Generation && answer.note().contains(CUT_OFF);
  }

  private Prompt ofText(String text) {
    if (chat.isEmpty()) {
      return new Prompt(
          plain.apply(text),
          tokenizer.encode(text).length > positions
              ? "Only a part of the prompt fits into the context. "
              : "");
    }
    boolean forgot = chat.get().makeRoom(text, maxTokens, positions);
    return new Prompt(
        chat.get().prompt(text), forgot ? "The oldest turns no longer fit into the context. " : "");
  }

  private Prompt ofMessages(List<Message> messages) {
    Message last = messages.isEmpty() ? null : messages.get(messages.size() - 1);
    if (last == null
        || !last.role().asks()
        || (last.role() == Message.Role.USER && last.content().isBlank())) {
      throw new IllegalArgumentException("the prompt is empty");
    }
    if (chat.isEmpty()) {
      return ofText(last.content());
    }
    int[] tokens = chat.get().prompt(messages);
    if (tokens.length > positions) {
      throw new IllegalArgumentException(
          "the prompt has %d tokens in its chat format but the model reads %d: shorten it"
              .formatted(tokens.length, positions));
    }
    return new Prompt(tokens, chat.get().unbound(messages).map(note -> note + " ").orElse(""));
  }

  private <I> List<Prediction> answer(
      List<? extends I> inputs, Function<I, Prompt> encode, TextGenerator.Listener listener) {
    List<Prompt> prompts = new ArrayList<>();
    for (I input : inputs) {
      try {
        prompts.add(encode.apply(input));
      } catch (IllegalArgumentException e) {
        prompts.add(new Prompt(new int[0], OneLine.of(e)));
      }
    }
    Iterator<GeneratedText> texts =
        batches
            .generate(
                prompts.stream().map(Prompt::tokens).filter(tokens -> tokens.length > 0).toList(),
                maxTokens,
                listener)
            .iterator();
    return prompts.stream()
        .map(
            prompt ->
                prompt.tokens().length == 0
                    ? new Prediction.Unanswered(prompt.note())
                    : generation(texts.next(), prompt.note()))
        .toList();
  }

  private static Prediction generation(GeneratedText text, String note) {
    return new Prediction.Generation(
        text.text(),
        note
            + (text.ending() == GeneratedText.Ending.LENGTH
                ? CUT_OFF + text.tokens().size() + " tokens."
                : ""));
  }

  @Override
  public void close() {
    batches.close();
    encoder.ifPresent(ChatEncoder::close);
    tokenizer.close();
  }
}
