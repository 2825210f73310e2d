package io.tributary.training.chat;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.chat.ChatText.Kind;
import io.tributary.training.chat.ChatText.Piece;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.grammar.TokenTrie;
import io.tributary.training.pretrained.ChatFiles;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.ByteVocabulary;
import io.tributary.training.tokens.LocatedToken;
import io.tributary.training.tokens.TextTokenizer;
import io.tributary.training.tokens.TokenLimit;
import io.tributary.training.tokens.TokenizerFile;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Makes a model's tokens of conversations. A decoder reads them in its chat format. An
 * encoder-decoder writes the last answer, and its source is the messages before that.
 *
 * <p>A conversation that the format cannot write is an {@link IllegalArgumentException}. Safe on
 * any thread.
 */
public final class ChatEncoder implements AutoCloseable {
  private static @Nullable BaseModel keptFor;
  private static @Nullable ChatEncoder kept;

  private final ChatFormat format;
  private final MarkedTokenizer tokenizer;
  private final OptionalInt decoderStart; // of an encoder-decoder
  private final Map.Entry<Integer, String> endOfTurn;
  private final Pattern special;
  private final Pattern ofTools;
  private String name = "this model";
  private @Nullable TokenLimit limit;
  private @Nullable TokenTrie spellings; // guarded by this
  private final Map<String, String> marked = new ConcurrentHashMap<>();

  private ChatEncoder(ChatFormat format, MarkedTokenizer tokenizer, OptionalInt decoderStart) {
    this.format = format;
    this.tokenizer = tokenizer;
    this.decoderStart = decoderStart;
    this.endOfTurn =
        ChatFormats.endOfTurn(format, tokenizer.special())
            .orElseThrow(() -> {
              tokenizer.close();
              return UserErrorException.usage(
                  "the model has no special token that ends an answer: name one in model.chat-format, or take another model");
            });
    this.special = anyOf(tokenizer.special().values());
    this.ofTools = anyOf(tokenizer.ofTools());
  }

  private static Pattern anyOf(Collection<String> tokens) {
    return Pattern.compile(
        tokens.isEmpty()
            ? "(?!)"
            : tokens.stream()
                .sorted(Comparator.comparingInt(String::length).reversed())
                .map(Pattern::quote)
                .collect(Collectors.joining("|")));
  }

  /** Of a decoder. */
  static ChatEncoder of(TokenizerFile tokenizer, ChatFormat format) {
    return new ChatEncoder(format, new RenamedTokenizer(tokenizer, format), OptionalInt.empty());
  }

  private static ChatEncoder of(
      TextModelConfig model, ChatFiles files, Supplier<ChatFormat> ofDecoder) {
    if (model.stack() != Stack.ENCODER_DECODER) {
      ChatEncoder encoder = of(files.tokenizer(), ToolFormats.completed(ofDecoder.get(), files));
      encoder.name = model.base() == null ? encoder.name : model.base().toString();
      return encoder;
    }
    ChatFormat format = ChatFormats.plain(files);
    try (TextTokenizer words = files.open()) {
      return new ChatEncoder(
          format,
          new RenamedTokenizer(files.tokenizer(), format),
          OptionalInt.of(new TokenizerText(words, model.vocabularySize()).start()[0]));
    }
  }

  /** Whether its tokens are bytes, also if it was exported and has become a base model. */
  public static boolean readsBytes(TextModelConfig model) {
    return List.of(TextModelConfig.BYTES, ByteVocabulary.digest()).contains(model.tokenizer());
  }

  /** Of a model that reads bytes, in the plain format. */
  public static ChatEncoder ofBytes(Stack stack) {
    return new ChatEncoder(
        ToolFormats.withCommon(ChatFormat.plain("", MarkedTokenizer.Bytes.END)),
        new MarkedTokenizer.Bytes(),
        stack == Stack.ENCODER_DECODER ? OptionalInt.of(ByteTokenizer.BEGIN) : OptionalInt.empty());
  }

  /** Opens that of any model, to talk with it; the file is the tokenizer of an imported one. */
  public static ChatEncoder toTalk(TextModelConfig model, Path tokenizer) {
    if (readsBytes(model)) {
      return ofBytes(model.stack());
    }
    ChatFiles files = ChatFiles.of(model, tokenizer);
    return of(model, files, () -> ChatFormats.toTalk(model, files));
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
    return of(model, files, () -> ChatFormats.atSite(model.base(), files));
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
  public ChatExample example(List<Message> messages, int contextLength) {
    ChatTokens written = written(messages);
    if (decoderStart.isEmpty()) {
      return new ChatExample(new int[0], written.ids(), written.targets(), contextLength)
          .withCalls(written.calls());
    }
    int[] answer = IntStream.concat(decoderStart.stream(), IntStream.of(written.ids())).toArray();
    BitSet all = new BitSet();
    all.set(1, answer.length);
    return new ChatExample(
        source(messages.subList(0, lastAnswer(messages))).ids(), answer, all, contextLength);
  }

  /**
   * Returns the characters of a text that its tokens lose, so that the model can never write them.
   */
  public IntStream lostCharacters(String text) {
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
    String decoded = tokenizer.decoded(message.content());
    return lostCharacters(message.content()).findAny().isEmpty()
        ? message
        : Kinds.with(message, "content", decoded.isBlank() ? "(nothing)" : decoded);
  }

  /** A conversation for people, as its tokens decode, with the targets in double brackets. */
  public String shown(List<Message> original, int contextLength) {
    List<Message> decoded = original.stream().map(this::asDecoded).toList();
    List<Message> messages = writes(decoded) ? decoded : original;
    return decoderStart.isEmpty()
        ? written(messages).shown(contextLength + 1)
        : source(messages.subList(0, lastAnswer(messages))).shown(contextLength)
            + "\n"
            + written(messages).shown(contextLength);
  }

  /** What the decoder reads. */
  ChatTokens written(List<Message> messages) {
    requireFormatOfTools(messages);
    return tokens(
        decoderStart.isEmpty()
            ? ChatText.of(format, messages).pieces()
            : alone(Kind.ANSWER, messages.get(lastAnswer(messages)).content(), Kind.END_OF_ANSWER));
  }

  /** What the model reads before it answers: a decoder's prompt, or an encoder's source. */
  int[] prompt(List<Message> messages, boolean thinks) {
    requireFormatOfTools(messages);
    return (decoderStart.isEmpty()
            ? tokens(ChatText.prompt(format, messages, thinks).pieces())
            : source(messages))
        .ids();
  }

  private void requireFormatOfTools(List<Message> messages) {
    if (Message.useTools(messages) && decoderStart.isPresent()) {
      throw new IllegalArgumentException("an encoder-decoder calls no tools: take a decoder");
    } else if (Message.useTools(messages) && format.tools() == null) {
      throw new IllegalArgumentException(
          "the job has no format for the tools of %s: state model.chat-format: plain or chatml for the common one"
              .formatted(name));
    }
  }

  ChatFormat format() {
    return format;
  }

  /** Reading them takes a moment, and most talks need none. */
  synchronized TokenTrie spellings() {
    if (spellings == null) {
      spellings = new TokenTrie(tokenizer.spellings());
    }
    return spellings;
  }

  /** Whether the model writes a space before its answer, which is the format's. */
  boolean answersAfterSpace() {
    return decoderStart.isEmpty() && format.assistant().before().endsWith(" ");
  }

  boolean writes(List<Message> messages) {
    return ChatText.objection(format, messages).isEmpty();
  }

  int endOfTurn() {
    return endOfTurn.getKey();
  }

  /** Whether the model can write a think block before its answer. */
  public boolean reasons() {
    return format.reasoning() || format.thinking() != null;
  }

  private static int lastAnswer(List<Message> messages) {
    int last = messages.stream().map(Message::learned).toList().lastIndexOf(true);
    if (last < 1) {
      throw new IllegalArgumentException("there is no answer after a prompt");
    }
    return last;
  }

  private ChatTokens source(List<Message> messages) {
    return tokens(
        alone(
            Kind.PROMPT,
            messages.stream().map(Message::content).collect(Collectors.joining("\n\n")),
            Kind.MARKUP));
  }

  private List<Piece> alone(Kind kind, String text, Kind end) {
    return List.of(
        new Piece(Kind.MARKUP, format.begin()),
        new Piece(kind, text),
        new Piece(end, endOfTurn.getValue()));
  }

  private ChatTokens tokens(List<Piece> pieces) {
    return new ChatTokens(pieces, this::encode, this::marked, endOfTurn.getValue());
  }

  private List<LocatedToken> encode(String text) {
    return limit == null
        ? tokenizer.encode(text)
        : limit.encode(text, tokenizer::encode, List::size);
  }

  private String marked(Piece piece) {
    String mark = MarkedTokenizer.MARK + "$0";
    return switch (piece.kind()) {
      case DATA, CALL -> piece.text();
      case PROMPT, ANSWER -> ofTools.matcher(piece.text()).replaceAll(mark);
      case MARKUP, CALL_MARKUP, END_OF_ANSWER ->
          marked.computeIfAbsent(piece.text(), text -> special.matcher(text).replaceAll(mark));
    };
  }

  @Override
  public void close() {
    tokenizer.close();
  }
}
