package io.tributary.training.examples;

import io.tributary.common.config.Checks;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.stated.TextWindows;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.tokens.PairPart;
import io.tributary.training.tokens.TextTokenizer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One sequence as a model reads it: a text or a pair of texts, with the special tokens, cut to the
 * context unless the model pools windows.
 */
public final class TextInput {
  private final int[] tokens;
  private final int[] types; // null: all 0
  private final int textTokens;
  private final boolean truncated;
  private final int wholeFrom; // where a text that is kept whole begins; else −1

  private TextInput(int[] tokens, int[] types, int textTokens, int room, int wholeFrom) {
    this.wholeFrom = wholeFrom;
    this.tokens = tokens;
    this.types = types;
    this.textTokens = textTokens;
    this.truncated = textTokens > room;
  }

  /**
   * Returns the tokens that begin each window: the special ones, then {@code model.head.prefix}.
   */
  public static int[] opening(TextTokenizer tokenizer, TextModelConfig model) {
    String prefix = model.head().prefix();
    // Bytes only stand in until the base model has come, and would overstate the prefix's length.
    if (prefix == null || tokenizer.digest().equals(TextModelConfig.BYTES)) {
      return tokenizer.prefix();
    }
    // SentencePiece gives the text's first word its own space, so a trailing one would be doubled.
    int[] words = tokenizer.encode(prefix.stripTrailing());
    int room = TextWindows.length(model) - tokenizer.prefix().length - tokenizer.suffix().length;
    if (words.length >= room) {
      throw new IllegalArgumentException(
          "model.head.prefix has %d tokens but a window has room for %d, with the text: shorten it, or raise model.head.window"
              .formatted(words.length, room));
    }
    return IntStream.concat(IntStream.of(tokenizer.prefix()), IntStream.of(words)).toArray();
  }

  /** Makes the inputs of one model. Several threads may use it if they may use its tokenizer. */
  public static final class Encoder {
    private final TextTokenizer tokenizer;
    private final List<PairPart> template; // null for single texts
    private final int[] opening;
    private final int room;
    private final boolean whole;

    /**
     * Looks at no text yet.
     *
     * @throws IllegalArgumentException if the special tokens leave no room
     */
    public Encoder(TextTokenizer tokenizer, int contextLength, boolean pairs) {
      this(tokenizer, tokenizer.prefix(), contextLength, pairs, false);
    }

    /** Reads texts as this model does. */
    public Encoder(TextTokenizer tokenizer, TextModelConfig model, boolean pairs) {
      this(
          tokenizer,
          opening(tokenizer, model),
          pairs ? model.contextLength() : TextWindows.length(model),
          pairs,
          TextWindows.arePooled(model));
      if (pairs) {
        Checks.absent("model.head.prefix", model.head().prefix(), "single texts");
      }
    }

    private Encoder(
        TextTokenizer tokenizer, int[] opening, int contextLength, boolean pairs, boolean whole) {
      this.opening = opening;
      this.whole = whole;
      this.tokenizer = tokenizer;
      this.template = pairs ? tokenizer.pairTemplate() : null;
      int special = pairs ? template.size() - 2 : opening.length + tokenizer.suffix().length;
      Checks.atLeast("model.context-length", contextLength, special + (pairs ? 2 : 1));
      this.room = contextLength - special;
    }

    /** A text, whose end is cut off if need be. */
    public TextInput single(String text) {
      return single(tokenizer.encode(text));
    }

    TextInput single(int[] text) {
      int kept = whole ? text.length : Math.min(room, text.length);
      return new TextInput(
          Stream.of(opening, Arrays.copyOf(text, kept), tokenizer.suffix())
              .flatMapToInt(IntStream::of)
              .toArray(),
          null,
          text.length,
          kept,
          whole ? opening.length : -1);
    }

    /** Two texts, of which the longer is cut first, as by transformers' {@code longest_first}. */
    public TextInput pair(String first, String second) {
      int[] one = tokenizer.encode(first);
      int[] other = tokenizer.encode(second);
      int shorter = Math.min(Math.min(one.length, other.length), room / 2);
      int ofFirst = one.length > other.length ? room - shorter : shorter;
      IntStream.Builder tokens = IntStream.builder();
      IntStream.Builder types = IntStream.builder();
      for (PairPart part : template) {
        IntStream ids =
            switch (part.id()) {
              case PairPart.FIRST -> IntStream.of(one).limit(ofFirst);
              case PairPart.SECOND -> IntStream.of(other).limit((long) room - ofFirst);
              default -> IntStream.of(part.id());
            };
        ids.forEach(id -> {
          tokens.add(id);
          types.add(part.type());
        });
      }
      return new TextInput(
          tokens.build().toArray(), types.build().toArray(), one.length + other.length, room, -1);
    }

    TextTokenizer tokenizer() {
      return tokenizer;
    }

    /** Most tokens of text in a sequence. */
    int room() {
      return room;
    }
  }

  /** Whether it has special tokens only. */
  public boolean isEmpty() {
    return textTokens == 0;
  }

  /** Whether some of the text is not read. */
  public boolean truncated() {
    return truncated;
  }

  IntStream tokens() {
    return IntStream.of(tokens);
  }

  /** Sets the inputs of an empty sequence. */
  public void fill(TokenBatch batch, int sequence) {
    if (wholeFrom >= 0) {
      batch.setText(
          sequence,
          Arrays.copyOf(tokens, wholeFrom),
          i -> tokens[wholeFrom + i],
          textTokens,
          Arrays.copyOfRange(tokens, wholeFrom + textTokens, tokens.length));
      return;
    }
    for (int i = 0; i < tokens.length; i++) {
      batch.setInput(sequence, i, tokens[i]);
      batch.setType(sequence, i, types == null ? 0 : types[i]);
    }
  }

  int[] pack() {
    return PackedInts.join(
        tokens,
        types == null ? new int[0] : types,
        new int[] {textTokens, truncated ? 0 : textTokens, wholeFrom});
  }

  static TextInput unpack(int[] packed) {
    List<int[]> parts = PackedInts.split(packed);
    return new TextInput(
        parts.get(0),
        parts.get(1).length == 0 ? null : parts.get(1),
        parts.get(2)[0],
        parts.get(2)[1],
        parts.get(2).length > 2 ? parts.get(2)[2] : -1);
  }
}
