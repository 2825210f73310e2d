package io.tributary.client.predict;

import io.tributary.common.config.OneLine;
import io.tributary.training.chat.Chat;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Tool;
import io.tributary.training.chat.ToolCall;
import io.tributary.training.decode.DecodingLoop;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.TokenChoice;
import io.tributary.training.grammar.JsonSchema;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/**
 * Continues prompts, or answers messages. It takes the likeliest tokens, so an answer can be
 * repeated. Any thread may call it.
 */
public final class GenerationPredictor implements Predictor<String, Prediction> {
  public static final int MAX_TOKENS = 200;
  public static final int MAX_TOKENS_WITH_THOUGHT = 2_000;

  /** An answer's text, or why there is none, and its calls. */
  public record Reply(Prediction prediction, List<ToolCall> calls) {

    /** It is blank if there is no answer. */
    public Message message() {
      return new Message(
          Message.Role.ASSISTANT,
          prediction instanceof Prediction.Generation written ? written.text() : "",
          true,
          calls,
          List.of());
    }
  }

  private final LanguageModel model;
  private final boolean chats;
  private final GenerationSettings settings;

  /** Closing waits for the running calls. */
  private final ReadWriteLock calls = new ReentrantReadWriteLock();

  private List<Tool> tools = List.of();
  private Optional<JsonSchema> schema = Optional.empty();

  public GenerationPredictor(AskedModel model, boolean chats) {
    this(model, chats, usualMaxTokens(model));
  }

  public GenerationPredictor(AskedModel model, boolean chats, int maxTokens) {
    var unusedChecked = greedy(maxTokens); // before a model is opened
    this(new LanguageModel(model), chats, maxTokens);
  }

  /** Takes a model that is open, and closes it with this. */
  public GenerationPredictor(LanguageModel model, boolean chats, int maxTokens) {
    this.settings = greedy(maxTokens);
    this.model = model;
    this.chats = chats;
  }

  private static GenerationSettings greedy(int maxTokens) {
    return GenerationSettings.of(TokenChoice.SamplingSettings.greedy(), maxTokens);
  }

  /** A think block counts towards an answer's length. */
  public static int usualMaxTokens(AskedModel model) {
    return model.thinks() ? MAX_TOKENS_WITH_THOUGHT : MAX_TOKENS;
  }

  /** Sets the tools of conversations that have none, and the schema of every answer's text. */
  public GenerationPredictor offering(List<Tool> tools, Optional<JsonSchema> schema) {
    this.tools = tools;
    this.schema = schema;
    return this;
  }

  @Override
  public List<Prediction> predictAll(List<? extends String> prompts) {
    return answer(
            prompts, prompt -> queryOf(List.of(Message.of(Message.Role.USER, prompt))), _ -> {})
        .stream()
        .map(Reply::prediction)
        .toList();
  }

  /**
   * Answers the last message of each conversation. A predictor that does not chat continues its
   * text.
   */
  public List<Reply> answerAll(List<List<Message>> conversations) {
    return answerAll(conversations, _ -> {});
  }

  /** The same for a caller that hears how many are done. */
  public List<Reply> answerAll(List<List<Message>> conversations, IntConsumer done) {
    return answer(
        conversations,
        messages -> {
          Message last = messages.isEmpty() ? null : messages.get(messages.size() - 1);
          if (last == null
              || !last.role().asks()
              || (last.role() == Message.Role.USER && last.content().isBlank())) {
            throw new IllegalArgumentException("the prompt is empty");
          }
          return queryOf(messages);
        },
        done);
  }

  /**
   * Answers one prompt, and gives each piece as it is written.
   *
   * @param earlier the questions and answers before it, of which the oldest may not fit
   */
  public Prediction generate(
      List<Map.Entry<String, String>> earlier, String prompt, Consumer<String> pieces) {
    try {
      Query query = Query.continuing(prompt, settings);
      boolean forgot = false;
      if (chats) {
        Chat chat = model.beginChat(Optional.empty(), tools);
        earlier.forEach(turn ->
            chat.remember(turn.getKey(), Message.of(Message.Role.ASSISTANT, turn.getValue())));
        forgot = chat.makeRoom(prompt, settings.maxTokens(), model.positions());
        query = Query.answering(chat.with(prompt), schema, settings);
      }
      Answer answer = model.start(query);
      Stream.generate(answer::nextText)
          .takeWhile(Optional::isPresent)
          .flatMap(Optional::stream)
          .forEach(pieces);
      return reply(
              answer, forgot ? "The oldest turns no longer fit into the context." : answer.note())
          .prediction();
    } catch (IllegalArgumentException e) {
      return new Prediction.Unanswered(OneLine.of(e));
    }
  }

  public static boolean isCutOff(Prediction answer) {
    return answer instanceof Prediction.Generation written && written.cutOff();
  }

  private Query queryOf(List<Message> messages) {
    return chats
        ? Query.answering(Message.withTools(messages, tools), schema, settings)
        : Query.continuing(messages.get(messages.size() - 1).content(), settings);
  }

  /** Starts one batch at a time, so that other threads' calls come between. */
  private <I> List<Reply> answer(
      List<? extends I> inputs, Function<I, Query> query, IntConsumer done) {
    Reply[] replies = new Reply[inputs.size()];
    calls.readLock().lock();
    try {
      for (int first = 0; first < replies.length; first += DecodingLoop.MAX_RUNNING) {
        Map<Integer, LanguageModel.Prepared> batch = new LinkedHashMap<>();
        for (int i = first; i < Math.min(replies.length, first + DecodingLoop.MAX_RUNNING); i++) {
          try {
            batch.put(i, model.prepare(query.apply(inputs.get(i))));
          } catch (IllegalArgumentException e) {
            replies[i] = new Reply(new Prediction.Unanswered(OneLine.of(e)), List.of());
          }
        }
        List<Answer> answers = model.start(List.copyOf(batch.values()));
        try {
          Iterator<Integer> places = batch.keySet().iterator();
          for (Answer answer : answers) {
            int place = places.next();
            replies[place] = reply(answer, answer.note());
            done.accept(place + 1);
          }
        } finally {
          answers.forEach(Answer::cancel);
        }
      }
    } finally {
      calls.readLock().unlock();
    }
    return List.of(replies);
  }

  private static Reply reply(Answer answer, String ofPrompt) {
    Message message = answer.message();
    GeneratedText text = answer.generated();
    boolean cutOff = text.ending() == GeneratedText.Ending.LENGTH;
    return new Reply(
        new Prediction.Generation(message.content(), cutOff, note(ofPrompt, text)),
        message.calls());
  }

  /** Adds to the note on a prompt that its answer was cut off, if so. */
  public static String note(String ofPrompt, GeneratedText text) {
    return (ofPrompt.isEmpty() ? "" : ofPrompt + " ")
        + (text.ending() == GeneratedText.Ending.LENGTH
            ? "Cut off after " + text.tokens().size() + " tokens."
            : "");
  }

  @Override
  public void close() {
    calls.writeLock().lock();
    try {
      model.close();
    } finally {
      calls.writeLock().unlock();
    }
  }
}
