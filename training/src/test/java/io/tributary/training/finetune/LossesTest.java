package io.tributary.training.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.model.HeadRules;
import io.tributary.training.engine.TokenBatch;
import org.junit.jupiter.api.Test;

class LossesTest {
  @Test
  void realTargetsHaveTheLossesOfTheTextbook() {
    TokenBatch batch = new TokenBatch(1, 1);
    batch.setValues(0, 1, 0);
    float[] logits = {(float) Math.log(3), 1_000};
    assertThat(
            Losses.ofSlot(HeadRules.ofFamily(HeadRules.Kind.MULTI_LABEL, 2), logits, batch, 0, 1))
        .isCloseTo((1_000 - Math.log(0.75)) / 2, within(1e-6));
    assertThat(logits).containsExactly(new float[] {-0.125f, 0.5f}, within(1e-6f));
    float[] number = {4};
    assertThat(
            Losses.ofSlot(HeadRules.ofFamily(HeadRules.Kind.REGRESSION, 1), number, batch, 0, 0.5f))
        .isEqualTo(9);
    assertThat(number).containsExactly(3);
  }
}
