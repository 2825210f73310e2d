package io.tributary.common.head;

import io.tributary.common.analysis.SumFormat;
import java.util.Arrays;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;

/** The values in which a site sends its {@link HeadSums}. The rows of a large head take fewer. */
public final class HeadUpload {
  private final HeadShape shape;
  private final boolean census;
  private final SumFormat full;
  private final SumFormat brief;
  private final int fullWords;

  public HeadUpload(HeadShape shape, boolean census, int sites) {
    this.shape = shape;
    this.census = census;
    this.full = new SumFormat(sites);
    this.brief = new SumFormat(sites, HeadSums.SHORT_BITS);
    this.fullWords = HeadSums.wordCount(shape, census) - HeadSums.shortWords(shape);
  }

  public int count() {
    return Math.addExact(full.values(fullWords), brief.values(HeadSums.shortWords(shape)));
  }

  /** Gives one value after the other, and then zeros. */
  public LongSupplier values(HeadSums sums) {
    long[] words = sums.words();
    return new LongSupplier() {
      private long[] values = full.split(Arrays.copyOf(words, fullWords));
      private int nextWord = fullWords;
      private int next;

      @Override
      public long getAsLong() {
        if (next == values.length) {
          values = brief.split(Arrays.copyOfRange(words, nextWord, nextWord + shape.row(1)));
          nextWord = Math.min(words.length, nextWord + shape.row(1));
          next = 0;
        }
        return values[next++];
      }
    };
  }

  /** Reads the total, given the sum of each value. */
  public HeadSums total(IntToLongFunction sums) {
    return HeadSums.read(
        shape,
        census,
        word ->
            word < fullWords
                ? full.join(sums, full.values(word))
                : brief.join(sums, full.values(fullWords) + brief.values(word - fullWords)));
  }
}
