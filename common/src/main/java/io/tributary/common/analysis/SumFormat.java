package io.tributary.common.analysis;

import io.tributary.common.algorithm.MaskFormat;
import java.util.Arrays;
import java.util.function.IntToLongFunction;

/**
 * How words are sent: cut into limbs that are small enough for a masked sum, with or without masks.
 */
public final class SumFormat {
  /** Most sites whose words add up within a long. */
  public static final int MAX_SITES = 1_000;

  /** Most words of an answer. */
  public static final int MAX_WORDS = 1 << 24;

  private final MaskFormat masks;
  private final int limbBits; // with the sign
  private final int limbs;

  /** The format for sums of so many sites. */
  public SumFormat(int sites) {
    this(sites, SumWriter.WORD_BITS);
  }

  /** The same for words that are at most 2 to this power. */
  public SumFormat(int sites, int wordBits) {
    masks = MaskFormat.forBounds(sites, 1, 1);
    limbBits = masks.scaleBits() + 1;
    limbs = wordBits / limbBits + 1;
  }

  /** The numbers in which limbs are masked and added. */
  public MaskFormat masks() {
    return masks;
  }

  /** How many values are sent for so many words. */
  public int values(int words) {
    return words * limbs;
  }

  /** The values of an answer: the lowest limb of each word first. */
  public long[] split(long[] words) {
    long[] values = new long[values(words.length)];
    for (int i = 0; i < words.length; i++) {
      long rest = words[i];
      for (int limb = 0; limb < limbs; limb++) {
        long digit =
            limb == limbs - 1 ? rest : (rest << (Long.SIZE - limbBits)) >> (Long.SIZE - limbBits);
        values[i * limbs + limb] = digit;
        rest = (rest - digit) >> limbBits;
      }
    }
    return values;
  }

  /** The sums of words, from the sums of their values. */
  public long[] join(long[] values) {
    long[] words = new long[values.length / limbs];
    Arrays.setAll(words, word -> join(index -> values[index], values(word)));
    return words;
  }

  /** The sum of the word whose values begin at this index. */
  public long join(IntToLongFunction values, int first) {
    long word = 0;
    for (int limb = 0; limb < limbs; limb++) {
      word += values.applyAsLong(first + limb) << (limb * limbBits);
    }
    return word;
  }
}
