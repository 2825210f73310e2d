package io.tributary.common.head;

import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.privacy.NoisySum;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** The integers in which a site sends its {@link NoisyHeadSums}, for a sum of so many sites. */
public record NoisyUpload(HeadShape shape, int sites, Form form) {
  /** How the noisy sums are sent. All other words are always sent as digits. */
  public enum Form {
    /**
     * The sum of each digit opens, which shows a site's carries. So it needs the site's whole
     * noise.
     */
    DIGITS,
    /** Each is one integer, in the units of its noise, so that only its total opens. */
    WHOLE
  }

  /** A whole value is never cut to a bound, since that would show it as a carry does. */
  public MaskFormat masks() {
    MaskFormat masks = new SumFormat(sites).masks();
    return form == Form.DIGITS
        ? masks
        : new MaskFormat(masks.gapBits(), masks.scaleBits(), 1, sites);
  }

  /**
   * A larger site shrinks its sums to those of so many records. The total then fits half of a
   * masked integer, and the noise has the rest.
   */
  public int maxRecords() {
    return form == Form.DIGITS ? Integer.MAX_VALUE : 1 << (masks().scaleBits() - places());
  }

  private int places() {
    return Math.getExponent(NoisySum.scale(ClippedSums.length(shape)));
  }

  private boolean isWhole(int word) {
    return form == Form.WHOLE && NoisyHeadSums.isNoisy(shape, word);
  }

  public int count(boolean census) {
    int whole = form == Form.WHOLE ? ClippedSums.length(shape) : 0;
    return whole + new SumFormat(sites).values(NoisyHeadSums.wordCount(shape, census) - whole);
  }

  /** Returns the digits, and then the whole values. */
  public long[] values(NoisyHeadSums sums) {
    long[] words = sums.words();
    int zeros = NoisyHeadSums.PLACES - places();
    long[] inDigits =
        IntStream.range(0, words.length)
            .filter(i -> !isWhole(i))
            .mapToLong(i -> words[i])
            .toArray();
    return LongStream.concat(
            LongStream.of(new SumFormat(sites).split(inDigits)),
            IntStream.range(0, words.length)
                .filter(this::isWhole)
                .mapToLong(i -> words[i] >> zeros))
        .toArray();
  }

  /** Reads the total of the sites' {@link #values}. */
  public NoisyHeadSums read(boolean census, long[] total) {
    SumFormat format = new SumFormat(sites);
    int zeros = NoisyHeadSums.PLACES - places();
    long[] words = new long[NoisyHeadSums.wordCount(shape, census)];
    int joined = 0;
    int whole = total.length - ClippedSums.length(shape);
    for (int i = 0; i < words.length; i++) {
      words[i] =
          isWhole(i)
              ? total[whole++] << zeros
              : format.join(at -> total[at], format.values(joined++));
    }
    return NoisyHeadSums.read(shape, census, words);
  }
}
