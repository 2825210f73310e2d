package io.tributary.training.tokens;

/**
 * One part of a tokenizer's template for two texts, such as {@code [CLS] A [SEP] B [SEP]}.
 *
 * @param id a special token, {@link #FIRST} or {@link #SECOND}
 * @param type the token type of all its tokens
 */
public record PairPart(int id, int type) {
  /** Stands for the tokens of the first text. */
  public static final int FIRST = -1;

  /** Stands for those of the second. */
  public static final int SECOND = -2;
}
