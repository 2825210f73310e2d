package io.tributary.common.program;

import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.scores.ClassCounts;
import io.tributary.common.scores.RankHistogram;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * A table model's validation, in words that add up under secure aggregation.
 *
 * @param scored the examples of the sites whose policy lets their scores leave
 */
public record SummedScores(double loss, long examples, long scored, AnswerSums answers) {
  /** That of a site in the record of such a validation. */
  public static final String STATE = "summed";

  /** The reason in such a record. */
  public static final String REASON = "summed by secure aggregation";

  private static final int SUMS_OF_A_NUMBER = 3;

  /** Each bin of log-odds has whether its scores differ, and two counts. */
  private static final int WORDS_OF_A_BIN = 3;

  private static int counts(int classes) {
    return ClassCounts.histogram(classes, classes);
  }

  private static int firstBin(int classes) {
    return ClassCounts.firstRanked(classes) * RankHistogram.bins(classes);
  }

  static int binWords(int classes) {
    return WORDS_OF_A_BIN * (classes * RankHistogram.bins(classes) - firstBin(classes));
  }

  /** A number has no classes. */
  public static int wordCount(int classes) {
    return 2 + (1 + SUMS_OF_A_NUMBER) * SumWriter.REAL_WORDS + counts(classes) + binWords(classes);
  }

  public long[] words(int classes) {
    SumWriter out = new SumWriter(wordCount(classes));
    out.real(loss);
    out.wholes(new long[] {examples, scored});
    out.reals(
        Arrays.copyOf(
            answers.sums().stream().mapToDouble(BigDecimal::doubleValue).toArray(),
            SUMS_OF_A_NUMBER));
    out.wholes(
        Arrays.copyOf(
            answers.counts().stream().mapToLong(count -> count).toArray(), counts(classes)));
    out.wholes(bins(answers.ranks(), classes));
    return out.words();
  }

  /** Spreads the bins that are not empty over all, so that those of the sites add up. */
  static long[] bins(List<Long> ranks, int classes) {
    long[] bins = new long[binWords(classes)];
    for (int i = 0; i < ranks.size(); i += WORDS_OF_A_BIN) {
      int at = WORDS_OF_A_BIN * ((int) (ranks.get(i) / 2) - firstBin(classes));
      bins[at] = ranks.get(i) % 2;
      bins[at + 1] = ranks.get(i + 1);
      bins[at + 2] = ranks.get(i + 2);
    }
    return bins;
  }

  static List<Long> ranks(long[] bins, int classes) {
    List<Long> ranks = new ArrayList<>();
    for (int at = 0; at < bins.length; at += WORDS_OF_A_BIN) {
      if (bins[at + 1] + bins[at + 2] != 0) {
        Collections.addAll(
            ranks,
            2L * (firstBin(classes) + at / WORDS_OF_A_BIN) + Long.signum(bins[at]),
            bins[at + 1],
            bins[at + 2]);
      }
    }
    return ranks;
  }

  public static SummedScores read(long[] words, int classes) {
    SumReader in = new SumReader(words);
    double loss = in.real();
    long examples = in.whole();
    long scored = in.whole();
    List<BigDecimal> sums =
        Arrays.stream(in.reals(SUMS_OF_A_NUMBER)).mapToObj(BigDecimal::new).toList();
    List<Long> counts = Arrays.stream(in.wholes(counts(classes))).boxed().toList();
    List<Long> ranks = ranks(in.wholes(binWords(classes)), classes);
    return new SummedScores(
        loss,
        examples,
        scored,
        scored == 0
            ? AnswerSums.NONE
            : new AnswerSums(counts, classes == 0 ? sums : List.of(), ranks, List.of()));
  }
}
