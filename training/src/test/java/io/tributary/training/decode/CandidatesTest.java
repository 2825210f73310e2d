package io.tributary.training.decode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class CandidatesTest {
  @Property(seed = "1")
  void theCutsAreThoseOfSortingAllTokens(
      @ForAll @IntRange(min = 1, max = 300) int tokens,
      @ForAll @IntRange(min = 1, max = 400) int topK,
      @ForAll @IntRange(min = 1, max = 97) int share) {
    Random random = new Random(tokens);
    float[] logits = new float[tokens];
    IntStream.range(0, tokens)
        .forEach(i -> logits[i] = (float) Math.rint(6 * random.nextGaussian()) / 2); // with ties
    List<Integer> order =
        IntStream.range(0, tokens)
            .boxed()
            .sorted(Comparator.comparingDouble(i -> 0.0 - logits[i]))
            .limit(topK)
            .toList();
    double topP = share / 97.0;
    double all = order.stream().mapToDouble(i -> Math.exp(logits[i] / 0.7)).sum();
    double[] weights = new double[tokens];
    double held = 0;
    for (int token : order) {
      weights[token] = topP == 1 || held < topP * all ? Math.exp(logits[token] / 0.7) : 0;
      held += weights[token];
    }
    double sum = held;

    double[] found = new double[tokens];
    Candidates.likeliest(logits, topK, 0.7).holding(topP).writeProbabilities(found);

    assertThat(found)
        .containsExactly(
            IntStream.range(0, tokens).mapToDouble(i -> weights[i] / sum).toArray(), within(1e-12));
  }
}
