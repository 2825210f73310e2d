package io.tributary.lab.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Timeout(600)
class WarmStepsIT {
  @ParameterizedTest
  @ValueSource(strings = {"", "-Dtributary.onednn=false -XX:MaxVectorSize=16"})
  void noKernelBoxesItsVectorsWithDefaultOptionsOrAsOnArm(String options, @TempDir Path directory)
      throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(
            System.getProperty("tributary.dist") + "/bin/tributary",
            directory.resolve("llama").toString());
    builder
        .environment()
        .putAll(
            Map.of(
                "TRIBUTARY_MAIN",
                WarmSteps.class.getName(),
                "TRIBUTARY_CLASSES",
                "target/test-classes",
                "TRIBUTARY_LIMITS",
                "-XX:+UseSerialGC",
                "TRIBUTARY_JAVA_OPTS",
                options));
    Process process = builder.redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s", said).isZero();
    assertThat(said).contains("Vector API");
  }
}
