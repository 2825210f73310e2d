package io.tributary.client.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.store.ScratchDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Scripts stand for a JVM whose driver fails. */
class Dl4jTrialTest {
  private static String outcome(String script, int seconds) throws IOException {
    try (ScratchDirectory scratch = ScratchDirectory.create("test")) {
      ProcessBuilder process =
          new ProcessBuilder("sh", "-c", script).directory(scratch.path().toFile());
      return TrialResult.of(() -> Dl4jTrial.answer(process, scratch, Duration.ofSeconds(seconds)))
          .toString();
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
  void aProcessThatDiesHangsOrSaysNothingHasNotPassed() throws IOException {
    assertThat(outcome("echo no kernel image >&2; kill -9 $$", 60))
        .isEqualTo("no: its process ended with exit code 137: no kernel image");
    assertThat(outcome("read never", 0)).startsWith("no: its process has not ended");
    assertThat(outcome("true", 60)).startsWith("no: ");
    assertThat(outcome("echo '{\"passed\": false, \"words\": \"off\"}' >answer.json", 60))
        .isEqualTo("no: off");
  }

  @ParameterizedTest
  @CsvSource({", 1", "'4, 6', 6", "'GPU-a,GPU-b', GPU-b", "GPU-a, ''"})
  void theSecondGpuIsTheSecondOfThoseThatAreVisible(String listed, String shown) {
    Map<String, String> environment = new HashMap<>();
    environment.put("CUDA_VISIBLE_DEVICES", listed);
    Dl4jTrial.showOnly(1, environment);
    assertThat(environment).containsEntry("CUDA_VISIBLE_DEVICES", shown);
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
  void aMissingLibraryThatTheBackendOnlyPrintsIsNamed() throws IOException {
    assertThat(
            outcome(
                "echo a.so: libcuda.so.1: cannot open shared object file; echo '{\"words\": \"none\"}' >answer.json",
                60))
        .startsWith("no: it needs the system library libcuda.so.1");
  }
}
