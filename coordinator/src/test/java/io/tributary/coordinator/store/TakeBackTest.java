package io.tributary.coordinator.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Retreat;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.store.FloatFile;
import io.tributary.common.wire.ProtocolException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TakeBackTest {
  private static final JobSpec ADAM =
      JobSpec.fromYaml(
          """
          {name: t, rounds: 9, round: {cohort: 3}, model: {preset: gpt-tiny},
           local: {learning-rate: 1, steps: 1}, server: {optimizer: adam, tau: 0.5, learning-rate: 0.5}}
          """);

  private static float[] filled(int count, float value) {
    float[] values = new float[count];
    Arrays.fill(values, value);
    return values;
  }

  private static long checksum(float[] values) {
    return FloatFile.checksum(0, values, 0, values.length);
  }

  private static Path write(Path file, float[] values) throws IOException {
    return Files.write(file, FloatFile.bytes(values).array());
  }

  @Test
  void anOptimizerBeginsAnewAndASolversFieldsStay(@TempDir Path directory) throws IOException {
    int count = ADAM.updateLayout().parameterCount();
    float[] ruined = filled(count, 9);
    float[] moments = filled(2 * count + 1, 7);
    Path good = write(directory.resolve("good"), filled(count, 1));
    Path model = write(directory.resolve("model"), ruined);
    Path state = write(directory.resolve("state"), moments);

    RoundProgram.Written written =
        TakeBack.to(
            good,
            ADAM,
            model,
            state,
            new RoundProgram.Written(checksum(ruined), checksum(moments)));

    Arrays.fill(moments, 0, count, 0);
    Arrays.fill(moments, count, 2 * count, 0.25f);
    assertThat(model).hasSameBinaryContentAs(good);
    assertThat(FloatFile.values(ByteBuffer.wrap(Files.readAllBytes(state)))).isEqualTo(moments);
    assertThat(written)
        .isEqualTo(new RoundProgram.Written(checksum(filled(count, 1)), checksum(moments)));
  }

  @Test
  void anAdaptiveServerIsSlowedToo() {
    JobSpec slowed = new Retreat(2, 5).slowed(ADAM);

    assertThat(slowed.local().learningRate(6, 9)).isEqualTo(1 / 16.0);
    assertThat(slowed.server().learningRate(6, 9)).isEqualTo(0.5 / 16);
  }

  @Test
  void noTaskCanRaiseTheRate() {
    for (int count : new int[] {-1, 5, 16}) {
      assertThatThrownBy(() -> new Retreat(count, 99)).isInstanceOf(ProtocolException.class);
    }
  }
}
