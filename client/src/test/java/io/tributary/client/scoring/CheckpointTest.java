package io.tributary.client.scoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

class CheckpointTest {
  private static Checkpoint of(double... losses) {
    return new Checkpoint(new float[0], 0, losses);
  }

  private static boolean beatsTwos(double... losses) {
    return of(losses).beats(of(Arrays.stream(losses).map(any -> 2).toArray()), 1);
  }

  @Test
  void aGainMustExceedItsStandardError() {
    assertThat(beatsTwos(1, 1, 1, 1, 1, 1, 3, 3, 3, 3)).as("0.2 with an error of 0.33").isFalse();
    assertThat(beatsTwos(1, 1, 1, 1, 1, 1, 1, 3, 3, 3)).as("0.4 with an error of 0.31").isTrue();
  }

  @Test
  void eachOfAFewRecordsMustGain() {
    assertThat(beatsTwos(0, 0, 0, 2.1)).isFalse();
    assertThat(beatsTwos(1.9, 1.9, 1.9)).isTrue();
    assertThat(beatsTwos()).isFalse();
  }

  @Test
  void aDivergedModelLosesToAnyOther() {
    assertThat(of(9, 9).beats(of(1, Double.NaN), 1)).isTrue();
    assertThat(beatsTwos(1, Double.NaN)).isFalse();
  }
}
