package io.tributary.coordinator.scheduling;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.algorithm.Adam;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.wire.WireLimits;
import io.tributary.coordinator.CoordinatorConfig;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class JobFitTest {
  private static final JobSpec JOB =
      JobSpec.builder()
          .name("fit")
          .seed(1L)
          .rounds(1)
          .model(
              ModelSpec.builder()
                  .vocabularySize(256)
                  .width(16)
                  .layers(1)
                  .heads(2)
                  .feedForwardWidth(32)
                  .contextLength(16)
                  .build())
          .local(LocalTraining.builder().learningRate(0.1).batchSize(4).epochs(1).build())
          .round(new RoundRules(4, 1.0, 1, null, null, null, null, null))
          .build();
  private static final long MODEL_BYTES = 4L * JOB.model().config().layout().parameterCount();

  private static WireLimits limits(long maxBlobBytes) {
    return new CoordinatorConfig.Limits(null, maxBlobBytes, null, null, null, null, null).wire();
  }

  @Test
  void acceptsAJobThatJustFits() {
    assertThatCode(
            () -> JobFit.require(JOB, limits(MODEL_BYTES), 7 * MODEL_BYTES, Optional.empty()))
        .doesNotThrowAnyException();
  }

  @Test
  void refusesARoundThatNoLogEntryCanName() {
    JobSpec crowd = JOB.with(1L, 1, new RoundRules(2_049, 1.0, 1, null, null, null, null, null));
    assertThatThrownBy(
            () -> JobFit.require(crowd, limits(MODEL_BYTES), Long.MAX_VALUE, Optional.empty()))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("a round asks 2049 sites")
        .hasMessageContaining("2048")
        .hasMessageContaining("lower round.cohort");
  }

  @Test
  void refusesAModelBeyondTheWireLimit() {
    assertThatThrownBy(
            () -> JobFit.require(JOB, limits(MODEL_BYTES - 1), 7 * MODEL_BYTES, Optional.empty()))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(MODEL_BYTES + " bytes cannot be sent");
  }

  @Test
  void refusesARoundThatTheDiskCannotHold() {
    assertThatThrownBy(
            () -> JobFit.require(JOB, limits(MODEL_BYTES), 7 * MODEL_BYTES - 1, Optional.empty()))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("4 updates of " + MODEL_BYTES + " bytes and 3 models")
        .hasMessageContaining("lower round.cohort");
  }

  @Test
  void countsTheStateOfTheServersOptimizer() {
    JobSpec adam = JOB.withServer(new ServerRules(new Adam(null, null, null), null, null, null));
    long needed = 7 * MODEL_BYTES + 2 * 2 * MODEL_BYTES; // two vectors, the head's and the next
    assertThatCode(() -> JobFit.require(adam, limits(MODEL_BYTES), needed, Optional.empty()))
        .doesNotThrowAnyException();
    assertThatThrownBy(
            () -> JobFit.require(adam, limits(MODEL_BYTES), needed - 1, Optional.empty()))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("and 2 optimizer states of " + 2 * MODEL_BYTES + " bytes");
  }
}
