package io.tributary.training.decode;

/** What tokens stand for: the tokenizer, as generation sees it. */
public interface TokenText {
  /** In place of a token that the vocabulary does not have. */
  int NO_TOKEN = -1;

  /** Tokens below this one stand for something; the model's other tokens are never chosen. */
  int tokens();

  /** Tokens of a prompt, at least one. */
  int[] prompt(String text);

  /** Tokens of an encoder–decoder's source, at least one. */
  int[] source(String text);

  /** What an encoder–decoder's text begins with, beside the source: at least one token. */
  int[] start();

  /** The token that ends a text, or {@link #NO_TOKEN}. */
  int endOfText();

  /** Whether a token ends a text; a chat model has several. */
  default boolean endsText(int token) {
    return token == endOfText();
  }

  /**
   * Begins to read tokens as text.
   *
   * @param before tokens that come before the first one; they are not read again
   */
  Reader read(int[] before);

  /** Turns one text's tokens into bytes, one after the other. */
  interface Reader {
    /** Bytes that a token adds: none for a special one, or while a character lacks others. */
    byte[] next(int token);

    /** Whether a token may come next. Sampling draws no other; beam search does not ask. */
    default boolean allows(int token) {
      return true;
    }

    /** Sets the logit of each token that {@link #allows} refuses to negative infinity. */
    default void forbid(float[] logits) {
      for (int token = 0; token < logits.length; token++) {
        if (!allows(token)) {
          logits[token] = Float.NEGATIVE_INFINITY;
        }
      }
    }

    /** A reader that goes on from here by itself. */
    Reader copy();
  }
}
