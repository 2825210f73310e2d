package io.tributary.common.scores;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * A classifier's examples by the log-odds that it gave a class: what the AUC is computed from. In
 * equal steps of probability, all examples of a rare outcome would share one bin. The bins are no
 * finer than the AUC needs, because a score says something of its record.
 *
 * @param counts three numbers for each bin that is not empty, in ascending order. The first is
 *     twice (class · bins + bin), plus 1 if the scores in the bin differ. Then come the examples of
 *     other classes, and those of the class itself
 */
public record RankHistogram(List<Long> counts) {
  /** Log-odds beyond this fall into the outer bins. */
  static final int MOST_LOG_ODDS = 32;

  /** Fewer for more classes, so that a report always fits one frame. */
  public static int bins(int classes) {
    return 2 * MOST_LOG_ODDS * (classes <= 2 ? 64 : classes <= 10 ? 32 : 8);
  }

  static int binOf(double logOdds, int bins) {
    return (int)
        Math.max(0, Math.min(bins - 1, (logOdds + MOST_LOG_ODDS) * bins / (2 * MOST_LOG_ODDS)));
  }

  /** Sorts examples into bins. */
  public static final class Counter {
    private static final class Bin {
      double last;
      boolean differs;
      long others;
      long own;
    }

    private final SortedMap<Integer, Bin> bins = new TreeMap<>();

    /** Adds an example by the probability of one class, which may be its own. */
    public void add(int ranked, boolean own, double[] probabilities) {
      double logOdds = Ranking.logOdds(ranked, probabilities);
      int all = bins(probabilities.length);
      int place = binOf(logOdds, all);
      Bin bin = bins.computeIfAbsent(ranked * all + place, any -> new Bin());
      bin.differs |= bin.own + bin.others > 0 && bin.last != logOdds;
      bin.last = logOdds;
      bin.own += own ? 1 : 0;
      bin.others += own ? 0 : 1;
    }

    /** Of all that were added. */
    public List<Long> counts() {
      List<Long> counts = new ArrayList<>();
      bins.forEach((place, bin) ->
          Collections.addAll(counts, 2L * place + (bin.differs ? 1 : 0), bin.others, bin.own));
      return counts;
    }
  }

  /** Of one class, from the steps of probability that older sites send. */
  static RankHistogram ofSteps(int ranked, int classes, List<Long> others, List<Long> own) {
    List<Long> counts = new ArrayList<>();
    for (int step = 0; step < own.size(); step++) {
      Collections.addAll(
          counts, 2 * ((long) ranked * bins(classes) + step) + 1, others.get(step), own.get(step));
    }
    return new RankHistogram(counts);
  }

  private long place(int at) {
    return at < counts.size() ? counts.get(at) >> 1 : Long.MAX_VALUE;
  }

  /** The histogram of both parts; empty if one of them has none. */
  public RankHistogram plus(RankHistogram other) {
    List<Long> sum = new ArrayList<>();
    int i = 0;
    int j = 0;
    while (!counts.isEmpty()
        && !other.counts.isEmpty()
        && (i < counts.size() || j < other.counts.size())) {
      int order = Long.compare(place(i), other.place(j));
      if (order == 0) {
        Collections.addAll(
            sum,
            counts.get(i) | other.counts.get(j),
            counts.get(i + 1) + other.counts.get(j + 1),
            counts.get(i + 2) + other.counts.get(j + 2));
      } else {
        sum.addAll(order < 0 ? counts.subList(i, i + 3) : other.counts.subList(j, j + 3));
      }
      i += order <= 0 ? 3 : 0;
      j += order >= 0 ? 3 : 0;
    }
    return new RankHistogram(sum);
  }

  /** Whether it holds, for every ranked class, exactly these examples of each class. */
  public boolean fits(long[] ofClass, int firstRanked) {
    long[] own = ofClass.clone();
    long examples = Arrays.stream(own).sum();
    long[] others = Arrays.stream(own).map(count -> examples - count).toArray();
    if (counts.size() % 3 != 0 || counts.stream().anyMatch(count -> count < 0)) {
      return false;
    }
    for (int at = 0; at < counts.size(); at += 3) {
      int c = (int) Math.min(own.length, place(at) / bins(own.length));
      if (c < firstRanked
          || c == own.length
          || place(at) >= place(at + 3)
          || counts.get(at + 1) > others[c]
          || counts.get(at + 2) > own[c]) {
        return false;
      }
      others[c] -= counts.get(at + 1);
      own[c] -= counts.get(at + 2);
    }
    return IntStream.range(firstRanked, own.length).allMatch(c -> own[c] == 0 && others[c] == 0);
  }

  /** By Mann and Whitney's U: a pair within one bin counts half. */
  Auc auc(int ranked, int classes) {
    double ordered = 0;
    double unknown = 0;
    double below = 0;
    double cases = 0;
    for (int at = 0; at < counts.size(); at += 3) {
      if (place(at) / bins(classes) == ranked) {
        double others = counts.get(at + 1).doubleValue();
        double own = counts.get(at + 2).doubleValue();
        ordered += own * (below + others / 2);
        unknown += counts.get(at) % 2 == 1 ? own * others / 2 : 0;
        below += others;
        cases += own;
      }
    }
    double auc = ordered / cases / below;
    double casesBelow = 0;
    double controlsBelow = 0;
    double ofCases = 0;
    double ofControls = 0;
    for (int at = 0; at < counts.size(); at += 3) {
      if (place(at) / bins(classes) == ranked) {
        double others = counts.get(at + 1).doubleValue();
        double own = counts.get(at + 2).doubleValue();
        ofCases += own * Math.pow((controlsBelow + others / 2) / below - auc, 2);
        ofControls += others * Math.pow(1 - (casesBelow + own / 2) / cases - auc, 2);
        controlsBelow += others;
        casesBelow += own;
      }
    }
    return new Auc(
        auc,
        unknown / cases / below,
        new Auc.Side(cases, ofCases),
        new Auc.Side(below, ofControls));
  }

  /** The bins of one class. Not for a histogram {@link #ofSteps}. */
  List<Ranking.Bin> binsOf(int ranked, int classes) {
    int all = bins(classes);
    double width = 2.0 * MOST_LOG_ODDS / all;
    List<Ranking.Bin> found = new ArrayList<>();
    for (int at = 0; at < counts.size(); at += 3) {
      if (place(at) / all == ranked) {
        long bin = place(at) % all;
        found.add(
            new Ranking.Bin(
                bin == 0 ? Double.NEGATIVE_INFINITY : bin * width - MOST_LOG_ODDS,
                bin == all - 1 ? Double.POSITIVE_INFINITY : (bin + 1) * width - MOST_LOG_ODDS,
                counts.get(at) % 2 == 0,
                counts.get(at + 1),
                counts.get(at + 2)));
      }
    }
    return found;
  }
}
