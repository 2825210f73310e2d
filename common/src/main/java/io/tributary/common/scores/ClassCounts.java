package io.tributary.common.scores;

import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.commons.math3.special.Beta;
import org.apache.commons.math3.special.Erf;
import org.jspecify.annotations.Nullable;

/**
 * A classifier's answers, laid out as in {@code AnswerSums}. With ranks, the steps of probability
 * may be absent.
 */
public record ClassCounts(List<Long> counts, List<Long> ranks) {
  /** Steps in which probabilities are counted. */
  public static final int STEPS = 100;

  /** With more classes a report would be long: they get no AUC. */
  private static final int MAX_RANKED_CLASSES = 100;

  /** The first class that has an AUC. */
  public static int firstRanked(int classes) {
    return classes == 2 ? 1 : classes > MAX_RANKED_CLASSES ? classes : 0;
  }

  /** Where the steps of a class begin among the counts. */
  public static int histogram(int classes, int of) {
    return 3 * classes + 2 * STEPS * (of - firstRanked(classes));
  }

  /** Counts an example, its answer, and whether that is right. */
  public static void tally(long[] counts, int label, double[] probabilities) {
    int answer = mostProbable(probabilities);
    counts[3 * label]++;
    counts[3 * answer + 1]++;
    counts[3 * label + 2] += answer == label ? 1 : 0;
  }

  /** The first of the most probable classes. */
  public static int mostProbable(double[] probabilities) {
    int answer = 0;
    for (int c = 1; c < probabilities.length; c++) {
      answer = probabilities[c] > probabilities[answer] ? c : answer;
    }
    return answer;
  }

  /**
   * McNemar's exact two-sided test, by the pairs in which only the one or only the other is right.
   */
  public static double mcNemarP(long one, long other) {
    return Math.abs(one - other) <= 1
        ? 1
        : Math.min(
            1,
            2
                * Beta.regularizedBeta(
                    0.5, (double) Math.max(one, other), Math.min(one, other) + 1.0));
  }

  /** The two-sided test of a difference that is normal with this standard error. */
  public static double normalP(double difference, double error) {
    return difference == 0 ? 1 : Erf.erfc(Math.abs(difference) / error / Math.sqrt(2));
  }

  /** What follows for so many examples of these classes. */
  public ClassScores scores(List<String> names, long examples) {
    return scores(names, examples, 1, Auc::meanInterval);
  }

  /**
   * The same, with no calibration group or count at a threshold below the least cell. Trees' scores
   * are part of their result's digest, so they keep the AUC's wider interval.
   */
  public ClassScores scoresOfTrees(List<String> names, long examples, int leastCell) {
    return scores(names, examples, leastCell, Auc::meanOfIntervals);
  }

  private ClassScores scores(
      List<String> names,
      long examples,
      int leastCell,
      Function<List<Auc>, @Nullable Interval> aucInterval) {
    int classes = names.size();
    DoubleSummaryStatistics recall = new DoubleSummaryStatistics();
    List<Auc> auc = new ArrayList<>();
    List<Ranking> rankings = new ArrayList<>();
    List<Ranking.Bin> allBins = new ArrayList<>();
    double f1 = 0;
    int occurring = 0;
    int frequent = 0;
    String onlyAnswer = null;
    for (int c = 0; c < classes; c++) {
      long own = counts.get(3 * c);
      long answered = counts.get(3 * c + 1);
      double right = counts.get(3 * c + 2).doubleValue();
      frequent = own > counts.get(3 * frequent) ? c : frequent;
      onlyAnswer = answered == examples ? names.get(c) : onlyAnswer;
      occurring += own + answered > 0 ? 1 : 0;
      if (own > 0) {
        recall.accept(right / own);
        f1 += 2 * right / (own + answered);
      }
      List<Ranking.Bin> bins = c >= firstRanked(classes) ? bins(c, classes) : List.of();
      allBins.addAll(bins);
      if (c >= firstRanked(classes) && own > 0 && own < examples) {
        auc.add(ranked(c, classes).auc(c, classes));
        rankings.add(Ranking.of(bins));
      }
    }
    long allRight = IntStream.range(0, classes).mapToLong(c -> counts.get(3 * c + 2)).sum();
    long bothRight = counts.get(3 * frequent + 2); // the model, and who always answers that class
    double accuracy = (double) allRight / examples;
    Ranking pooled = Ranking.of(allBins);
    Calibration calibration = pooled.calibration(names, true, true, leastCell);
    Double brier = pooled.brier();
    return new ClassScores(
        examples,
        accuracy,
        recall.getAverage(),
        f1 / Math.max(1, occurring),
        Auc.mean(auc),
        names.get(frequent),
        (double) counts.get(3 * frequent) / examples,
        onlyAnswer,
        Interval.wilson(accuracy, (double) examples),
        aucInterval.apply(auc),
        mcNemarP(allRight - bothRight, counts.get(3 * frequent) - bothRight),
        calibration,
        brier == null ? null : brier * (classes - firstRanked(classes)),
        Ranking.averagePrecision(rankings),
        calibration == null ? null : ThresholdTable.of(pooled, calibration.groups(), leastCell));
  }

  private List<Ranking.Bin> bins(int c, int classes) {
    int at = histogram(classes, c);
    return ranks.isEmpty()
        ? IntStream.range(0, STEPS)
            .mapToObj(step ->
                new Ranking.Bin(
                    Ranking.logit((double) step / STEPS),
                    Ranking.logit((step + 1.0) / STEPS),
                    false,
                    counts.get(at + step),
                    counts.get(at + STEPS + step)))
            .toList()
        : new RankHistogram(ranks).binsOf(c, classes);
  }

  private RankHistogram ranked(int c, int classes) {
    int at = histogram(classes, c);
    return ranks.isEmpty()
        ? RankHistogram.ofSteps(
            c, classes, counts.subList(at, at + STEPS), counts.subList(at + STEPS, at + 2 * STEPS))
        : new RankHistogram(ranks);
  }
}
