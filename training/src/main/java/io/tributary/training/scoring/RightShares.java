package io.tributary.training.scoring;

import io.tributary.common.scores.Interval;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/** Right and wrong answers by record, since those of one conversation or person are alike. */
public final class RightShares {
  private record Count(int right, int all) {
    Count plus(Count other) {
      return new Count(right + other.right, all + other.all);
    }
  }

  private final Map<Integer, Count> records = new TreeMap<>();

  public void add(int record, boolean right) {
    records.merge(record, new Count(right ? 1 : 0, 1), Count::plus);
  }

  public int answers() {
    return records.values().stream().mapToInt(Count::all).sum();
  }

  public double share() {
    return records.values().stream().mapToDouble(Count::right).sum() / answers();
  }

  public Interval interval() {
    double share = share();
    double answers = answers();
    double variance =
        records.values().stream()
            .mapToDouble(each -> Math.pow((each.right - share * each.all) / answers, 2))
            .sum();
    return Interval.ofClusters(share, variance, records.size(), answers);
  }

  /** Compares it with another model's answers to the same questions, record by record. */
  public Difference minus(RightShares other) {
    return ratio().minus(other.ratio(), false);
  }

  private RatioScore ratio() {
    return new RatioScore(Metric.ANSWER_ACCURACY, each(Count::right), each(Count::all));
  }

  private double[] each(ToDoubleFunction<Count> part) {
    return records.values().stream().mapToDouble(part).toArray();
  }
}
