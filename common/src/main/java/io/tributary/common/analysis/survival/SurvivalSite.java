package io.tributary.common.analysis.survival;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.FollowUp;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.SumsRefusedException;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.model.AnalysisRules;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/** A site's part in {@link KaplanMeier}. */
final class SurvivalSite implements Analysis.Site<KaplanMeier.State> {
  private final AnalysisRules rules;
  private final SiteRows all;
  private final SiteRows rows;
  private final LifeTable table;
  private final LogRank logRank;

  SurvivalSite(AnalysisRules rules, int groups, SiteRows all) {
    this.rules = rules;
    this.all = all;
    FollowUp followUp = new FollowUp(all.completeCases(), rules.time());
    rows = followUp.rows();
    logRank = new LogRank(groups);
    double[] points = rules.grid().points();
    double[] time = rows.column(rules.time());
    double[] event = rows.column(rules.event().name());
    double[] group =
        rules.group() == null ? new double[time.length] : rows.column(rules.group().name());
    long[] counts = new long[2 * groups * points.length];
    long[] atRisk = new long[groups];
    int row = 0;
    for (int end : followUp.ends()) {
      long[] events = new long[groups];
      for (; row < end; row++) {
        // A converted unit may leave a time a few last digits beyond its point.
        int found = Arrays.binarySearch(points, time[row] - 4 * Math.ulp(time[row]));
        int interval = found < 0 ? ~found : found;
        int seen = interval < points.length ? (int) event[row] : 0;
        int g = (int) group[row];
        counts[2 * (Math.min(interval, points.length - 1) * groups + g) + 1 - seen]++;
        atRisk[g]++;
        events[g] += seen;
      }
      logRank.add(atRisk, events);
    }
    table = new LifeTable(groups, counts);
  }

  @Override
  public List<Verdict> verdicts(int leastCell) {
    return List.of(FollowUp.verdict(rows, rules.time()), table.verdict(leastCell));
  }

  @Override
  public void answer(KaplanMeier.State state, int round, int place, SumWriter sums) {
    int least = rules.poolsCells() ? 1 : rules.cellBound();
    int from = 0;
    for (int cut : state.cuts()) {
      if (cut <= from || !table.allows(from, cut, least)) {
        throw new SumsRefusedException("the coordinator's grid has a small cell at this site");
      }
      from = cut;
    }
    if (from == table.end()) {
      all.writeCounts(rows.count(), sums);
      logRank.write(sums);
      sums.wholes(table.merged(state.cuts()));
      return;
    }
    Set<Integer> own = Set.copyOf(table.cuts(from, least));
    for (int to = from + 1; to <= table.end(); to++) {
      sums.flag(table.allows(from, to, least));
      sums.flag(own.contains(to));
    }
  }
}
