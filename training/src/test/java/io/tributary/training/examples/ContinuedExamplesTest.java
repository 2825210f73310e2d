package io.tributary.training.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.BatchStream;
import io.tributary.training.engine.TokenBatch;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContinuedExamplesTest {
  @ParameterizedTest
  @CsvSource({"100, 10, 10", "101, 12, 9", "7, 20, 2", "30, 20, 3"})
  void roundsTogetherReadEveryExampleEquallyOften(int size, int perRound, int rounds) {
    int[] reads = new int[size];
    Examples examples = Examples.of(size, (index, batch, sequence) -> reads[index]++);
    ExampleSource all = new ExampleSource.Of(8, examples, examples, 1);
    TokenBatch batch = TokenBatch.of(TransformerConfig.preset("gpt-tiny"), perRound);
    for (long round = 0; round < rounds; round++) {
      ExampleSource part = new ContinuedExamples(all, 5, round * perRound, perRound);
      assertThat(part.trainingCount()).isEqualTo(size);
      new BatchStream(part, round).fill(batch, perRound);
    }
    int passes = perRound * rounds / size;
    assertThat(IntStream.of(reads)).allMatch(count -> count == passes || count == passes + 1);
  }
}
