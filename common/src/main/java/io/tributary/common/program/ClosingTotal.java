package io.tributary.common.program;

import io.tributary.common.analysis.SumFormat;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.SumsRefusedException;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.masks.SummedValues;
import io.tributary.common.scores.ClassCounts;
import io.tributary.common.tags.TagSet;
import io.tributary.common.tags.ThresholdCounts;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/**
 * The masked sum of the sites' answers with which a job ends. There is only one, because the counts
 * of classes do not depend on the model: two totals, one without some site, would give that site's.
 *
 * <p>It is no step of the ledger, since only the evaluations tell which model the job keeps.
 */
@NullMarked
public final class ClosingTotal {
  /** The round of its masks. Members open one set a round, and none after a later one. */
  public static final int ROUND = Integer.MAX_VALUE;

  /** A site's part must fit into one control frame, with the trailer of its masks. */
  private static final int MAX_BYTES = 900_000;

  private final SumFormat format;
  private final int sums;
  private final int wideCounts; // of several limbs; each value of a histogram has only one
  private final int steps;
  private final int thresholds;
  private final int rankedClasses;

  private ClosingTotal(JobSpec job) {
    Objective objective = job.objective();
    List<String> names = job.data().classNames() == null ? List.of() : job.data().classNames();
    int classes =
        objective == Objective.TOKEN_CLASSIFICATION
            ? new TagSet(names).types().size()
            : names.size();
    format = new SumFormat(RoundProgram.of(job).maxSites());
    sums = objective == Objective.REGRESSION ? AnswerSums.sumsOfRegression(job) : 0;
    wideCounts = 3 * classes + (objective.scoredByF1() ? 1 : 0);
    rankedClasses = objective.scoredByF1() ? 0 : classes;
    steps = ClassCounts.histogram(rankedClasses, rankedClasses) - 3 * rankedClasses;
    thresholds = objective == Objective.MULTI_LABEL ? ThresholdCounts.length(classes) : 0;
  }

  /** Empty unless the job ends with such a total. A pooled table's exchanges have their own. */
  public static Optional<ClosingTotal> of(JobSpec job) {
    return job.masksUpdates()
            && job.privacy().leastCell() != null
            && !Trait.POOLED_CELLS.holdsFor(job)
            && suits(job)
        ? Optional.of(new ClosingTotal(job)).filter(total -> total.values().bytes() <= MAX_BYTES)
        : Optional.empty();
  }

  /** Whether a job's sites have scores that leave only in such a total, if they require masks. */
  public static boolean suits(JobSpec job) {
    return !job.evaluatesOnTest()
        && !job.countsRightTokens()
        && (job.objective() == Objective.REGRESSION || job.data().classNames() != null);
  }

  private int wideWords() {
    return sums * SumWriter.REAL_WORDS + wideCounts;
  }

  public SummedValues values() {
    return new SummedValues(
        format.masks(),
        format.values(wideWords()) + steps + thresholds + SummedScores.binWords(rankedClasses));
  }

  /** Returns a site's values; empty if its answers lack a part, or are too large to add. */
  public Optional<long[]> part(AnswerSums answers) {
    long[] counts = longs(answers.counts());
    if (counts.length != wideCounts + steps
        || answers.sums().size() != sums
        || answers.byThreshold().size() != thresholds) {
      return Optional.empty();
    }
    SumWriter wide = new SumWriter(wideWords());
    try {
      wide.reals(answers.sums().stream().mapToDouble(BigDecimal::doubleValue).toArray());
      wide.wholes(Arrays.copyOf(counts, wideCounts));
    } catch (SumsRefusedException e) {
      return Optional.empty();
    }
    return Optional.of(
            List.of(
                    format.split(wide.words()),
                    Arrays.copyOfRange(counts, wideCounts, counts.length),
                    longs(answers.byThreshold()),
                    SummedScores.bins(answers.ranks(), rankedClasses))
                .stream()
                .flatMapToLong(LongStream::of)
                .toArray())
        .filter(all -> LongStream.of(all).allMatch(v -> v <= 1L << format.masks().scaleBits()));
  }

  /** Reads the sum of the sites' values. */
  public AnswerSums read(long[] total) {
    int at = format.values(wideWords());
    SumReader wide = new SumReader(format.join(Arrays.copyOf(total, at)));
    List<BigDecimal> reals = Arrays.stream(wide.reals(sums)).mapToObj(BigDecimal::new).toList();
    int firstBin = at + steps + thresholds;
    return new AnswerSums(
        LongStream.concat(
                LongStream.of(wide.wholes(wideCounts)), Arrays.stream(total, at, at + steps))
            .boxed()
            .toList(),
        reals,
        SummedScores.ranks(Arrays.copyOfRange(total, firstBin, total.length), rankedClasses),
        Arrays.stream(total, at + steps, firstBin).boxed().toList());
  }

  private static long[] longs(List<Long> values) {
    return values.stream().mapToLong(value -> value).toArray();
  }
}
