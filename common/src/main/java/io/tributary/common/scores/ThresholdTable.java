package io.tributary.common.scores;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Chooses the thresholds of a validation report, and counts at each. */
final class ThresholdTable {
  /** Log-odds that differ by less are equal but for rounding. */
  private static final double ROUNDING = 1e-12;

  private static final int MAX_DECIMALS = 7;

  private ThresholdTable() {}

  /**
   * The rows in ascending order. A threshold that flags all, none, or the same as another has none.
   *
   * @param groups the calibration groups that are shown beside the table
   * @param leastCell no count of a row is smaller unless it is 0, and neither is the number of
   *     examples between two rows, or between a row and the edge of a group
   */
  static List<Threshold> of(Ranking ranking, List<Calibration.Group> groups, int leastCell) {
    long cases = ranking.cases();
    long others = ranking.others();
    long all = cases + others;
    if (cases == 0 || others == 0) {
      return List.of();
    }
    Set<Long> taken = new HashSet<>(List.of(0L, all)); // cuts, by the examples below them
    Set<Long> known = new HashSet<>(taken);
    long edge = 0;
    for (Calibration.Group group : groups) {
      edge += group.count();
      known.add(edge);
    }
    List<Threshold> rows = new ArrayList<>();
    for (double round : candidates((double) cases / all)) {
      double cut = Ranking.logit(round);
      double threshold = round;
      long missed = 0;
      long cleared = 0;
      for (int level = 0;
          level < ranking.levels() && ranking.low(level) < cut - ROUNDING;
          level++) {
        // A threshold within a bin moves to the nearer edge, where the counts are exact.
        if (ranking.high(level) > cut + ROUNDING) {
          boolean down = cut - ranking.low(level) < ranking.high(level) - cut;
          cut = down ? ranking.low(level) : ranking.high(level);
          threshold = Ranking.sigmoid(cut);
          if (down) {
            break;
          }
        }
        missed += ranking.cases(level);
        cleared += ranking.others(level);
      }
      long below = missed + cleared;
      boolean shown =
          LongStream.concat(
                  LongStream.of(missed, cleared, cases - missed, others - cleared),
                  known.stream().mapToLong(other -> Math.abs(other - below)))
              .allMatch(cell -> cell == 0 || cell >= leastCell);
      if (shown || round == 0.5) { // the accuracy tells the counts at a half in any case
        known.add(below);
      }
      if (shown && taken.add(below)) {
        rows.add(
            new Threshold(
                threshold,
                (double) (all - below) / all,
                (double) (cases - missed) / cases,
                (double) cleared / others,
                (double) (cases - missed) / (all - below),
                (double) cleared / below));
      }
    }
    rows.sort(Comparator.comparingDouble(Threshold::threshold));
    return List.copyOf(rows);
  }

  /**
   * The tenths, and 0.05, 0.02, 0.01, 0.005 and so on down to a tenth of the share of cases;
   * likewise towards 1. Those nearest to a half come first, and so are preferred.
   */
  private static List<Double> candidates(double share) {
    List<Double> all = new ArrayList<>();
    IntStream.of(5, 4, 6, 3, 7, 2, 8, 1, 9).forEach(tenths -> all.add(tenths / 10.0));
    for (int decimals = 2; decimals <= MAX_DECIMALS; decimals++) {
      for (int digit : new int[] {5, 2, 1}) {
        BigDecimal small = BigDecimal.valueOf(digit, decimals);
        if (10 * small.doubleValue() >= share) {
          all.add(small.doubleValue());
        }
        if (10 * small.doubleValue() >= 1 - share) {
          all.add(BigDecimal.ONE.subtract(small).doubleValue());
        }
      }
    }
    return all;
  }
}
