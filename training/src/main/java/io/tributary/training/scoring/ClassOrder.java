package io.tributary.training.scoring;

import io.tributary.common.scores.Ranking;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * The examples in the order of one class's probability, or of one label's logit. Neighbours without
 * a case between them share a level, since neither the AUC nor the average precision tells them
 * apart.
 */
final class ClassOrder {
  private record Example(double score, boolean isCase, int record) {}

  private final int[] records; // of each example
  private final int[] cells; // of each example: twice its level, plus 1 for a case
  private final int levels;
  private final int cases;

  ClassOrder(List<List<ScoredExample>> scored, int type) {
    List<Example> all = new ArrayList<>();
    for (int record = 0; record < scored.size(); record++) {
      for (ScoredExample example : scored.get(record)) {
        if (example.isRanked()) {
          all.add(new Example(example.rank(type), example.expects(type), record));
        }
      }
    }
    all.sort(Comparator.comparingDouble(Example::score));
    records = all.stream().mapToInt(Example::record).toArray();
    cells = new int[records.length];
    int level = -1;
    boolean afterCase = true;
    for (int first = 0, end; first < cells.length; first = end) {
      boolean hasCase = false;
      end = first;
      do {
        hasCase |= all.get(end++).isCase;
      } while (end < cells.length && all.get(end).score == all.get(first).score);
      level += hasCase || afterCase ? 1 : 0;
      afterCase = hasCase;
      for (int at = first; at < end; at++) {
        cells[at] = 2 * level + (all.get(at).isCase ? 1 : 0);
      }
    }
    levels = level + 1;
    cases = Arrays.stream(cells).map(cell -> cell & 1).sum();
  }

  /** The number of cases, or of other examples if they are fewer. */
  int fewer() {
    return Math.min(cases, cells.length - cases);
  }

  /** As {@link Ranking#averagePrecision} takes them, if each record counts so often. */
  long[] counts(int[] weights) {
    long[] counts = new long[2 * levels];
    for (int at = 0; at < cells.length; at++) {
      counts[cells[at]] += weights[records[at]];
    }
    return counts;
  }

  /** The same for each of several resamples. */
  long[][] counts(PackedWeights weights) {
    return weights.sums(records, cells, 2 * levels);
  }

  /** The share of pairs in which the case ranks above the other example. A tie counts half. */
  static double auc(long[] counts) {
    double cases = 0;
    double others = 0;
    double wins = 0;
    for (int at = 0; at < counts.length; at += 2) {
      wins += counts[at + 1] * (others + counts[at] / 2.0);
      others += (double) counts[at];
      cases += (double) counts[at + 1];
    }
    return wins / (cases * others);
  }

  /**
   * Returns the AUC, and adds each record's influence on it. The squares of the influences add up
   * to the variance of DeLong et al. (1988), and with several examples in a record they allow for
   * their dependence.
   */
  double addInfluences(double[] byRecord) {
    int[] once = new int[byRecord.length];
    Arrays.fill(once, 1);
    long[] counts = counts(once);
    double auc = auc(counts);
    double[] sizes = {cells.length - cases, cases};
    double[] below = new double[2];
    double[] placements = new double[counts.length];
    for (int at = 0; at < counts.length; at += 2) {
      placements[at] = 1 - (below[1] + counts[at + 1] / 2.0) / sizes[1];
      placements[at + 1] = (below[0] + counts[at] / 2.0) / sizes[0];
      below[0] += (double) counts[at];
      below[1] += (double) counts[at + 1];
    }
    for (int at = 0; at < cells.length; at++) {
      double size = sizes[cells[at] & 1];
      byRecord[records[at]] += (placements[cells[at]] - auc) / Math.sqrt(size * (size - 1));
    }
    return auc;
  }
}
