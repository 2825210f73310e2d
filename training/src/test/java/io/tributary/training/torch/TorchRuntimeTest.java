package io.tributary.training.torch;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.UserErrorException;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
class TorchRuntimeTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "read a; exit 3 | 50000 | exit code 3",
        "read a; read b | 50 | silent for more than 0.05 s",
        "read a; echo Welcome; read b | 50000 | broke its protocol",
        "read a; echo {\\\"floats\\\": 9}; read b | 50000 | broke its protocol",
        "read a; echo {\\\"refused\\\": \\\"lacks peft\\\"}; read b | 50000 | lacks peft"
      })
  void aPythonThatDoesNotGreetIsReported(String script, long silenceMillis, String reason) {
    try (TorchRuntime runtime =
        new TorchRuntime(
            arguments -> new ProcessBuilder("sh", "-c", script),
            new TorchRuntime.Options("cpu", false, silenceMillis),
            UserErrorException::failed)) {
      assertThatThrownBy(runtime::require)
          .isInstanceOf(UserErrorException.class)
          .hasMessageContaining(reason);
    }
  }
}
