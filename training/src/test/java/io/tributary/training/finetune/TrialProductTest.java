package io.tributary.training.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class TrialProductTest {
  @ParameterizedTest
  @EnumSource(Products.Turn.class)
  void thePathForAGpuAgreesWithJava(Products.Turn turn) {
    try (Products products = new DeviceProducts()) {
      assertThat(TrialProduct.error(products, turn)).isBetween(1e-9, 1e-3);
    }
  }

  @Test
  void aKernelThatDoesNothingShows() {
    Products idle =
        new Products() {
          @Override
          public void large(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c) {}

          @Override
          public void small(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c) {}
        };
    assertThat(TrialProduct.error(idle, Products.Turn.NEITHER)).isEqualTo(1);
  }
}
