package io.tributary.common.program;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.analysis.SumFormat;
import io.tributary.common.head.HeadShape;
import io.tributary.common.privacy.NoisySum;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NoisyScheduleTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 7, 31, 32})
  void eachRoundOfAHeadOnlyJobCountsItsOwnExchanges(int rounds) {
    Stage before = Stage.training(0);
    for (int sequence = 1; sequence <= 32; sequence++) {
      Stage stage = new NoisySchedule(32, 0).stage(sequence, rounds);
      assertThat(List.of(stage.round(), stage.exchange()))
          .isIn(List.of(before.round(), before.exchange() + 1), List.of(before.round() + 1, 1));
      before = stage;
    }
    assertThat(before.round()).isEqualTo(rounds);
  }

  /** Theorem 1 of Kairouz, Liu and Steinke (2021), for the narrowest noise and the most sites. */
  @Test
  void summingSharesOfDiscreteNoiseCostsLessThanADoubleHolds() {
    double spread =
        (double) NoisySum.spread(1, JobNoise.MIN_SIGMA / Math.sqrt(NoisySchedule.CENSUS_UNITS));
    double logOfLargestTerm = -Math.PI * Math.PI * spread * spread;
    assertThat(logOfLargestTerm + Math.log(10.0 * SumFormat.MAX_SITES * HeadShape.MAX_HELD))
        .isLessThan(Math.log(Double.MIN_VALUE));
  }
}
