package io.tributary.common.analysis;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;

/** A site's answer: words, which are integers that the coordinator adds place by place. */
public final class SumWriter {
  /** No word is larger than 2 to this power, so the sum of a thousand sites fits a long. */
  public static final int WORD_BITS = 52;

  /** Words of a real number: from the square of 1e-15, with all its digits, up to 1e42. */
  public static final int REAL_WORDS = 6;

  /** Binary places of a real number. */
  static final int REAL_PLACES = 170;

  static final BigDecimal ONE = new BigDecimal(BigInteger.ONE.shiftLeft(REAL_PLACES));

  private final long[] words;
  private int at;

  /** So many zeros. */
  public SumWriter(int count) {
    words = new long[count];
  }

  /** Writes one word. */
  public void whole(long value) {
    if (value > 1L << WORD_BITS || value < -(1L << WORD_BITS)) {
      throw tooLarge();
    }
    words[at++] = value;
  }

  /** Writes a word for each. */
  public void wholes(long[] values) {
    for (long value : values) {
      whole(value);
    }
  }

  /** Writes one word, whose sum says for how many sites something holds. */
  public void flag(boolean holds) {
    whole(holds ? 1 : 0);
  }

  /** Leaves words at zero, such as those that belong to other sites. */
  public void skip(int count) {
    at += count;
  }

  /** Writes {@link #REAL_WORDS} words. */
  public void real(double value) {
    if (!Double.isFinite(value)) {
      throw tooLarge();
    }
    exact(new BigDecimal(value));
  }

  /** Writes a real number for each. */
  public void reals(double[] values) {
    for (double value : values) {
      real(value);
    }
  }

  void exact(BigDecimal value) {
    BigInteger fixed = value.multiply(ONE).setScale(0, RoundingMode.HALF_EVEN).toBigInteger();
    if (fixed.bitLength() > REAL_WORDS * WORD_BITS) {
      throw tooLarge();
    }
    // Digits around zero: else the sum of the highest word would count the sites with a negative
    // value.
    for (int i = 1; i < REAL_WORDS; i++) {
      long digit = (fixed.longValue() << (Long.SIZE - WORD_BITS)) >> (Long.SIZE - WORD_BITS);
      whole(digit);
      fixed = fixed.subtract(BigInteger.valueOf(digit)).shiftRight(WORD_BITS);
    }
    whole(fixed.longValueExact());
  }

  private static SumsRefusedException tooLarge() {
    return new SumsRefusedException(
        "a sum is too large to be sent exactly: look for values in a wrong unit");
  }

  /** All words; not a copy. */
  public long[] words() {
    return words;
  }
}
