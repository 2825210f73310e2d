package io.tributary.common.tags;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class ThresholdCountsTest {
  @Property(seed = "1", tries = 30)
  void theSitesSumChoosesAsThePooledProbabilitiesDo(@ForAll long seed, @ForAll boolean many) {
    Random random = new Random(seed);
    int labels = many ? ThresholdCounts.MAX_LABELS + 1 : 20;
    List<ThresholdCounts.Counter> sites =
        List.of(new ThresholdCounts.Counter(labels), new ThresholdCounts.Counter(labels));
    List<Double> all = new ArrayList<>();
    List<Double> ofTrue = new ArrayList<>();
    for (int text = 0; text < 10; text++) {
      float[] logits = new float[labels];
      BitSet expected = new BitSet();
      for (int label = 0; label < labels; label++) {
        logits[label] = (float) random.nextGaussian() - 1;
        double probability = 1 / (1 + Math.exp(-logits[label]));
        all.add(probability);
        if (random.nextDouble() < probability) {
          expected.set(label);
          ofTrue.add(probability);
        }
      }
      sites.get(text / 8).add(expected::get, logits);
    }
    ToDoubleFunction<Double> f1 =
        bound ->
            2.0
                * ofTrue.stream().filter(p -> p > bound).count()
                / (ofTrue.size() + all.stream().filter(p -> p > bound).count());
    ThresholdCounts sum = sites.get(0).counted().plus(sites.get(1).counted());
    assertThat(sum.arePossible(labels, 10)).isTrue();
    double highest = ThresholdCounts.THRESHOLDS.stream().mapToDouble(f1).max().orElseThrow();
    assertThat(sum.best())
        .isEqualTo(
            ThresholdCounts.THRESHOLDS.stream()
                .sorted(Comparator.comparingDouble(each -> Math.abs(2 * each - highest)))
                .filter(each ->
                    4 * ofTrue.size() * Math.pow(highest - f1.applyAsDouble(each), 2)
                        <= highest * (1 - highest))
                .findFirst());
  }

  private static ThresholdCounts perfect(int texts) {
    ThresholdCounts.Counter counter = new ThresholdCounts.Counter(2);
    IntStream.range(0, texts)
        .forEach(text -> counter.add(label -> label == 0, new float[] {9, -9}));
    return counter.counted();
  }

  @Test
  void aTieKeepsAHalfAndFewLabelsOrAnOlderSiteFitNothing() {
    assertThat(perfect(10).best()).contains(0.5);
    assertThat(perfect(9).best()).isEmpty();
    assertThat(perfect(10).plus(new ThresholdCounts(List.of())).plus(perfect(10)).best()).isEmpty();
  }

  @Test
  void countsThatNoModelGivesAreRefused() {
    assertThat(perfect(10).arePossible(3, 10)).isFalse();
    assertThat(perfect(10).arePossible(2, 9)).isFalse();
    List<Long> rising = new ArrayList<>(perfect(10).counts());
    rising.set(rising.size() - 3, 1L);
    assertThat(new ThresholdCounts(rising).arePossible(2, 10)).isFalse();
  }
}
