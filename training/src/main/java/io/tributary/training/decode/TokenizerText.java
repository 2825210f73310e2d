package io.tributary.training.decode;

import io.tributary.training.tokens.SpecialTokens;
import io.tributary.training.tokens.TextTokenizer;
import java.util.Arrays;

/** Any tokenizer, as generation sees it. It stays its opener's to close. */
public final class TokenizerText implements TokenText {
  private final TextTokenizer tokenizer;
  private final int vocabulary;

  /**
   * For a model's vocabulary.
   *
   * @param vocabulary V; tokens that only one of the two has are never chosen
   */
  public TokenizerText(TextTokenizer tokenizer, int vocabulary) {
    this.tokenizer = tokenizer;
    this.vocabulary = vocabulary;
  }

  @Override
  public int tokens() {
    return Math.min(vocabulary, tokenizer.vocabularySize());
  }

  @Override
  public int[] prompt(String text) {
    int[] typed = tokenizer.encode(text);
    int[] prefix = tokenizer.prefix(); // a prompt in a chat format has it already
    int[] tokens = holds(typed, 0, prefix) ? typed : joined(prefix, typed);
    return tokens.length == 0 ? start() : tokens;
  }

  @Override
  public int[] source(String text) {
    int[] tokens = prompt(text);
    int[] suffix = tokenizer.suffix();
    return holds(tokens, tokens.length - suffix.length, suffix) ? tokens : joined(tokens, suffix);
  }

  private static boolean holds(int[] tokens, int at, int[] part) {
    return tokens.length >= part.length
        && Arrays.equals(tokens, at, at + part.length, part, 0, part.length);
  }

  private static int[] joined(int[] first, int[] second) {
    int[] all = Arrays.copyOf(first, first.length + second.length);
    System.arraycopy(second, 0, all, first.length, second.length);
    return all;
  }

  /** The tokenizer's beginning; without one its padding, as T5 does, or its end, as GPT-2 does. */
  @Override
  public int[] start() {
    SpecialTokens special = tokenizer.special();
    for (int token : new int[] {special.begin(), special.pad(), special.end()}) {
      if (token != SpecialTokens.NONE) {
        return new int[] {token};
      }
    }
    throw new IllegalArgumentException(
        "the prompt is empty, and the tokenizer has no token that a text could begin with: give a"
            + " prompt");
  }

  @Override
  public int endOfText() {
    int end = tokenizer.special().end();
    return end == SpecialTokens.NONE ? NO_TOKEN : end;
  }

  @Override
  public boolean endsText(int token) {
    return tokenizer.endsText(token);
  }

  @Override
  public Reader read(int[] before) {
    return new TokenReader(tokenizer, before);
  }
}
