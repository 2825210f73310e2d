package io.tributary.common.scores;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Cases and other examples in ascending levels of the log-odds that a model gave them. A level is
 * one exact score of a test set, or one bin of the sites' counts, so both get the same validation
 * report. A figure that bins cannot tell closely enough is null.
 */
public final class Ranking {
  /** The order within bins may move an average precision by this much, and by a fifth of it. */
  private static final double MAX_PRECISION_DOUBT = 0.05;

  /** The places within bins may move a Brier score by this share of it. */
  private static final double MAX_BRIER_DOUBT = 0.1;

  /**
   * The examples whose log-odds lie from {@code low} to below {@code high}, which may be infinite.
   *
   * @param tied whether they are known to have one score
   */
  public record Bin(double low, double high, boolean tied, long others, long cases) {
    private Bin plus(Bin same) {
      return new Bin(low, high, false, others + same.others, cases + same.cases);
    }
  }

  private final double[] low;
  private final double[] high;
  private final BitSet unordered; // the levels whose examples differ in an unknown order
  private final long[] counts; // of each level: the others, then the cases

  private Ranking(double[] low, double[] high, BitSet unordered, long[] counts) {
    this.low = low;
    this.high = high;
    this.unordered = unordered;
    this.counts = counts;
  }

  /** Ranks examples by their exact log-odds. It sorts both arrays in place. */
  public static Ranking of(double[] others, double[] cases) {
    Arrays.sort(others);
    Arrays.sort(cases);
    double[] scores = new double[others.length + cases.length];
    long[] counts = new long[2 * scores.length];
    int levels = 0;
    for (int i = 0, j = 0; i + j < scores.length; ) {
      boolean isCase = i == others.length || (j < cases.length && cases[j] < others[i]);
      double score = isCase ? cases[j++] : others[i++];
      if (levels == 0 || scores[levels - 1] != score) {
        scores[levels++] = score;
      }
      counts[2 * levels - (isCase ? 1 : 2)]++;
    }
    double[] distinct = Arrays.copyOf(scores, levels);
    return new Ranking(distinct, distinct, new BitSet(), Arrays.copyOf(counts, 2 * levels));
  }

  /** Ranks binned examples. The bins may come in any order, and equal bins are added up. */
  public static Ranking of(List<Bin> bins) {
    SortedMap<Double, Bin> sorted = new TreeMap<>();
    bins.stream()
        .filter(bin -> bin.others + bin.cases > 0)
        .forEach(bin -> sorted.merge(bin.low, bin, Bin::plus));
    BitSet unordered = new BitSet();
    long[] counts = new long[2 * sorted.size()];
    int level = 0;
    for (Bin bin : sorted.values()) {
      unordered.set(level, !bin.tied);
      counts[2 * level] = bin.others;
      counts[2 * level++ + 1] = bin.cases;
    }
    return new Ranking(
        sorted.values().stream().mapToDouble(Bin::low).toArray(),
        sorted.values().stream().mapToDouble(Bin::high).toArray(),
        unordered,
        counts);
  }

  /** The log-odds of one class against the rest. */
  public static double logOdds(int ranked, double[] probabilities) {
    double rest = 0; // 1 - p would round to 0
    for (int c = 0; c < probabilities.length; c++) {
      rest += c == ranked ? 0 : probabilities[c];
    }
    return StrictMath.log(probabilities[ranked] / rest);
  }

  static double logit(double probability) {
    return StrictMath.log(probability / (1 - probability));
  }

  /** The probability that has these log-odds. */
  public static double sigmoid(double logOdds) {
    return 1 / (1 + StrictMath.exp(-logOdds));
  }

  int levels() {
    return low.length;
  }

  double low(int level) {
    return low[level];
  }

  double high(int level) {
    return high[level];
  }

  long others(int level) {
    return counts[2 * level];
  }

  long cases(int level) {
    return counts[2 * level + 1];
  }

  long others() {
    return IntStream.range(0, levels()).mapToLong(this::others).sum();
  }

  long cases() {
    return IntStream.range(0, levels()).mapToLong(this::cases).sum();
  }

  /** Returns a level's probability. For a bin, that lies midway between its edges. */
  double probability(int level) {
    return low[level] == high[level]
        ? sigmoid(low[level])
        : (sigmoid(low[level]) + sigmoid(high[level])) / 2;
  }

  /**
   * The mean over the cases of the precision at their own score, as in scikit-learn.
   *
   * @param counts of each level in ascending order: the others, then the cases
   */
  public static double averagePrecision(long[] counts) {
    double flagged = 0;
    double cases = 0;
    double sum = 0;
    for (int at = counts.length - 2; at >= 0; at -= 2) {
      flagged += (double) (counts[at] + counts[at + 1]);
      if (counts[at + 1] > 0) {
        cases += (double) counts[at + 1];
        sum += counts[at + 1] * cases / flagged;
      }
    }
    return sum / cases;
  }

  /** The mean over these classes; null if there is none, or if it cannot be told. */
  static @Nullable Double averagePrecision(List<Ranking> classes) {
    double value =
        classes.stream().mapToDouble(each -> averagePrecision(each.counts)).average().orElse(0);
    double doubt = classes.stream().mapToDouble(Ranking::precisionDoubt).average().orElse(1);
    return doubt <= Math.min(MAX_PRECISION_DOUBT, value / 5) ? value : null;
  }

  /** At best the cases of a bin lie above its others, and at worst one by one below them. */
  private double precisionDoubt() {
    double flagged = 0;
    double cases = 0;
    double gain = 0;
    double loss = 0;
    for (int level = levels() - 1; level >= 0; level--) {
      double own = (double) cases(level);
      double all = own + (double) others(level);
      if (own > 0 && unordered.get(level)) {
        double last = (cases + own) / (flagged + all);
        gain += own * ((cases + own) / (flagged + own) - last);
        // The precision is concave from the first case to the last, so the chord lies below it.
        loss += own * (last - (cases + 1) / (flagged + all - own + 1)) / 2;
      }
      flagged += all;
      cases += own;
    }
    return Math.max(gain, loss) / cases;
  }

  /** The mean squared error of the probabilities. */
  @Nullable Double brier() {
    double sum = 0;
    double doubt = 0;
    for (int level = 0; level < levels(); level++) {
      double p = probability(level);
      double halfWidth = sigmoid(high[level]) - p;
      sum += others(level) * p * p + cases(level) * (1 - p) * (1 - p);
      doubt +=
          halfWidth
              * (others(level) * (2 * p + halfWidth) + cases(level) * (2 * (1 - p) + halfWidth));
    }
    double examples = (double) (others() + cases());
    // No report shows a billionth, and a perfect model should get its 0.
    return examples > 0 && doubt <= MAX_BRIER_DOUBT * sum + 1e-9 * examples ? sum / examples : null;
  }

  /**
   * The calibration; null without examples.
   *
   * @param classes the names of the classes or labels, all of which are pooled here but for the
   *     first of two exclusive ones
   * @param exclusive whether an example has just one of them
   * @param independent whether the examples are, which confidence intervals need
   * @param leastCell no group has fewer examples
   */
  public @Nullable Calibration calibration(
      List<String> classes, boolean exclusive, boolean independent, int leastCell) {
    return levels() == 0
        ? null
        : new CalibrationFit(this).calibration(classes, exclusive, independent, leastCell);
  }

  /** What follows from flagging the examples at or above some round probabilities. */
  public List<Threshold> thresholds() {
    return ThresholdTable.of(this, List.of(), 1);
  }
}
