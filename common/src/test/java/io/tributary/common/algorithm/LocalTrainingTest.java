package io.tributary.common.algorithm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;

class LocalTrainingTest {
  private static LocalTraining training(LocalTraining.Schedule schedule, Double last) {
    return LocalTraining.builder()
        .learningRate(0.003)
        .finalLearningRate(last)
        .learningRateSchedule(schedule)
        .epochs(1)
        .build();
  }

  @Test
  void badValuesAreNamed() {
    assertThatThrownBy(() -> LocalTraining.ofSteps(-1, 4, 1))
        .hasMessage("local.learning-rate is -1.0 but must be finite and above 0");
    assertThatThrownBy(() -> LocalTraining.ofSteps(Double.NaN, 4, 1))
        .hasMessageContaining("local.learning-rate is NaN");
    assertThatThrownBy(() -> LocalTraining.ofSteps(1, 0, 1))
        .hasMessageContaining("local.batch-size is 0");
    assertThatThrownBy(() -> LocalTraining.ofSteps(1, 4, -2))
        .hasMessageContaining("local.steps is -2");
    assertThatThrownBy(() -> LocalTraining.builder().learningRate(1.0).epochs(0).build())
        .hasMessageContaining("local.epochs is 0");
  }

  @Test
  void cosineStartsAtTheFirstRateAndEndsAtTheLast() {
    LocalTraining training = training(null, 0.0003);
    assertThat(training.learningRate(1, 7)).isEqualTo(0.003);
    assertThat(training.learningRate(4, 7)).isCloseTo(0.00165, within(1e-15));
    assertThat(training.learningRate(7, 7)).isCloseTo(0.0003, within(1e-15));
  }

  @Test
  void linearMovesInEqualSteps() {
    LocalTraining training = training(LocalTraining.Schedule.LINEAR, 0.001);
    assertThat(training.learningRate(2, 3)).isCloseTo(0.002, within(1e-15));
  }

  @Test
  void withoutAFinalRateTheRateStays() {
    LocalTraining training = training(null, null);
    assertThat(training.learningRate(5, 9)).isEqualTo(0.003);
    assertThat(training.learningRate(1, 1)).isEqualTo(0.003);
  }
}
