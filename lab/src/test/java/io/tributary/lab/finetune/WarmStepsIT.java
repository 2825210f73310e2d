package io.tributary.lab.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
@Timeout(600)
class WarmStepsIT {
  private static final Path LAUNCHER =
      Path.of(System.getProperty("tributary.dist"), "bin/tributary");

  static Stream<String> options() throws IOException {
    String ofSimulations =
        Pattern.compile("(?m)^hottest=\"(?:\\$hottest )?(.*)\"$")
            .matcher(Files.readString(LAUNCHER))
            .results()
            .map(line -> line.group(1))
            .collect(Collectors.joining(" "));
    assertThat(ofSimulations).contains("Tier4");
    return Stream.of("", ofSimulations, "-Dtributary.onednn=false -XX:MaxVectorSize=16");
  }

  @ParameterizedTest
  @MethodSource("options")
  void noKernelBoxesItsVectorsAtASiteInASimulationOrAsOnArm(String options, @TempDir Path directory)
      throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(LAUNCHER.toString(), directory.resolve("llama").toString());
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
