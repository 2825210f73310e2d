package io.tributary.client.predict;

import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.job.Objective;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.system.NativeDirectory;
import io.tributary.training.chat.Chat;
import io.tributary.training.chat.ChatEncoder;
import io.tributary.training.chat.ChatPrompt;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Tool;
import io.tributary.training.decode.ByteText;
import io.tributary.training.decode.Continuation;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.DecodingLoop;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.ScoredToken;
import io.tributary.training.decode.TokenText;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import io.tributary.training.tokens.TokenLimit;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The one way from a conversation or a text to a model's answer. Any thread may ask. It tokenizes
 * on that thread, and its {@link DecodingLoop} computes.
 */
public final class LanguageModel implements AutoCloseable {

  /** Most answers to one query. They leave most of a step to other callers. */
  public static final int MAX_ANSWERS = DecodingLoop.MAX_RUNNING / 4;

  /** A prompt is longer than the model's context. */
  public static final class TooLongException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    TooLongException(String message) {
      super(message);
    }
  }

  /** A query whose prompt is tokenized, and which is not yet computed. */
  public static final class Prepared {
    private final Query query;
    private final TokenText vocabulary;
    private final int[] tokens;
    private final String note;

    private Prepared(Query query, TokenText vocabulary, int[] tokens, String note) {
      this.query = query;
      this.vocabulary = vocabulary;
      this.tokens = tokens;
      this.note = note;
    }

    /** What is unusual about the prompt; empty if nothing is. */
    public String note() {
      return note;
    }
  }

  private final TextModelConfig config;
  private final Path tokenizerFile;
  private final boolean thinks;
  private final DecodingLoop loop;
  private final TextTokenizer tokenizer;
  private final TokenText words;

  /** The tokenizers are native, so none may be closed while another thread uses it. */
  private final ReadWriteLock use = new ReentrantReadWriteLock();

  private boolean closed;
  private @Nullable ChatEncoder encoder;

  public LanguageModel(AskedModel model) {
    this(model, model.path().resolve(ModelDirectory.TOKENIZER_FILE), true);
  }

  /** The same with another tokenizer, or without the key-value cache. */
  public LanguageModel(AskedModel model, Path tokenizerFile, boolean cached) {
    this(
        model,
        tokenizerFile,
        !cached
            ? DecodingEngines.uncached()
            : model.int8() ? DecodingEngines.inInt8() : DecodingEngines.cached(),
        ThreadsVariable.orAllCores());
  }

  /** The same on the engines and the threads that a site has chosen, which hears of each step. */
  public LanguageModel(
      AskedModel model, DecodingEngine.Factory engines, int threads, Runnable beforeStep) {
    this(model, model.path().resolve(ModelDirectory.TOKENIZER_FILE), engines, threads);
    loop.beforeEachStep(beforeStep);
  }

  private LanguageModel(
      AskedModel model, Path tokenizerFile, DecodingEngine.Factory engines, int threads) {
    NativeDirectory.offerToNd4j();
    this.config = model.description().textConfig();
    this.tokenizerFile = tokenizerFile;
    this.thinks = model.thinks();
    this.tokenizer = BaseTokenizers.open(model.description(), tokenizerFile);
    this.words =
        tokenizer instanceof ByteTokenizer
            ? new ByteText(config.vocabularySize())
            : new TokenizerText(tokenizer, config.vocabularySize());
    this.loop = new DecodingLoop(config, model.weights().get(), engines, threads);
  }

  /** Whether a model was made or trained for conversations. Any other can only imitate one. */
  public static boolean chats(AskedModel model) {
    TextModelConfig config = model.description().textConfig();
    return config.base() != null
        && (config.base().chats() || Objective.of(config) == Objective.INFILLING);
  }

  /** A model that only continues texts may have no chat format. */
  private synchronized ChatEncoder encoder() {
    if (encoder == null) {
      encoder = ChatEncoder.toTalk(config, tokenizerFile).within(limit());
    }
    return encoder;
  }

  public boolean canThink() {
    return encoder().reasons();
  }

  public int positions() {
    return loop.positions();
  }

  public long cacheBytes() {
    return loop.cacheBytes();
  }

  public Chat beginChat(Optional<String> system, List<Tool> tools) {
    return new Chat(encoder(), system, tools, thinks);
  }

  /**
   * Tokenizes a query.
   *
   * @throws IllegalArgumentException if the model cannot read it
   */
  public Prepared prepare(Query query) {
    return whileOpen(() -> query.text() == null ? ofMessages(query) : ofText(query, query.text()));
  }

  private Prepared ofText(Query query, String text) {
    Function<String, int[]> encode = hasEncoder() ? words::source : words::prompt;
    int[] tokens =
        query.withinContext()
            ? limit().encode(text, encode, ids -> ids.length)
            : encode.apply(text);
    if (query.withinContext()) {
      requireFit(tokens, "");
    }
    return new Prepared(
        query,
        words,
        tokens,
        tokens.length > positions() ? "Only a part of the prompt fits into the context." : "");
  }

  private Prepared ofMessages(Query query) {
    List<Message> messages = query.messages();
    if (messages.isEmpty() || !messages.get(messages.size() - 1).role().asks()) {
      throw new IllegalArgumentException(
          "there is nothing to answer: end the conversation with a user's message or a tool's result");
    }
    boolean thinksNow = query.thinks() == null ? thinks : query.thinks() && canThink();
    ChatPrompt prompt = new ChatPrompt(encoder(), words, messages, thinksNow, query.rules());
    requireFit(prompt.prompt(""), " in its chat format");
    return new Prepared(query, prompt, prompt.prompt(""), prompt.unbound().orElse(""));
  }

  private void requireFit(int[] tokens, String form) {
    if (tokens.length > positions()) {
      throw new TooLongException(
          "the prompt has %s%s but the model reads %d: shorten it"
              .formatted(limit().describe(tokens.length), form, positions()));
    }
  }

  private TokenLimit limit() {
    return new TokenLimit(positions());
  }

  private boolean hasEncoder() {
    return config.stack() == Stack.ENCODER_DECODER;
  }

  /** Begins to answer. Equal prompts of one call draw different texts. */
  public List<Answer> start(List<Prepared> prompts) {
    return whileOpen(() -> {
      List<Continuation> texts = new ArrayList<>();
      List<Answer> answers = new ArrayList<>();
      Map<IntBuffer, Integer> occurrences = new HashMap<>();
      for (Prepared each : prompts) {
        int[] first = hasEncoder() ? words.start() : each.tokens;
        BlockingQueue<Optional<String>> pieces = new LinkedBlockingQueue<>();
        Continuation text =
            new Continuation(
                each.vocabulary,
                limited(each.query, first.length),
                first,
                hasEncoder() ? each.tokens : new int[0],
                occurrences.merge(IntBuffer.wrap(first), 1, Integer::sum),
                piece -> pieces.add(Optional.of(piece)));
        texts.add(text);
        answers.add(
            new Answer(
                pieces,
                text,
                each.vocabulary instanceof ChatPrompt chat ? chat : null,
                each.tokens.length,
                each.note));
      }
      loop.start(texts);
      return answers;
    });
  }

  public Answer start(Query query) {
    return start(List.of(prepare(query))).get(0);
  }

  /** Begins several answers, which share the work on their prompt. The first is as if alone. */
  public List<Answer> start(Query query, int answers) {
    if (answers < 1 || answers > MAX_ANSWERS) {
      throw new IllegalArgumentException(
          "a request can have 1 to " + MAX_ANSWERS + " answers, not " + answers);
    }
    return start(Collections.nCopies(answers, prepare(query)));
  }

  /** Writes a token and its alternatives out. */
  TokenProbability spelled(ScoredToken scored) {
    return new TokenProbability(
        ByteBuffer.wrap(tokenizer.spelling(scored.token())),
        scored.logProbability(),
        scored.alternatives().stream().map(this::spelled).toList());
  }

  /** An answer's last token is never read, so it needs no position. */
  private GenerationSettings limited(Query query, int promptTokens) {
    GenerationSettings asked = query.settings();
    return query.withinContext()
        ? new GenerationSettings(
            asked.choice(),
            Math.min(asked.maxTokens(), positions() - promptTokens + 1),
            asked.maxBytes(),
            asked.stops(),
            asked.alternatives())
        : asked;
  }

  private <T> T whileOpen(Supplier<T> work) {
    use.readLock().lock();
    try {
      if (closed) {
        throw new IllegalStateException("the predictor is closed");
      }
      return work.get();
    } finally {
      use.readLock().unlock();
    }
  }

  /** Cancels the answers that have not ended. */
  @Override
  public void close() {
    use.writeLock().lock();
    try {
      if (!closed) {
        closed = true;
        loop.close();
        Optional.ofNullable(encoder).ifPresent(ChatEncoder::close);
        tokenizer.close();
      }
    } finally {
      use.writeLock().unlock();
    }
  }
}
