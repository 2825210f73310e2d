package io.tributary.client.scoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.scores.Interval;
import io.tributary.training.scoring.Difference;
import io.tributary.training.scoring.Estimate;
import io.tributary.training.scoring.Metric;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ComparedModelTest {
  private static Difference loss(double value, double p) {
    return new Difference(
        Metric.LOSS, new Estimate(value, new Interval(value - 1, value + 1)), p, false);
  }

  @Test
  void aVerdictMustHoldAgainstARivalToo() {
    Difference chosen = loss(-3, 0.001);
    Difference agreed = ComparedModel.widened(chosen, loss(-2, 0.01));
    assertThat(agreed.estimate()).isEqualTo(new Estimate(-3, new Interval(-4, -1)));
    assertThat(agreed.p()).isEqualTo(0.01);
    assertThat(agreed.verdict()).isEqualTo(Difference.Verdict.BETTER);
    assertThat(ComparedModel.widened(chosen, loss(3, 0.001)).verdict())
        .isEqualTo(Difference.Verdict.WITHIN_CHANCE);
  }

  @Test
  void pValuesAreAdjustedForTheSitesThatWereCompared() {
    Map<String, ComparedModel> sites = new TreeMap<>();
    for (double p : new double[] {0.045, 0.001, 0.5, 0.04}) {
      Difference difference = new Difference(Metric.LOSS, new Estimate(-1, null), p, false);
      sites.put(
          "site-" + sites.size(),
          new ComparedModel(1L, 20, Map.of(), Map.of(Metric.LOSS, difference)));
    }
    sites.put("diverged", new ComparedModel(0L, 20, Map.of(), Map.of()));

    ComparedModel.adjustForMany(sites);

    assertThat(
            sites.values().stream()
                .flatMap(site -> site.differences().values().stream())
                .mapToDouble(Difference::p)
                .toArray())
        .containsExactly(new double[] {0.06, 0.004, 0.5, 0.06}, within(1e-12));
  }
}
