package io.tributary.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.algorithm.AggregationRefusedException;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.Krum;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FoldBenchmarkTest {
  @TempDir Path directory;

  @Test
  @Tag("slow")
  void timesEveryRuleAndLeavesNothingBehind() throws IOException {
    for (String rule : AggregationRules.names()) {
      FoldBenchmark.RuleRate rate =
          FoldBenchmark.rule(directory, FoldBenchmark.rules(rule, 6), 6, 3_000, 1);
      assertThat(rate.rule()).isEqualTo(rule);
      assertThat(rate.seconds()).isPositive();
      assertThat(rate.megabytesPerSecond()).isPositive();
    }
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void choosesParametersThatTheNumberOfUpdatesAllows() {
    assertThat(FoldBenchmark.rules("krum", 100).rule()).isEqualTo(new Krum(20));
    assertThat(FoldBenchmark.rules("krum", 5).rule()).isEqualTo(new Krum(1));
    AggregationRules krum = FoldBenchmark.rules("krum", 2);
    assertThat(krum.rule()).isEqualTo(new Krum(0));
    assertThatThrownBy(() -> FoldBenchmark.rule(directory, krum, 2, 10, 1))
        .isInstanceOf(AggregationRefusedException.class)
        .hasMessageContaining("the number of updates is 2 but the rule krum needs 3");
  }
}
