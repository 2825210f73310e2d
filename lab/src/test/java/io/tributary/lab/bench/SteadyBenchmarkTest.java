package io.tributary.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.model.AttentionRules;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.TransformerConfig;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SteadyBenchmarkTest {

  private static final TransformerConfig CONFIG =
      new TransformerConfig(32, 16, 2, 2, 16, 16)
          .edit()
          .attention(AttentionRules.MULTI_HEAD.tiled(8))
          .feedForward(FeedForwardRules.experts(4, 2))
          .build();

  @Test
  void expertsAndTilesLearnAndTheLargestReadingGivesTheGrowth() {
    Iterator<Long> readings = List.of(100L, 150L, 120L, 110L).iterator();
    try (BenchmarkSteps training = new BenchmarkSteps(CONFIG, 2, 1)) {
      SteadyBenchmark.Result result = SteadyBenchmark.watch(training, 2, 51, readings::next);
      assertThat(result.lastLoss())
          .as("one batch, learned by heart")
          .isLessThan(result.firstLoss());
      assertThat(result.growth()).isEqualTo(0.5);
      assertThat(result.residentBytesAfter()).isEqualTo(110);
    }
  }

  @Test
  @Tag("measures")
  void theyAlsoLearnWhileTheRealMemoryIsRead() {
    SteadyBenchmark.Result result = SteadyBenchmark.run(CONFIG, 2, 1, 100);
    System.out.printf(
        "BENCHMARK 100 warm steps of experts and tiles: resident memory grows by %.1f %%%n",
        100 * result.growth());
    assertThat(result.residentBytesBefore()).isPositive();
    assertThat(result.lastLoss()).isLessThan(result.firstLoss());
  }

  @Test
  void stepsAreNeeded() {
    assertThatThrownBy(() -> SteadyBenchmark.run(new TransformerConfig(8, 8, 1, 2, 8, 8), 1, 1, 0))
        .hasMessageContaining("steps is 0");
  }
}
