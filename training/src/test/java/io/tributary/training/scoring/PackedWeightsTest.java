package io.tributary.training.scoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class PackedWeightsTest {
  @Property(seed = "1", tries = 100)
  void sumsAreThoseOfPlainLoopsAlsoBeyondSixteenBits(@ForAll long seed) {
    Random random = new Random(seed);
    int[][] weights = new int[1 + random.nextInt(PackedWeights.RESAMPLES)][];
    Arrays.setAll(weights, any -> random.ints(20, 0, 9_000).toArray());
    int[] records = random.ints(200, 0, 20).toArray();
    int[] cells = random.ints(200, 0, 6).sorted().toArray();
    long[][] expected = new long[weights.length][6];
    for (int r = 0; r < weights.length; r++) {
      for (int i = 0; i < cells.length; i++) {
        expected[r][cells[i]] += weights[r][records[i]];
      }
    }
    assertThat(new PackedWeights(weights).sums(records, cells, 6)).isDeepEqualTo(expected);
  }
}
