package io.tributary.common.scores;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Computes a {@link Calibration}: its groups, and the logistic regressions of the outcome on the
 * log-odds that give its slope and intercept (Cox, 1958).
 */
final class CalibrationFit {
  private static final int MAX_GROUPS = 10;
  private static final int EXAMPLES_A_GROUP = 20;
  private static final int MAX_STEPS = 200;

  /** The log-odds that stand for a probability that has rounded to 0 or 1. */
  private static final double CERTAIN = 36;

  /** Bins tell a slope if they are narrower than this share of the log-odds' deviation. */
  private static final double MAX_WIDTH_OF_DEVIATION = 0.1;

  /** They tell an intercept if they are narrower than this. */
  private static final double MAX_WIDTH = 0.1;

  /** The examples without finite log-odds may leave this much of one outcome unexplained. */
  private static final double MAX_OPEN_RESIDUAL = 0.01;

  private final Ranking ranking;
  private final long cases;
  private final long others;
  private final double[] logOdds;

  CalibrationFit(Ranking ranking) {
    this.ranking = ranking;
    this.cases = ranking.cases();
    this.others = ranking.others();
    this.logOdds = IntStream.range(0, ranking.levels()).mapToDouble(this::middle).toArray();
  }

  private double middle(int level) {
    double low = ranking.low(level);
    double high = ranking.high(level);
    if (Double.isInfinite(low)) {
      return Double.isInfinite(high) ? Math.copySign(CERTAIN, low) : high;
    }
    return Double.isInfinite(high) ? low : (low + high) / 2;
  }

  /** See {@link Ranking#calibration}. */
  Calibration calibration(
      List<String> classes, boolean exclusive, boolean independent, int leastCell) {
    boolean two = exclusive && classes.size() == 2;
    boolean enough = Math.min(cases, others) >= RareClass.MIN_CASES;
    Coefficient slope = enough && overlaps() ? slope() : null;
    // Probabilities that add up to 1 have a pooled intercept of 0, whatever the model.
    Coefficient intercept = enough && (two || !exclusive) ? intercept() : null;
    boolean intervals = two && independent;
    return new Calibration(
        two ? classes.get(1) : null,
        groups(two, leastCell),
        slope == null ? null : slope.value,
        slope == null || !intervals ? null : slope.interval(),
        intercept == null ? null : intercept.value,
        intercept == null || !intervals ? null : intercept.interval());
  }

  private List<Calibration.Group> groups(boolean equalSizes, int leastCell) {
    long[] counts = new long[MAX_GROUPS];
    double[] expected = new double[MAX_GROUPS];
    double[] observed = new double[MAX_GROUPS];
    long all = cases + others;
    long wanted = Math.max(2, Math.min(MAX_GROUPS, all / EXAMPLES_A_GROUP));
    long seen = 0;
    for (int level = 0; level < logOdds.length; level++) {
      long count = ranking.others(level) + ranking.cases(level);
      double probability = ranking.probability(level);
      double place = equalSizes ? (seen + count / 2.0) * wanted / all : probability * MAX_GROUPS;
      int group = (int) Math.min(MAX_GROUPS - 1, place);
      seen += count;
      counts[group] += count;
      expected[group] += probability * count;
      observed[group] += (double) ranking.cases(level);
    }
    List<Calibration.Group> groups = new ArrayList<>();
    int last = -1;
    for (int g = 0; g < MAX_GROUPS; g++) {
      if (counts[g] == 0) {
        continue;
      }
      if (last >= 0 && Math.min(counts[g], counts[last]) < leastCell) { // it joins its neighbour
        groups.remove(groups.size() - 1);
        counts[g] += counts[last];
        expected[g] += expected[last];
        observed[g] += observed[last];
      }
      groups.add(
          new Calibration.Group(counts[g], expected[g] / counts[g], observed[g] / counts[g]));
      last = g;
    }
    return groups;
  }

  /** If one score separates the cases from the others, the slope is infinite. */
  private boolean overlaps() {
    var ofCases = levels().filter(level -> ranking.cases(level) > 0).summaryStatistics();
    var ofOthers = levels().filter(level -> ranking.others(level) > 0).summaryStatistics();
    return ofCases.getMin() < ofOthers.getMax() && ofOthers.getMin() < ofCases.getMax();
  }

  private IntStream levels() {
    return IntStream.range(0, logOdds.length);
  }

  private record Coefficient(double value, double information) {
    Interval interval() {
      return Interval.normal(value, 1 / Math.sqrt(information));
    }
  }

  private @Nullable Coefficient slope() {
    Fit fit = maximum(new Fit(StrictMath.log((double) cases / others), 0), true);
    return fit != null
            && fit.meanWidth() <= MAX_WIDTH_OF_DEVIATION * Math.sqrt(fit.squares / fit.weight)
        ? new Coefficient(fit.slope, fit.squares)
        : null;
  }

  /** Calibration in the large: the slope is held at 1. */
  private @Nullable Coefficient intercept() {
    Fit fit = maximum(new Fit(0, 1), false);
    return fit != null && fit.meanWidth() <= MAX_WIDTH
        ? new Coefficient(fit.intercept, fit.weight)
        : null;
  }

  /**
   * Newton's method, with halved steps where the likelihood falls. It is null if that does not
   * converge, or if the result depends on log-odds that are not known.
   */
  private @Nullable Fit maximum(Fit start, boolean freeSlope) {
    Fit fit = start;
    double share = 1;
    for (int step = 0; step < MAX_STEPS; step++) {
      double slope = freeSlope ? (fit.moment - fit.mean * fit.residual) / fit.squares : 0;
      double atMean = fit.residual / fit.weight;
      if (Math.abs(atMean) + Math.abs(slope) / Math.max(1, Math.abs(fit.slope)) < 1e-8) {
        return fit.openResidual <= MAX_OPEN_RESIDUAL ? fit : null;
      }
      Fit next =
          new Fit(fit.intercept + share * (atMean - fit.mean * slope), fit.slope + share * slope);
      boolean rises = next.logLikelihood >= fit.logLikelihood * (1 + 1e-10) && next.weight > 0;
      fit = rises ? next : fit;
      share = rises ? 1 : share / 2;
    }
    return null;
  }

  /** The sums of the likelihood at two coefficients. Weights are those of Fisher's information. */
  private final class Fit {
    final double intercept;
    final double slope;
    double logLikelihood;
    double residual;
    double moment; // of the residuals by the log-odds
    double weight;
    double mean; // of the log-odds
    double squares; // of the log-odds about their mean
    double widths;
    double openResidual;

    Fit(double intercept, double slope) {
      this.intercept = intercept;
      this.slope = slope;
      for (int level = 0; level < logOdds.length; level++) {
        double x = logOdds[level];
        double z = intercept + slope * x;
        double small = StrictMath.exp(-Math.abs(z));
        double p = (z < 0 ? small : 1) / (1 + small);
        double q = (z < 0 ? 1 : small) / (1 + small);
        double yes = (double) ranking.cases(level);
        double no = (double) ranking.others(level);
        logLikelihood -= (yes + no) * StrictMath.log1p(small) + (z < 0 ? -z * yes : z * no);
        residual += yes * q - no * p;
        moment += (yes * q - no * p) * x;
        double own = (yes + no) * p * q;
        if (own > 0) { // Welford's recurrence
          double distance = x - mean;
          weight += own;
          mean += own / weight * distance;
          squares += own * distance * (x - mean);
        }
        double width = ranking.high(level) - ranking.low(level);
        if (Double.isFinite(width)) {
          widths += own * width;
        } else {
          openResidual += yes * q + no * p;
        }
      }
    }

    double meanWidth() {
      return widths / weight;
    }
  }
}
