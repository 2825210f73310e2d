package io.tributary.training.examples;

import io.tributary.common.config.Checks;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.tokens.PairPart;
import io.tributary.training.tokens.TextTokenizer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One sequence as a model reads it: a text or a pair of texts, with the special tokens, cut to the
 * context.
 */
public final class TextInput {
  private final int[] tokens;
  private final int[] types; // null: all 0
  private final int textTokens;
  private final boolean truncated;

  private TextInput(int[] tokens, int[] types, int textTokens, int room) {
    this.tokens = tokens;
    this.types = types;
    this.textTokens = textTokens;
    this.truncated = textTokens > room;
  }

  /** Makes the inputs of one model. Several threads may use it if they may use its tokenizer. */
  public static final class Encoder {
    private final TextTokenizer tokenizer;
    private final List<PairPart> template; // null for single texts
    private final int room;

    /**
     * Looks at no text yet.
     *
     * @throws IllegalArgumentException if the special tokens leave no room
     */
    public Encoder(TextTokenizer tokenizer, int contextLength, boolean pairs) {
      this.tokenizer = tokenizer;
      this.template = pairs ? tokenizer.pairTemplate() : null;
      int special =
          pairs ? template.size() - 2 : tokenizer.prefix().length + tokenizer.suffix().length;
      Checks.atLeast("model.context-length", contextLength, special + (pairs ? 2 : 1));
      this.room = contextLength - special;
    }

    /** A text, whose end is cut off if need be. */
    public TextInput single(String text) {
      return single(tokenizer.encode(text));
    }

    TextInput single(int[] text) {
      return new TextInput(
          Stream.of(
                  tokenizer.prefix(),
                  Arrays.copyOf(text, Math.min(room, text.length)),
                  tokenizer.suffix())
              .flatMapToInt(IntStream::of)
              .toArray(),
          null,
          text.length,
          room);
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
        ids.forEach(
            id -> {
              tokens.add(id);
              types.add(part.type());
            });
      }
      return new TextInput(
          tokens.build().toArray(), types.build().toArray(), one.length + other.length, room);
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
    for (int i = 0; i < tokens.length; i++) {
      batch.setInput(sequence, i, tokens[i]);
      batch.setType(sequence, i, types == null ? 0 : types[i]);
    }
  }

  int[] pack() {
    return PackedInts.join(
        tokens,
        types == null ? new int[0] : types,
        new int[] {textTokens, truncated ? 0 : textTokens});
  }

  static TextInput unpack(int[] packed) {
    List<int[]> parts = PackedInts.split(packed);
    return new TextInput(
        parts.get(0),
        parts.get(1).length == 0 ? null : parts.get(1),
        parts.get(2)[0],
        parts.get(2)[1]);
  }
}
