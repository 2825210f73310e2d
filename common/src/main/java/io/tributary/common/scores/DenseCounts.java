package io.tributary.common.scores;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** A classifier's answers in a fixed number of integers, which secure aggregation can add. */
public final class DenseCounts {
  /**
   * Of a bin: examples of other classes and of its own, and the sum and squares of their positions
   * in it, which tell whether they are tied.
   */
  private static final int BIN_WORDS = 4;

  private static final int POSITIONS = 256;

  private DenseCounts() {}

  /** How many integers there are. */
  public static int length(int classes) {
    return at(classes, classes, 0);
  }

  private static int at(int classes, int ranked, int bin) {
    return 3 * classes
        + BIN_WORDS
            * ((ranked - ClassCounts.firstRanked(classes)) * RankHistogram.bins(classes) + bin);
  }

  /** Counts one example. */
  public static void add(long[] words, int label, double[] probabilities) {
    int classes = probabilities.length;
    ClassCounts.tally(words, label, probabilities);
    for (int c = ClassCounts.firstRanked(classes); c < classes; c++) {
      int fine =
          RankHistogram.binOf(
              Ranking.logOdds(c, probabilities), RankHistogram.bins(classes) * POSITIONS);
      int at = at(classes, c, fine / POSITIONS);
      long position = fine % POSITIONS;
      words[at + (c == label ? 1 : 0)]++;
      words[at + 2] += position;
      words[at + 3] += position * position;
    }
  }

  /** Drops the empty bins. */
  public static ClassCounts sparse(long[] words, int classes) {
    List<Long> ranks = new ArrayList<>();
    long place = (long) ClassCounts.firstRanked(classes) * RankHistogram.bins(classes);
    for (int at = 3 * classes; at < words.length; at += BIN_WORDS, place++) {
      long count = words[at] + words[at + 1];
      if (count > 0) {
        boolean tied = words[at + 2] / count * words[at + 2] == words[at + 3];
        Collections.addAll(ranks, 2 * place + (tied ? 0 : 1), words[at], words[at + 1]);
      }
    }
    return new ClassCounts(Arrays.stream(words, 0, 3 * classes).boxed().toList(), ranks);
  }
}
