package io.tributary.common.job;

import static io.tributary.common.scores.ClassCounts.firstRanked;
import static io.tributary.common.scores.ClassCounts.histogram;

import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.scores.ClassCounts;
import io.tributary.common.scores.ClassScores;
import io.tributary.common.scores.RankHistogram;
import io.tributary.common.tags.ThresholdCounts;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * What a model answered, as counts and sums: those of several sites add up exactly to those of all
 * their examples, in any order. {@link Scores} follow from them.
 *
 * @param counts of a classifier, for each class: its examples, how often it was the answer, how
 *     often rightly. Then for each class that has an AUC (of two the second alone): the examples of
 *     the other classes and then its own, by the probability that the model gave it, in {@link
 *     #STEPS} steps. Of a language model with a target, one number: the tokens that it had right.
 *     Of entities or several labels, for each type or label: how many are expected, predicted, and
 *     both; then the words or texts that are right
 * @param sums of a regression, in scaled units: of the squared errors, the labels, the squared
 *     labels; on texts also of the answers and the squared answers
 * @param ranks of a classifier: its examples by their log-odds, as docs/design/protocol.md has
 *     them; empty from an older site
 * @param byThreshold of several labels: the counts at other thresholds than a half, as that
 *     document has them; empty from an older site
 */
public record AnswerSums(
    List<Long> counts, List<BigDecimal> sums, List<Long> ranks, List<Long> byThreshold) {
  /** Of a model that is evaluated by its loss alone. */
  public static final AnswerSums NONE = new AnswerSums(List.of(), List.of());

  /** Steps in which probabilities are counted. */
  public static final int STEPS = ClassCounts.STEPS;

  private static final double MAX_SUM = 1e100;
  private static final int SUMS_OF_TEXTS = 5;

  /** Copies the lists. */
  public AnswerSums {
    counts = List.copyOf(counts);
    sums = List.copyOf(sums);
    ranks = ranks == null ? List.of() : List.copyOf(ranks);
    byThreshold = byThreshold == null ? List.of() : List.copyOf(byThreshold);
  }

  /** Without log-odds. */
  public AnswerSums(List<Long> counts, List<BigDecimal> sums) {
    this(counts, sums, List.of(), List.of());
  }

  /** The same with these log-odds. */
  public AnswerSums withRanks(List<Long> others) {
    return new AnswerSums(counts, sums, others, byThreshold);
  }

  /**
   * The numbers of a report.
   *
   * @throws IllegalArgumentException if a sum is no number
   */
  public static AnswerSums of(List<Long> counts, List<Double> sums) {
    Checks.range("the number of answer_sums", sums.size(), 0, SUMS_OF_TEXTS);
    sums.forEach(sum -> Checks.range("a sum of answers", sum, -MAX_SUM, MAX_SUM));
    return new AnswerSums(counts, sums.stream().map(BigDecimal::new).toList());
  }

  /** Counts a classifier's answers. */
  public static final class Counter {
    private final long[] counts;
    private final RankHistogram.Counter ranks = new RankHistogram.Counter();

    /** No answer yet. */
    public Counter(int classes) {
      counts = new long[length(classes)];
    }

    /** Adds one example of a class, with the probability that the model gave each class. */
    public void add(int label, double[] probabilities) {
      int classes = probabilities.length;
      ClassCounts.tally(counts, label, probabilities);
      for (int c = firstRanked(classes); c < classes; c++) {
        int step = Math.min(STEPS - 1, (int) (probabilities[c] * STEPS));
        counts[histogram(classes, c) + (c == label ? STEPS : 0) + step]++;
        ranks.add(c, c == label, probabilities);
      }
    }

    /** All that was added. */
    public AnswerSums sums() {
      return new AnswerSums(
          Arrays.stream(counts).boxed().toList(), List.of(), ranks.counts(), List.of());
    }
  }

  /** The first of the most probable classes. */
  public static int mostProbable(double[] probabilities) {
    return ClassCounts.mostProbable(probabilities);
  }

  public static int sumsOfRegression(JobSpec job) {
    return job.data().features() == null ? SUMS_OF_TEXTS : 3;
  }

  private static int length(int classes) {
    return histogram(classes, classes);
  }

  /**
   * Checks a site's report.
   *
   * @throws IllegalArgumentException if no model of the job can have answered so
   */
  public void requirePossible(JobSpec job, long examples) {
    if (!equals(NONE) && !isPossible(job, examples)) {
      throw new IllegalArgumentException(
          "answer_counts and answer_sums are not those of " + examples + " examples of this job");
    }
  }

  private boolean isPossible(JobSpec job, long examples) {
    if (!byThreshold.isEmpty()
        && (job.objective() != Objective.MULTI_LABEL
            || !new ThresholdCounts(byThreshold)
                .arePossible(job.data().classes().size(), examples))) {
      return false;
    }
    if (job.countsRightTokens()) {
      return sums.isEmpty()
          && ranks.isEmpty()
          && counts.size() == 1
          && counts.get(0) >= 0
          && counts.get(0) <= examples;
    }
    if (job.objective().scoredByF1()) {
      return sums.isEmpty()
          && ranks.isEmpty()
          && new Matches(job.objective(), job.data().classes(), counts).arePossible(examples);
    }
    if (job.objective() == Objective.REGRESSION) {
      return counts.isEmpty()
          && ranks.isEmpty()
          && sums.size() == sumsOfRegression(job)
          && sums.get(0).signum() >= 0
          && sums.get(2).signum() >= 0;
    }
    int classes = job.data().classNames() == null ? 0 : job.data().classNames().size();
    if (!sums.isEmpty()
        || counts.size() != length(classes)
        || counts.stream().anyMatch(count -> count < 0 || count > examples)) {
      return false;
    }
    for (int c = 0; c < classes; c++) {
      long own = counts.get(3 * c);
      int at = histogram(classes, c);
      if (counts.get(3 * c + 2) > Math.min(own, counts.get(3 * c + 1))
          || (c >= firstRanked(classes)
              && (sum(at, 1, STEPS) != examples - own || sum(at + STEPS, 1, STEPS) != own))) {
        return false;
      }
    }
    return sum(0, 3, classes) == examples
        && sum(1, 3, classes) == examples
        && (ranks.isEmpty()
            || new RankHistogram(ranks)
                .fits(
                    IntStream.range(0, classes).mapToLong(c -> counts.get(3 * c)).toArray(),
                    firstRanked(classes)));
  }

  private long sum(int from, int stride, int number) {
    return IntStream.range(0, number).mapToLong(i -> counts.get(from + i * stride)).sum();
  }

  /** Those of both sites' examples. */
  public AnswerSums plus(AnswerSums other) {
    if (equals(NONE)) {
      return other;
    }
    return new AnswerSums(
        IntStream.range(0, counts.size())
            .mapToObj(i -> counts.get(i) + other.counts.get(i))
            .toList(),
        IntStream.range(0, sums.size()).mapToObj(i -> sums.get(i).add(other.sums.get(i))).toList(),
        new RankHistogram(ranks).plus(new RankHistogram(other.ranks)).counts(),
        new ThresholdCounts(byThreshold).plus(new ThresholdCounts(other.byThreshold)).counts());
  }

  /** What follows for so many examples of a job; null of {@link #NONE}. */
  public Scores scores(JobSpec job, long examples) {
    if (job.objective().scoredByF1() && !equals(NONE)) {
      return scoresByF1(job.objective(), job.data().classes(), examples);
    }
    return sums.size() == SUMS_OF_TEXTS
        ? ofNumbers(job.model().head().spread(), examples)
        : scores(job.data(), examples);
  }

  /** The same at a fitted threshold, or with null at a half. */
  public Scores scores(JobSpec job, long examples, Double threshold) {
    Scores scores = scoresAt(job, examples, threshold);
    return byThreshold.isEmpty()
        ? scores
        : Kinds.with(
            scores,
            "thresholds",
            new ThresholdCounts(byThreshold)
                .ranking(examples * job.data().classes().size())
                .thresholds());
  }

  private Scores scoresAt(JobSpec job, long examples, Double threshold) {
    if (threshold == null || byThreshold.isEmpty()) {
      return scores(job, examples);
    }
    boolean byLabel = job.data().classes().size() <= ThresholdCounts.MAX_LABELS;
    Scores scores =
        new Matches(
                job.objective(),
                byLabel ? job.data().classes() : List.of("all"),
                new ThresholdCounts(byThreshold).at(threshold))
            .scores(examples);
    return Kinds.with(
        byLabel ? scores : Kinds.with(Kinds.with(scores, "by-class", null), "macro-f1", null),
        "threshold",
        threshold);
  }

  /** The same for a model of entities or of several labels, with these classes. */
  public Scores scoresByF1(Objective objective, List<String> classes, long examples) {
    return new Matches(objective, classes, counts).scores(examples);
  }

  /** The same for a table, a classifier or a language model, whose data rules say enough. */
  public Scores scores(DataRules data, long examples) {
    if (equals(NONE)) {
      return null;
    }
    if (counts.size() == 1) {
      double accuracy = counts.get(0).doubleValue() / examples;
      return new Scores(
          examples, accuracy, null, null, null, null, null, null, null, null, null, null, null,
          null, null, null, null, null, null, null, null, null, null, null, null);
    }
    return sums.isEmpty()
        ? ofClasses(data.classNames(), examples)
        : ofNumbers(data.label().column().spread(), examples);
  }

  private Scores ofNumbers(double spread, long examples) {
    double error = sums.get(0).doubleValue() / examples;
    double mean = sums.get(1).doubleValue() / examples;
    double square = sums.get(2).doubleValue() / examples;
    double variance = Math.max(0, square - mean * mean);
    boolean varies = variance > 1e-12 * Math.max(square, 1e-12); // beyond rounding
    return new Scores(
        examples,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        spread * Math.sqrt(error),
        varies ? 1 - error / variance : null,
        spread * Math.sqrt(variance),
        varies && sums.size() == SUMS_OF_TEXTS
            ? correlation(error, mean, variance, examples)
            : null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null);
  }

  /**
   * The variance of the errors is that of the labels and of the answers, less twice their
   * covariance.
   */
  private Double correlation(double error, double labelMean, double labelVariance, long examples) {
    double mean = sums.get(3).doubleValue() / examples;
    double square = sums.get(4).doubleValue() / examples;
    double variance = square - mean * mean;
    if (variance <= 1e-12 * Math.max(square, 1e-12)) {
      return null;
    }
    double covariance =
        (labelVariance + variance - error + (mean - labelMean) * (mean - labelMean)) / 2;
    return Math.max(-1, Math.min(1, covariance / Math.sqrt(labelVariance * variance)));
  }

  private Scores ofClasses(List<String> names, long examples) {
    ClassScores of = new ClassCounts(counts, ranks).scores(names, examples);
    return new Scores(
        examples,
        of.accuracy(),
        of.balancedAccuracy(),
        of.macroF1(),
        of.auc(),
        of.majority(),
        of.majorityAccuracy(),
        of.onlyAnswer(),
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        of.accuracyInterval(),
        of.aucInterval(),
        of.majorityP(),
        of.calibration(),
        null,
        of.brier(),
        of.averagePrecision(),
        of.thresholds());
  }
}
