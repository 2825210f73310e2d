package io.tributary.common.algorithm;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.wire.Digest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckedMeanTest {
  private static final int VALUES = 300;
  private static final WeightedMean BOUNDED = new WeightedMean(null, null);

  /** Updates around a common direction. The first ones claim a weight, and multiply theirs. */
  private static List<FoldInput> round(int seed, int sites, int large, long claim, double factor) {
    List<FoldInput> inputs = new ArrayList<>();
    for (FoldInput honest : MemoryUpdates.random(new Random(seed), sites, VALUES)) {
      boolean changed = inputs.size() < large;
      double[] values = MemoryUpdates.values(honest, VALUES);
      float[] sent = new float[VALUES];
      for (int i = 0; i < VALUES; i++) {
        sent[i] = (float) ((values[i] + 0.25) / 8 * (changed ? factor : 1));
      }
      inputs.add(MemoryUpdates.input(changed ? claim : 100, sent));
    }
    return inputs;
  }

  private static double[] fold(Aggregator rule, List<FoldInput> inputs) {
    return MemoryUpdates.aggregate(rule, inputs, VALUES, 64);
  }

  @ParameterizedTest
  @CsvSource({
    "10, 2, 1048576, -10",
    "10, 2, 256, -10",
    "10, 3, 5000, -1.5",
    "5, 2, 900, -3",
    "40, 2, 9000, -2",
    "10, 2, 9000, 20"
  })
  void liarsGainNothingByTheirClaims(int sites, int liars, long claim, double factor) {
    for (int seed = 0; seed < 10; seed++) {
      List<FoldInput> claimed = round(seed, sites, liars, claim, factor);
      assertThat(fold(new CheckedMean(BOUNDED, true, 0), claimed))
          .isEqualTo(fold(BOUNDED, round(seed, sites, liars, 100, factor)))
          .isNotEqualTo(fold(BOUNDED, claimed));
    }
  }

  @ParameterizedTest
  @CsvSource({"2, 1, true", "4, 2, true", "2, 20, false"})
  void honestLargeSitesKeepEveryBit(int large, double longer, boolean equalSteps) {
    for (int seed = 0; seed < 10; seed++) {
      List<FoldInput> inputs = round(seed, 10, large, 100_000, longer);
      assertThat(fold(new CheckedMean(BOUNDED, equalSteps, 0), inputs))
          .isEqualTo(fold(BOUNDED, inputs));
    }
  }

  @Test
  void aSmallLiarCannotDiscreditLargeSites() {
    List<FoldInput> inputs = round(0, 10, 2, 100_000, 1);
    float[] huge = new float[VALUES];
    Arrays.fill(huge, -8);
    inputs.add(MemoryUpdates.input(100, huge));
    assertThat(fold(new CheckedMean(BOUNDED, true, 0), inputs)).isEqualTo(fold(BOUNDED, inputs));
  }

  @ParameterizedTest
  @CsvSource({"-2, 100", "1, 800"})
  void aClusterCountsAsOneMachineDoes(double factor, long most) throws IOException {
    List<FoldInput> inputs = round(0, 10, 2, 9_000, factor);
    Map<Digest, Double> norms = new HashMap<>();
    inputs.forEach(input ->
        norms.put(
            input.digest(),
            Math.sqrt(Arrays.stream(MemoryUpdates.values(input, VALUES)).map(x -> x * x).sum())));
    FoldCounts counts =
        UpdateTiles.countsByNorms(
            new CheckedMean(BOUNDED, true, 0),
            MemoryUpdates.FORMAT,
            inputs,
            norms,
            (all, counted) -> fold(spec -> WeightedMean.fold(spec, counted), all));
    assertThat(counts.mostWeight()).isEqualTo(most);
  }

  @Test
  void aJobThatTurnsABoundOffIsNotChecked() {
    Aggregator trusting = new WeightedMean(Double.POSITIVE_INFINITY, null);
    assertThat(CheckedMean.of(trusting, LocalTraining.ofSteps(0.1, 1, 1))).isSameAs(trusting);
  }

  @ParameterizedTest
  @CsvSource({"25, true", "2500, false"})
  void longUpdatesAreHonestOnlyIfTheMedianSiteStopsEarly(int steps, boolean cut) {
    LocalTraining local =
        LocalTraining.ofSteps(0.1, 4, steps)
            .withSiteSteps(new SiteSteps(1, LocalTraining.MAX_STEPS));
    List<FoldInput> inputs = round(0, 10, 2, 9_000, 20);
    assertThat(fold(CheckedMean.of(BOUNDED, local), inputs))
        .isEqualTo(fold(BOUNDED, cut ? round(0, 10, 2, 100, 20) : inputs));
  }
}
