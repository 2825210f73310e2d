package io.tributary.common.analysis.survival;

import io.tributary.common.analysis.FollowUp;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.model.AnalysisRules;
import java.util.List;
import java.util.function.BiPredicate;

/** A site's events and censorings on a grid, and its stratum of the log-rank test. */
final class SiteCounts {
  private final AnalysisRules rules;
  private final SiteRows all;
  private final SiteRows rows;
  private final LifeTable table;
  private final LogRank logRank;

  /**
   * Counts each row at the first of the points that its time is not after.
   *
   * @param intervals one more than the points if the rows beyond the last are counted apart; else
   *     they count as censored at the last
   */
  SiteCounts(
      AnalysisRules rules,
      SiteRows all,
      double[] points,
      int intervals,
      BiPredicate<Double, Double> isAfter) {
    this.rules = rules;
    this.all = all;
    int groups = KaplanMeier.groups(rules).size();
    FollowUp followUp = new FollowUp(all.completeCases(), rules.time());
    rows = followUp.rows();
    logRank = new LogRank(groups);
    double[] time = rows.column(rules.time());
    double[] event = rows.column(rules.event().name());
    double[] group =
        rules.group() == null ? new double[time.length] : rows.column(rules.group().name());
    long[] counts = new long[2 * groups * intervals];
    long[] atRisk = new long[groups];
    int row = 0;
    int interval = points.length; // the longest follow-up comes first
    for (int end : followUp.ends()) {
      long[] events = new long[groups];
      for (; row < end; row++) {
        while (interval > 0 && !isAfter.test(time[row], points[interval - 1])) {
          interval--;
        }
        int seen = interval < points.length ? (int) event[row] : 0;
        int g = (int) group[row];
        counts[2 * (Math.min(interval, intervals - 1) * groups + g) + 1 - seen]++;
        atRisk[g]++;
        events[g] += seen;
      }
      logRank.add(atRisk, events);
    }
    table = new LifeTable(groups, counts);
  }

  LifeTable table() {
    return table;
  }

  List<Verdict> verdicts(int leastCell) {
    Verdict times = FollowUp.verdict(rows, rules.time());
    return leastCell == 1 ? List.of(times) : List.of(times, table.verdict(leastCell));
  }

  /** Writes the row counts, the stratum, and the counts of the intervals with these ends. */
  void write(List<Integer> cuts, SumWriter sums) {
    all.writeCounts(rows.count(), sums);
    logRank.write(sums);
    sums.wholes(table.merged(cuts));
  }
}
