package io.tributary.common.scores;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The scores that boosted trees store in the analyses' format 1. They are part of the result's
 * digest, so no key or bit of them may change.
 */
public final class FirstTreeScores {
  private static final int MAX_GROUPS = 10;
  private static final int EXAMPLES_A_GROUP = 20;

  private FirstTreeScores() {}

  /** What follows from the counts of {@link DenseCounts}. */
  public static ClassScores of(
      ClassCounts counts, List<String> classes, long examples, int leastCell) {
    ClassScores all = counts.scoresOfTrees(classes, examples, 1);
    return new ClassScores(
        examples,
        all.accuracy(),
        all.balancedAccuracy(),
        all.macroF1(),
        all.auc(),
        all.majority(),
        all.majorityAccuracy(),
        all.onlyAnswer(),
        all.accuracyInterval(),
        all.aucInterval(),
        all.majorityP(),
        calibration(counts.ranks(), classes, examples, leastCell),
        null,
        null,
        null);
  }

  /** Each bin counts at the middle of its log-odds. */
  private static @Nullable Calibration calibration(
      List<Long> ranks, List<String> classes, long examples, int leastCell) {
    long[] counts = new long[MAX_GROUPS];
    double[] expected = new double[MAX_GROUPS];
    double[] cases = new double[MAX_GROUPS];
    int bins = RankHistogram.bins(classes.size());
    long ofTwoClasses = Math.max(2, Math.min(MAX_GROUPS, examples / EXAMPLES_A_GROUP));
    long seen = 0;
    for (int at = 0; at < ranks.size(); at += 3) {
      long bin = ranks.get(at) / 2 % bins;
      double probability =
          Ranking.sigmoid(
              (bin + 0.5) * 2 * RankHistogram.MOST_LOG_ODDS / bins - RankHistogram.MOST_LOG_ODDS);
      long count = ranks.get(at + 1) + ranks.get(at + 2);
      double place =
          classes.size() == 2
              ? (seen + count / 2.0) * ofTwoClasses / examples
              : probability * MAX_GROUPS;
      int group = (int) Math.min(MAX_GROUPS - 1, place);
      seen += count;
      counts[group] += count;
      expected[group] += probability * count;
      cases[group] += ranks.get(at + 2).doubleValue();
    }
    List<Calibration.Group> groups = new ArrayList<>();
    for (int g = 0; g < MAX_GROUPS; g++) {
      if (counts[g] > 0) {
        append(
            groups,
            new Calibration.Group(counts[g], expected[g] / counts[g], cases[g] / counts[g]),
            leastCell);
      }
    }
    return seen == 0
        ? null
        : new Calibration(
            classes.size() == 2 ? classes.get(1) : null, groups, null, null, null, null);
  }

  /** Joins a small group with its neighbour. */
  private static void append(
      List<Calibration.Group> groups, Calibration.Group next, int leastCell) {
    if (groups.isEmpty()
        || Math.min(next.count(), groups.get(groups.size() - 1).count()) >= leastCell) {
      groups.add(next);
      return;
    }
    Calibration.Group last = groups.remove(groups.size() - 1);
    long count = last.count() + next.count();
    groups.add(
        new Calibration.Group(
            count,
            (last.predicted() * last.count() + next.predicted() * next.count()) / count,
            (last.observed() * last.count() + next.observed() * next.count()) / count));
  }
}
