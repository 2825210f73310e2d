package io.tributary.training.chat;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.chat.ChatText.Kind;
import io.tributary.training.chat.ChatText.Piece;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.grammar.TokenTrie;
import io.tributary.training.jinja.TemplateException;
import io.tributary.training.pretrained.ChatFiles;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.ByteVocabulary;
import io.tributary.training.tokens.LocatedToken;
import io.tributary.training.tokens.TextTokenizer;
import io.tributary.training.tokens.TokenLimit;
import io.tributary.training.tokens.TokenizerFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Makes a model's tokens of conversations. A decoder reads them in its chat format. An
 * encoder-decoder writes the last answer, and its source is the messages before that.
 *
 * <p>A conversation that the template cannot write is an {@link IllegalArgumentException}. Safe on
 * any thread.
 */
public final class ChatEncoder implements AutoCloseable {
  private static @Nullable BaseModel keptFor;
  private static @Nullable ChatEncoder kept;

  /** Begins the reason why a template does not write a conversation. */
  static final String REFUSED = "the model's chat template refuses the conversation";

  /** A prompt with fewer characters for each position is not tokenized to see whether it fits. */
  private static final int CHARACTERS_A_TOKEN = 4;

  private static final int SHOWN_SEQUENCES = 4;

  private final ChatSyntax syntax;
  private final MarkedTokenizer tokenizer;
  private final TokenGuard guard;
  private final @Nullable SourceAndAnswer source; // of an encoder-decoder
  private final BitSet ends = new BitSet();
  private final Map<Integer, byte[]> spoken = new HashMap<>();
  private String name = "this model";
  private @Nullable TokenLimit limit;
  private @Nullable TokenTrie spellings; // guarded by this

  /** It is parsed when the first model of bytes needs it. */
  private static final class OfBytes {
    static final ChatSyntax SYNTAX =
        ChatFormats.syntax(
            ToolFormats.withCommon(ChatFormat.plain("", MarkedTokenizer.Bytes.END)),
            List.of(MarkedTokenizer.Bytes.END));
  }

  /** An encoder-decoder has a first token, and a text before its two sequences. */
  private ChatEncoder(
      ChatSyntax syntax, MarkedTokenizer tokenizer, @Nullable Integer decoderStart, String begin) {
    this.syntax = syntax;
    this.tokenizer = tokenizer;
    this.guard = new TokenGuard(tokenizer.special().values(), tokenizer.ofTools());
    this.source =
        decoderStart == null
            ? null
            : new SourceAndAnswer(begin, syntax.endOfTurn(), decoderStart, guard, this::tokens);
    String inAnswers =
        syntax.notation().map(CallNotation::markup).orElse("")
            + (syntax.reasons() ? Thought.NO_REASONING : "");
    tokenizer
        .special()
        .forEach((id, text) -> {
          if (syntax.ends().anyMatch(text::equals)) {
            ends.set(id);
          } else if (tokenizer.isSilent(id) && inAnswers.contains(text)) {
            spoken.put(id, text.getBytes(StandardCharsets.UTF_8));
          }
        });
  }

  /** Of a decoder. */
  static ChatEncoder of(TokenizerFile tokenizer, ChatSyntax syntax) {
    return new ChatEncoder(syntax, new RenamedTokenizer(tokenizer, syntax), null, "");
  }

  private static ChatEncoder of(TextModelConfig model, ChatFiles files) {
    if (model.stack() != Stack.ENCODER_DECODER) {
      ChatEncoder encoder =
          of(files.tokenizer(), ChatFormats.syntax(ChatFormats.ofJob(model).orElse(null), files));
      encoder.name = model.base() == null ? encoder.name : model.base().toString();
      return encoder;
    }
    ChatFormat format = ChatFormats.plain(files);
    ChatSyntax syntax = ChatFormats.syntax(format, files.tokenizer().added().values());
    try (TextTokenizer words = files.open()) {
      return new ChatEncoder(
          syntax,
          new RenamedTokenizer(files.tokenizer(), syntax),
          new TokenizerText(words, model.vocabularySize()).start()[0],
          format.begin());
    }
  }

  /** Whether its tokens are bytes, also if it was exported and has become a base model. */
  public static boolean readsBytes(TextModelConfig model) {
    return List.of(TextModelConfig.BYTES, ByteVocabulary.digest()).contains(model.tokenizer());
  }

  /** Of a model that reads bytes, in the plain format. */
  public static ChatEncoder ofBytes(Stack stack) {
    return new ChatEncoder(
        OfBytes.SYNTAX,
        new MarkedTokenizer.Bytes(),
        stack == Stack.ENCODER_DECODER ? ByteTokenizer.BEGIN : null,
        "");
  }

  /** Opens that of any model, to talk with it; the file is the tokenizer of an imported one. */
  public static ChatEncoder toTalk(TextModelConfig model, Path tokenizer) {
    if (readsBytes(model)) {
      return ofBytes(model.stack());
    }
    return of(model, ChatFiles.of(model, tokenizer));
  }

  /** From now on, tokenizes no more of a conversation than shows that it is too long. */
  public ChatEncoder within(TokenLimit context) {
    limit = context;
    return this;
  }

  /** Opens that of a site's model. */
  public static ChatEncoder atSite(TextModelConfig model) {
    if (readsBytes(model)) {
      return ofBytes(model.stack());
    }
    ChatFiles files = ChatFiles.of(model.base());
    if (model.stack() != Stack.ENCODER_DECODER) {
      ChatFormats.requireOneAtSite(model.base(), files);
    }
    return of(model, files);
  }

  /**
   * Lends that of a base model to a site. It stays open for the next: a simulation has thousands.
   */
  public static synchronized <T> T atSite(TextModelConfig model, Function<ChatEncoder, T> work) {
    if (readsBytes(model)) {
      return work.apply(ofBytes(model.stack()));
    }
    ChatEncoder encoder = kept;
    if (encoder == null || !model.base().equals(keptFor)) {
      ChatEncoder opened = atSite(model);
      if (encoder != null) {
        encoder.close();
      }
      encoder = opened;
      kept = opened;
      keptFor = model.base();
    }
    return work.apply(encoder);
  }

  /** A conversation to learn from. */
  public ChatExample example(List<Message> all, int contextLength) {
    requireNotationOfTools(all);
    Beginning begun = Beginning.of(all, contextLength);
    if (source != null) {
      return source.example(all, contextLength);
    } else if (begun.messages().isEmpty()) {
      return new ChatExample(List.of(), 0, !begun.isWhole(), begun.isWhole());
    }
    ChatText text = text(begun, contextLength);
    List<ChatSequence> sequences = new ArrayList<>();
    int length = text.tooLong().map(this::count).orElse(0);
    for (List<Piece> pieces : text.texts()) {
      ChatTokens tokens = tokens(pieces);
      length = Math.max(length, tokens.count());
      sequences.add(
          new ChatSequence(
              new int[0], tokens.ids(), tokens.targets(), tokens.calls(), contextLength));
    }
    boolean cut =
        !begun.isWhole()
            || text.tooLong().isPresent()
            || sequences.stream().anyMatch(ChatSequence::isCut);
    return new ChatExample(sequences, length, cut, begun.isWhole());
  }

  private ChatText text(Beginning begun, int contextLength) {
    long[] checkedUpTo = {(long) CHARACTERS_A_TOKEN * contextLength};
    Predicate<String> isTooLong =
        prompt -> {
          if (prompt.length() <= checkedUpTo[0]) {
            return false;
          }
          checkedUpTo[0] = 2L * prompt.length();
          return count(prompt) > contextLength;
        };
    return unlessRefused(
        () -> new ChatText(syntax, guard, begun.messages(), !begun.isWhole(), isTooLong));
  }

  /**
   * Returns the characters of a text that its tokens lose, so that the model can never write them.
   */
  public IntStream lostCharacters(String whole) {
    String text = whole.substring(0, Math.min(whole.length(), Beginning.MIN_CHARACTERS));
    Set<Integer> kept =
        Normalizer.normalize(tokenizer.decoded(text), Normalizer.Form.NFC)
            .codePoints()
            .boxed()
            .collect(Collectors.toSet());
    return Normalizer.normalize(text.strip(), Normalizer.Form.NFC)
        .codePoints()
        .distinct()
        .filter(each -> !kept.contains(each));
  }

  private Message asDecoded(Message message) {
    if (message.content().length() > Beginning.MIN_CHARACTERS
        || lostCharacters(message.content()).findAny().isEmpty()) {
      return message;
    }
    String decoded = tokenizer.decoded(message.content());
    return Kinds.with(message, "content", decoded.isBlank() ? "(nothing)" : decoded);
  }

  /** A conversation for people, as its tokens decode, with the targets in double brackets. */
  public String shown(List<Message> all, int contextLength) {
    int read = source != null ? all.size() : Beginning.of(all, contextLength).messages().size();
    try {
      return asItIs(all.stream().limit(read).map(this::asDecoded).toList(), contextLength);
    } catch (IllegalArgumentException refusedAsDecoded) {
      return asItIs(all, contextLength);
    }
  }

  private String asItIs(List<Message> all, int contextLength) {
    return source != null
        ? source.shown(all, contextLength)
        : text(Beginning.of(all, contextLength), contextLength).texts().stream()
            .limit(SHOWN_SEQUENCES)
            .map(pieces -> tokens(pieces).shown(contextLength + 1))
            .collect(Collectors.joining("\n"));
  }

  /** What a decoder trains on. */
  List<ChatTokens> written(Beginning begun, int contextLength) {
    return text(begun, contextLength).texts().stream().map(this::tokens).toList();
  }

  /**
   * Returns the text of a decoder's prompt, in which {@link TokenGuard} has guarded the messages.
   */
  String promptText(List<Message> messages, boolean thinks) {
    requireNotationOfTools(messages);
    return source != null
        ? ""
        : unlessRefused(
            () -> syntax.template().given(messages, guard).prompt(messages.size(), thinks));
  }

  /** What the model reads before it answers: a decoder's prompt, or an encoder's source. */
  int[] prompt(List<Message> messages, String text) {
    return (source == null
            ? tokens(List.of(new Piece(Kind.PROMPT, text)))
            : source.source(messages))
        .ids();
  }

  int[] prompt(List<Message> messages, boolean thinks) {
    return prompt(messages, promptText(messages, thinks));
  }

  private int count(String text) {
    return tokens(List.of(new Piece(Kind.PROMPT, text))).count();
  }

  private static <T> T unlessRefused(Supplier<T> writing) {
    try {
      return writing.get();
    } catch (TemplateException e) {
      String why = OneLine.of(e);
      throw new IllegalArgumentException(why.startsWith("it ") ? REFUSED + ": " + why : why, e);
    }
  }

  private void requireNotationOfTools(List<Message> messages) {
    if (Message.useTools(messages) && source != null) {
      throw new IllegalArgumentException("an encoder-decoder calls no tools: take a decoder");
    } else if (Message.useTools(messages) && syntax.notation().isEmpty()) {
      throw new IllegalArgumentException(
          "the job has no format for the tools of %s (%s): set model.chat-format: plain or chatml for the common one"
              .formatted(name, syntax.whyNoCalls()));
    }
  }

  /** Empty if the model's calls cannot be read. */
  Optional<CallNotation> notation() {
    return syntax.notation();
  }

  /** Returns the text of a special token that an answer needs, such as the mark of a call. */
  Optional<byte[]> spoken(int token) {
    return Optional.ofNullable(spoken.get(token));
  }

  /** Reading them takes a moment, and most talks need none. */
  synchronized TokenTrie spellings() {
    if (spellings == null) {
      byte[][] all = tokenizer.spellings();
      spoken.forEach((id, text) -> all[id] = text);
      spellings = new TokenTrie(all);
    }
    return spellings;
  }

  /** Whether the model writes a space before its answer, which is the format's. */
  boolean answersAfterSpace() {
    return source == null && syntax.answersAfterSpace();
  }

  /** Whether the template takes a finished conversation. */
  boolean writes(List<Message> messages) {
    return Probes.unlessRefused(() -> syntax.template().text(messages)).isPresent();
  }

  int endOfTurn() {
    return ends.stream()
        .filter(id -> syntax.endOfTurn().equals(tokenizer.special().get(id)))
        .findFirst()
        .orElseThrow();
  }

  /** Whether a token ends an answer, which may be another after calls than after a text. */
  boolean ends(int token) {
    return ends.get(token);
  }

  /** Whether the model can write a think block before its answer. */
  public boolean reasons() {
    return syntax.reasons();
  }

  private ChatTokens tokens(List<Piece> pieces) {
    return new ChatTokens(pieces, guard, this::encode);
  }

  private List<LocatedToken> encode(String text) {
    return limit == null
        ? tokenizer.encode(text)
        : limit.encode(text, tokenizer::encode, List::size);
  }

  @Override
  public void close() {
    tokenizer.close();
  }
}
