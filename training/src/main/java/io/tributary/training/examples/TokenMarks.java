package io.tributary.training.examples;

import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.SpecialTokens;
import io.tributary.training.tokens.TextTokenizer;

/**
 * The tokens that tasks put around and into texts.
 *
 * @param vocabularySize every id is below it
 * @param mask hides a token, or {@link SpecialTokens#NONE}
 * @param begin starts a decoder's text
 * @param end parts texts and ends a decoder's; hidden nowhere
 * @param firstSentinel the first of the ids that stand for spans left out
 * @param sentinels how many; 0 if the tokenizer has none
 * @param sentinelStep from the id of one to that of the next
 * @param prefix before a text that stands alone
 * @param suffix after it
 */
@SuppressWarnings("ArrayRecordComponent") // a few numbers read by position, never compared
public record TokenMarks(
    int vocabularySize,
    int mask,
    int begin,
    int end,
    int firstSentinel,
    int sentinels,
    int sentinelStep,
    int[] prefix,
    int[] suffix) {
  private static final int T5_SENTINELS = 100;

  /** The marks of byte-level text: bytes that never occur in UTF-8. */
  public static final TokenMarks BYTES =
      new TokenMarks(
          256,
          ByteTokenizer.MASK,
          ByteTokenizer.BEGIN,
          ByteTokenizer.END,
          ByteTokenizer.FIRST_SENTINEL,
          ByteTokenizer.SENTINELS,
          1,
          new int[0],
          new int[0]);

  /** The marks of a tokenizer from a file, with T5's sentinels if it has them. */
  public static TokenMarks of(TextTokenizer tokenizer) {
    SpecialTokens special = tokenizer.special();
    int first = sentinelIn(tokenizer, 0);
    int step = sentinelIn(tokenizer, 1) < first ? -1 : 1;
    int count = 0;
    while (first >= 0
        && count < T5_SENTINELS
        && sentinelIn(tokenizer, count) == Math.max(0, first + step * count)) {
      count++;
    }
    return new TokenMarks(
        tokenizer.vocabularySize(),
        special.mask(),
        special.begin(),
        special.end(),
        first,
        count,
        step,
        tokenizer.prefix(),
        tokenizer.suffix());
  }

  /** Returns the same marks with other tokens before a text. */
  public TokenMarks withPrefix(int[] other) {
    return new TokenMarks(
        vocabularySize, mask, begin, end, firstSentinel, sentinels, sentinelStep, other, suffix);
  }

  private static int sentinelIn(TextTokenizer tokenizer, int span) {
    int[] ids = tokenizer.encode("<extra_id_" + span + ">");
    return ids.length == 1 && ids[0] != tokenizer.special().unknown() ? ids[0] : SpecialTokens.NONE;
  }

  /** Tokens put around a text that stands alone. */
  int around() {
    return prefix.length + suffix.length;
  }
}
