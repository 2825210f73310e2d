package io.tributary.common.scores;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.commons.math3.stat.StatUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The interval of a mean AUC, against how that mean varies over fresh samples. */
class AucTest {
  private static final int SAMPLES = 200;

  @ParameterizedTest
  @CsvSource({"3, 30, 1", "3, 30, 2.5", "7, 4, 1.5", "35, 2, 1", "35, 8, 0.7", "20, 8, 3"})
  void theIntervalCoversTheTruthAndStaysNearTheWidthThatItNeeds(
      int classes, int each, double signal) {
    Random random = new Random(1);
    List<List<Auc>> samples =
        IntStream.range(0, SAMPLES).mapToObj(i -> sample(classes, each, signal, random)).toList();
    double[] means = samples.stream().map(Auc::mean).mapToDouble(Objects::requireNonNull).toArray();
    double truth = StatUtils.mean(means); // an AUC is unbiased
    List<Interval> intervals = samples.stream().map(Auc::meanInterval).toList();

    assertThat(intervals.stream().filter(it -> it.lower() <= truth && truth <= it.upper()).count())
        .isGreaterThanOrEqualTo(Math.round(0.91 * SAMPLES));
    assertThat(intervals.stream().mapToDouble(it -> it.upper() - it.lower()).sum() / SAMPLES)
        .isLessThan(2.5 * 3.92 * Math.sqrt(StatUtils.variance(means)));
  }

  @Test
  void manySmallClassesWithoutAMistakeHaveAHighLowerBound() {
    List<Auc> perfect = sample(35, 3, 20, new Random(1));
    assertThat(Auc.mean(perfect)).isEqualTo(1);
    assertThat(Objects.requireNonNull(Auc.meanInterval(perfect)).lower()).isBetween(0.9, 0.95);
  }

  /** The logits are standard normal, and that of the right class is raised by the signal. */
  private static List<Auc> sample(int classes, int each, double signal, Random random) {
    RankHistogram.Counter counter = new RankHistogram.Counter();
    for (int example = 0; example < classes * each; example++) {
      int label = example % classes;
      double[] odds = new double[classes];
      Arrays.setAll(odds, c -> Math.exp(random.nextGaussian() + (c == label ? signal : 0)));
      double sum = StatUtils.sum(odds);
      Arrays.setAll(odds, c -> odds[c] / sum);
      for (int ranked = 0; ranked < classes; ranked++) {
        counter.add(ranked, ranked == label, odds);
      }
    }
    RankHistogram histogram = new RankHistogram(counter.counts());
    return IntStream.range(0, classes).mapToObj(c -> histogram.auc(c, classes)).toList();
  }
}
