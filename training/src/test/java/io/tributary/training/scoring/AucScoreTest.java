package io.tributary.training.scoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.job.Objective;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class AucScoreTest {
  private static final int CASES = 12;
  private static final int ALL = 70;

  private static ScoredRecords scored(double[] risks) {
    return new ScoredRecords(
        Objective.CLASSIFICATION,
        IntStream.range(0, ALL)
            .mapToObj(i ->
                List.<ScoredExample>of(
                    ScoredExample.Choice.of(
                        1, i < CASES ? 1 : 0, new double[] {1 - risks[i], risks[i]})))
            .toList());
  }

  private static double varianceOfMean(double[] values) {
    double mean = Arrays.stream(values).average().orElseThrow();
    return Arrays.stream(values).map(value -> Math.pow(value - mean, 2)).sum()
        / (values.length - 1)
        / values.length;
  }

  @Property(seed = "1", tries = 30)
  void aDifferenceIsDeLongsOverAllPairs(@ForAll long seed) {
    Random random = new Random(seed);
    double[] one = new double[ALL];
    double[] other = new double[ALL];
    Arrays.setAll(one, i -> (random.nextInt(12) + (i < CASES ? 5 : 0)) / 20.0);
    Arrays.setAll(other, i -> (one[i] + random.nextInt(3) / 2.0) / 100);
    double[] ofCases = new double[CASES];
    double[] ofOthers = new double[ALL - CASES];
    for (int i = 0; i < CASES; i++) {
      for (int j = CASES; j < ALL; j++) {
        double gain = (Math.signum(one[i] - one[j]) - Math.signum(other[i] - other[j])) / 2;
        ofCases[i] += gain / (ALL - CASES);
        ofOthers[j - CASES] += gain / CASES;
      }
    }
    double value = Arrays.stream(ofCases).average().orElseThrow();
    double margin = 1.959964 * Math.sqrt(varianceOfMean(ofCases) + varianceOfMean(ofOthers));

    Difference difference = scored(one).minus(scored(other), Metric.AUC);

    assertThat(difference.estimate().value()).isCloseTo(value, within(1e-12));
    assertThat(difference.estimate().interval().lower()).isCloseTo(value - margin, within(1e-7));
    assertThat(difference.p() < 0.05).isEqualTo(Math.abs(value) > margin);
    assertThat(scored(one).minus(scored(one), Metric.AUC).p()).isEqualTo(1);
  }
}
