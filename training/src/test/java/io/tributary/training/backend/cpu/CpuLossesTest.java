package io.tributary.training.backend.cpu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.training.engine.LogitLoss;
import org.junit.jupiter.api.Test;

class CpuLossesTest {
  private static Matrix row(float... values) {
    return Matrix.allocate(1, values.length).fill(values);
  }

  @Test
  void realTargetsHaveTheLossesOfTheTextbook() {
    Matrix logits = row((float) Math.log(3), 1_000);
    assertThat(CpuLosses.logitLoss(LogitLoss.BINARY_CROSS_ENTROPY, logits, new float[] {1, 0}, 1))
        .isCloseTo((1_000 - Math.log(0.75)) / 2, within(1e-6));
    assertThat(logits.row(0)).containsExactly(new float[] {-0.125f, 0.5f}, within(1e-6f));
    Matrix number = row(4);
    assertThat(CpuLosses.logitLoss(LogitLoss.SQUARED_ERROR, number, new float[] {1}, 0.5f))
        .isEqualTo(9);
    assertThat(number.row(0)).containsExactly(3);
  }
}
