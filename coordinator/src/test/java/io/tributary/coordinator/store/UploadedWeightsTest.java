package io.tributary.coordinator.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.Sha256;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UploadedWeightsTest {
  private static final byte[] ZEROS = new byte[12];
  private static final String DIGEST = Sha256.hex(ZEROS);

  @TempDir Path home;

  private static JobSpec job(String program) {
    return ConfigReader.readYamlText(
        """
        name: j
        rounds: 1
        local: {learning-rate: 1, steps: 1}
        round: {cohort: 1}
        model: {initial-weights: "%s", external: {program: %s, tensors: [{name: w, shape: [3]}]}}
        """
            .formatted(DIGEST, program.repeat(64))
            .getBytes(StandardCharsets.UTF_8),
        JobSpec.class,
        "the job");
  }

  private long append(long offset, byte[] piece) {
    return new UploadedWeights(home)
        .append(DIGEST, offset, Base64.getEncoder().encode(piece))
        .bytes();
  }

  private HomeBases.Upload settle(String program) {
    return new UploadedWeights(home).settle(job(program));
  }

  @Test
  void anUploadGoesOnWhereItBrokeOff() {
    assertThat(append(0, new byte[5])).isEqualTo(5);
    assertThat(append(0, new byte[5])).isEqualTo(5);
    assertThat(settle("a")).isEqualTo(new HomeBases.Upload(5, false));
    append(5, new byte[7]);
    assertThat(settle("a")).isEqualTo(new HomeBases.Upload(12, true));
    assertThat(settle("a").whole()).isTrue();
  }

  @Test
  void twoProgramsMayStartFromTheSameWeights() {
    for (String program : List.of("a", "b")) {
      append(0, ZEROS);
      assertThat(settle(program).whole()).isTrue();
    }
    ImportedModels.of(home).require(job("a"));
    ImportedModels.of(home).require(job("b"));
  }

  @Test
  void wrongBytesAreRefusedAndForgotten() {
    for (byte[] wrong : List.of(new byte[16], Arrays.copyOf(new byte[] {1}, 12))) {
      append(0, wrong);
      assertThatThrownBy(() -> settle("a")).isInstanceOf(UserErrorException.class);
      assertThat(settle("a")).isEqualTo(new HomeBases.Upload(0, false));
    }
  }

  @Test
  void aPieceNeedsADigestAndBase64() {
    UploadedWeights uploads = new UploadedWeights(home);
    assertThatThrownBy(() -> uploads.append("..", 0, new byte[0])).hasMessageContaining("SHA-256");
    assertThatThrownBy(() -> uploads.append(DIGEST, 0, ZEROS))
        .isInstanceOf(UserErrorException.class);
  }
}
