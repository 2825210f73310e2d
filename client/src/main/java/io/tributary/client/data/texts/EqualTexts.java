package io.tributary.client.data.texts;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.LongBinaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** The texts of a row that have exact copies. They are compared where their hashes are equal. */
public final class EqualTexts {
  private static final long FNV_OFFSET = 0xCBF29CE484222325L;
  private static final long FNV_PRIME = 0x100000001B3L;

  /** Only the beginning of a long text is hashed. */
  private static final int MAX_HASHED = 1 << 16;

  private final TokenRow row;
  private final List<TextRange> texts;
  private final int[] originals; // of each text: the first that equals it

  public EqualTexts(TokenRow row) {
    this.row = row;
    this.texts = row.texts();
    this.originals = new int[texts.size()];
    long[] sorted = new long[originals.length];
    Arrays.setAll(sorted, text -> ((long) hash(texts.get(text)) << Integer.SIZE) | text);
    Arrays.sort(sorted);
    List<Integer> sameHash = new ArrayList<>();
    for (int i = 0; i < sorted.length; i++) {
      if (i > 0 && sorted[i] >> Integer.SIZE != sorted[i - 1] >> Integer.SIZE) {
        sameHash.clear();
      }
      int text = (int) sorted[i];
      originals[text] =
          sameHash.stream()
              .filter(other -> equal(texts.get(other), texts.get(text)))
              .findFirst()
              .orElse(text);
      if (originals[text] == text) {
        sameHash.add(text);
      }
    }
  }

  private int hash(TextRange text) {
    long hash = FNV_OFFSET + text.end() - text.start();
    for (long i = text.start(); i < Math.min(text.end(), text.start() + MAX_HASHED); i++) {
      hash = (hash ^ row.token(i)) * FNV_PRIME;
    }
    return Long.hashCode(hash);
  }

  private boolean equal(TextRange one, TextRange other) {
    long length = one.end() - one.start();
    boolean same = length == other.end() - other.start();
    for (long at = 0; same && at < length; at += MAX_HASHED) {
      long count = Math.min(MAX_HASHED, length - at);
      same = Arrays.equals(tokens(one.start() + at, count), tokens(other.start() + at, count));
    }
    return same;
  }

  private int[] tokens(long first, long count) {
    return LongStream.range(first, first + count).mapToInt(row::token).toArray();
  }

  /** Counts the texts that equal an earlier one. */
  public int count() {
    return (int)
        IntStream.range(0, originals.length).filter(text -> originals[text] != text).count();
  }

  /** Returns the texts with held-out tokens of which a copy is trained on, ascending. */
  public int[] acrossSplit(LongBinaryOperator heldOutWithin) {
    int[] trainedCopies = new int[originals.length];
    BitSet trained = new BitSet();
    BitSet heldOut = new BitSet();
    for (int i = 0; i < originals.length; i++) {
      TextRange text = texts.get(i);
      long held = heldOutWithin.applyAsLong(text.start(), text.end());
      heldOut.set(i, held > 0);
      trained.set(i, held < text.end() - text.start());
      trainedCopies[originals[i]] += trained.get(i) ? 1 : 0;
    }
    return heldOut.stream()
        .filter(i -> trainedCopies[originals[i]] > (trained.get(i) ? 1 : 0))
        .toArray();
  }
}
