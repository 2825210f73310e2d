package io.tributary.training.scoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.job.Objective;
import io.tributary.common.tags.MatchCounter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class LabelAucTest {
  private static ScoredExample example(int labels, float... logits) {
    MatchCounter counter = new MatchCounter(logits.length);
    counter.addLabels(label -> (labels >> label & 1) == 1, label -> logits[label] > 0);
    return ScoredExample.Found.of(1, 1, counter.counts()).withLogits(logits);
  }

  @Property(seed = "1", tries = 100)
  void eachAucIsTheShareOfOrderedPairsAndIsWithheldWithoutPairs(
      @ForAll long seed,
      @ForAll @IntRange(min = 2, max = 4) int labels,
      @ForAll @IntRange(min = 1, max = 9) int records) {
    Random random = new Random(seed);
    int[] truth = random.ints(2L * records, 0, 1 << labels).toArray();
    float[][] logits = new float[truth.length][labels];
    for (float[] row : logits) {
      for (int label = 0; label < labels; label++) {
        row[label] = 40 * random.nextInt(-2, 3); // ties, and probabilities that round to 1
      }
    }
    List<String> names = List.of("a", "b", "c", "d").subList(0, labels);
    Map<String, Double> expected = new LinkedHashMap<>();
    for (int label = 0; label < labels; label++) {
      double pairs = 0;
      double ordered = 0;
      for (int i = 0; i < truth.length; i++) {
        for (int j = 0; j < truth.length; j++) {
          if ((truth[i] >> label & 1) > (truth[j] >> label & 1)) {
            pairs++;
            ordered += (1 + Math.signum(logits[i][label] - logits[j][label])) / 2;
          }
        }
      }
      if (pairs > 0) {
        expected.put(names.get(label), ordered / pairs);
      }
    }
    List<List<ScoredExample>> persons = new ArrayList<>();
    for (int i = 0; i < truth.length; i += 2) {
      persons.add(List.of(example(truth[i], logits[i]), example(truth[i + 1], logits[i + 1])));
    }
    ScoredRecords scored = new ScoredRecords(Objective.MULTI_LABEL, persons);
    assertThat(scored.aucByLabel(names)).isEqualTo(expected);
    Estimate mean = scored.scores(labels, () -> {}).get(Metric.AUC);
    if (expected.isEmpty()) {
      assertThat(mean).isNull();
    } else {
      assertThat(mean.value())
          .isCloseTo(
              expected.values().stream().mapToDouble(auc -> auc).average().orElseThrow(),
              within(1e-12));
    }
  }

  @Test
  void theMeanHasNoIntervalIfOneExampleAloneLacksALabel() {
    Random random = new Random(1);
    ScoredRecords scored =
        new ScoredRecords(
            Objective.MULTI_LABEL,
            IntStream.range(0, 30)
                .mapToObj(i -> List.of(example(i % 2 + (i > 0 ? 2 : 0), random.nextFloat(), i % 3)))
                .toList());
    assertThat(scored.scores(2, () -> {}).get(Metric.AUC).interval()).isNull();
  }
}
