package io.tributary.coordinator.round;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.SiteBound;
import io.tributary.common.config.Checks;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Statistics;
import io.tributary.common.scores.ComparisonCounts;
import io.tributary.common.scores.RightAnswers;
import java.util.List;
import java.util.Map;

/**
 * A loss on held-out examples as a sum, so that the losses of sites add up to the loss on their
 * union.
 *
 * @param lossTotal sum over the examples of −ln p(answer), at least 0; at most {@link #MAX_LOSS} an
 *     example is kept
 * @param exampleCount number of predictions, at least 1
 * @param answers what the model answered, if the site has said
 * @param statistics of a job that asks for them; else null
 * @param privacy of a private job, if the site has sent it; else null
 * @param rightAnswers of conversations, if the site has said; else null
 * @param mainScore by its key, or empty, if the site keeps its answers to itself; else null
 * @param comparison of a job that compares models; else null
 */
public record HeldOutLoss(
    double lossTotal,
    long exampleCount,
    AnswerSums answers,
    Statistics statistics,
    Privacy privacy,
    RightAnswers rightAnswers,
    Map<String, Double> mainScore,
    ComparisonCounts comparison) {
  /** What the protocol's {@code PrivateReport} says. */
  public record Privacy(
      boolean persons,
      double scoreTotal,
      double scoreNoise,
      List<Double> renyiCosts,
      List<Double> rankedPairs) {
    public Privacy {
      Checks.range("score_total", scoreTotal, -MAX_LOSS, MAX_LOSS);
      Checks.range("score_noise", scoreNoise, 0, MAX_LOSS);
      rankedPairs.forEach(sum -> Checks.range("ranked_pairs", sum, -MAX_LOSS, MAX_LOSS));
      renyiCosts.forEach(cost -> Checks.range("renyi_costs", cost, 0, MAX_LOSS));
    }
  }

  /**
   * A higher loss counts as this much, which keeps sums finite. A loss has the user's unit, so no
   * lower bound would do. Refused, it would leave the loss to whoever claims a low one.
   */
  public static final double MAX_LOSS = 1e30;

  /** Most held-out examples of one site; keeps sums over sites far from overflow. */
  public static final long MAX_EXAMPLE_COUNT = 1L << 48;

  /** Checks that it can be a measurement, so that one lying site cannot poison the sum. */
  public HeldOutLoss {
    if (exampleCount < 1 || exampleCount > MAX_EXAMPLE_COUNT) {
      throw new IllegalArgumentException(
          "example_count is " + exampleCount + ": it must be between 1 and " + MAX_EXAMPLE_COUNT);
    }
    if (!(lossTotal >= 0)) {
      throw new IllegalArgumentException("loss_total is " + lossTotal + ": it must be at least 0");
    }

    if (rightAnswers != null && rightAnswers.total() > exampleCount) {
      throw new IllegalArgumentException(
          "whole_answers is " + rightAnswers.total() + ": it must be at most example_count");
    }
    lossTotal = Math.min(lossTotal, MAX_LOSS * exampleCount);
  }

  /** A loss alone. */
  public HeldOutLoss(double lossTotal, long exampleCount) {
    this(lossTotal, exampleCount, AnswerSums.NONE, null, null, null, null, null);
  }

  /** A site's loss counts up to so many times the median site's. */
  private static final double MOST_MEDIANS = 3;

  /**
   * The loss of several sites.
   *
   * @param lossTotal as far as each site's counts
   * @param exampleCount as far as each site's count
   */
  public record Sum(double lossTotal, long exampleCount) {
    /** The mean loss of an example. */
    public double loss() {
      return lossTotal / exampleCount;
    }
  }

  /** The true loss on all the sites' examples, which is the one that people are shown. */
  public static Sum union(List<HeldOutLoss> reports) {
    return together(reports, Double.POSITIVE_INFINITY);
  }

  /**
   * The loss that chooses a job's best round, within its bounds on sites. Its cohort bounds them
   * however few have reported, and so does their own number.
   *
   * @param reports in an order that depends on nothing but the sites
   */
  public static Sum together(List<HeldOutLoss> reports, JobSpec job) {
    boolean few = Math.max(job.round().cohort(), reports.size()) < AggregationRules.FEWEST_BOUNDED;
    return together(
        reports,
        few ? Double.POSITIVE_INFINITY : job.aggregation().rule().maxReportShare(),
        job.protectsRecords());
  }

  /**
   * The loss of several sites together: on the union of their examples, but that no site counts for
   * more than a share of them, nor with more than {@link #MOST_MEDIANS} an example. Without these
   * bounds one lying site would choose the best round.
   *
   * @param reports in an order that depends on nothing but the sites
   * @param share infinite for the plain union
   */
  static Sum together(List<HeldOutLoss> reports, double share) {
    return together(reports, share, false);
  }

  /** Noisy losses are not cut to a multiple of their median, which may be 0. */
  private static Sum together(List<HeldOutLoss> reports, double share, boolean noisy) {
    long[] exampleCounts = reports.stream().mapToLong(HeldOutLoss::exampleCount).toArray();
    long mostExamples = SiteBound.mostWeight(exampleCounts, share);
    double mostLoss =
        SiteBound.mostOf(
            reports.stream().mapToDouble(HeldOutLoss::loss).toArray(),
            exampleCounts,
            Double.isInfinite(share) || noisy ? Double.POSITIVE_INFINITY : MOST_MEDIANS);
    double loss = 0;
    long examples = 0;
    for (HeldOutLoss report : reports) {
      boolean within = report.exampleCount() <= mostExamples && report.loss() <= mostLoss;
      long counted = Math.min(report.exampleCount(), mostExamples);
      loss += within ? report.lossTotal() : counted * Math.min(report.loss(), mostLoss);
      examples += counted;
    }
    return new Sum(loss, examples);
  }

  /** The mean loss of an example. */
  public double loss() {
    return lossTotal / exampleCount;
  }
}
