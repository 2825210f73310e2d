package io.tributary.training.scoring;

/**
 * How often each record counts in up to 16 resamples, with four counts in a long. One walk through
 * a class's ranking then serves them all, and those walks are most of a bootstrap's work.
 */
final class PackedWeights {
  static final int RESAMPLES = 16;

  private static final int FIELD = 0xffff;

  private final long[] words; // four for each record
  private final int resamples;
  private final int maxRun; // of additions that cannot overflow a field

  PackedWeights(int[][] weights) {
    resamples = weights.length;
    words = new long[4 * weights[0].length];
    int max = 1;
    for (int r = 0; r < resamples; r++) {
      for (int record = 0; record < weights[r].length; record++) {
        words[4 * record + r / 4] |= (long) weights[r][record] << (r % 4 * Character.SIZE);
        max = Math.max(max, weights[r][record]);
      }
    }
    maxRun = FIELD / max;
  }

  /**
   * Returns for each resample the summed weight of each cell, where example i has records[i] and
   * cells[i].
   */
  long[][] sums(int[] records, int[] cells, int cellCount) {
    long[][] sums = new long[resamples][cellCount];
    for (int at = 0; at < cells.length; ) {
      int cell = cells[at];
      int end = Math.min(cells.length, at + maxRun);
      long a = 0;
      long b = 0;
      long c = 0;
      long d = 0;
      do {
        int first = 4 * records[at++];
        a += words[first];
        b += words[first + 1];
        c += words[first + 2];
        d += words[first + 3];
      } while (at < end && cells[at] == cell);
      for (int r = 0; r < resamples; r++) {
        long word = r < 4 ? a : r < 8 ? b : r < 12 ? c : d;
        sums[r][cell] += (word >>> (r % 4 * Character.SIZE)) & FIELD;
      }
    }
    return sums;
  }
}
