package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The four hospitals as a user starts them. */
@Tag("slow")
@Timeout(600)
class HeartsDemoIT {
  @TempDir Path directory;

  private JsonNode demo(Patients patients, String option, String value) throws Exception {
    Path launcher = Path.of(System.getProperty("tributary.dist"), "bin/tributary");
    Path hearts = patients.hearts(directory.resolve("hearts"));
    String javaOptions = " -Xlog:class+load:file=" + directory + "/%p.classes";
    if (patients == Patients.INVENTED) { // The demo takes only the files that its examples pin.
      Path other = directory.resolve("distribution");
      patients.examples(hearts, other.resolve("examples"));
      Files.createSymbolicLink(
          Files.createDirectory(other.resolve("bin")).resolve("tributary"), launcher);
      javaOptions += " -Dtributary.dist=" + other;
    }
    ProcessBuilder demo =
        new ProcessBuilder(
            launcher.toString(),
            "demo",
            "hearts",
            "--data",
            hearts.toString(),
            option,
            value,
            "--output",
            "json");
    demo.environment().merge("TRIBUTARY_JAVA_OPTS", javaOptions, String::concat);
    Path out = directory.resolve("out");
    int exitCode = demo.redirectErrorStream(true).redirectOutput(out.toFile()).start().waitFor();
    assertThat(exitCode).as(Files.readString(out)).isZero();
    return new ObjectMapper().readTree(lastLine(out));
  }

  @ParameterizedTest
  @MethodSource(Patients.OF_HEARTS)
  @Tag("heavy")
  void everyHospitalGetsTheModelAndNoneLoadsTheMathsLibrary(Patients patients) throws Exception {
    JsonNode result = demo(patients, "--home", directory.resolve("home").toString());
    assertThat(result.path("killed").asInt()).isEqualTo(1);
    assertThat(result.at("/auc/4/federation").asDouble())
        .isGreaterThan(0.82)
        .isGreaterThan(result.at("/auc/4/others").asDouble());
    assertThat(result.path("newPatientIll").asDouble()).isGreaterThan(0.8);
    for (String site : List.of("cleveland", "hungary", "switzerland", "long-beach")) {
      assertThat(directory.resolve("home/sites/" + site + "/site.yaml"))
          .content()
          .contains("secure-aggregation");
      assertThat(lastLine(directory.resolve("home/sites/" + site + "/log")))
          .contains("The finished model is in", "predict --model");
    }
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(directory, "*.classes")) {
      List<Path> logs = new ArrayList<>();
      processes.forEach(logs::add);
      assertThat(logs)
          .hasSize(7)
          .allSatisfy(log ->
              assertThat(
                      Files.readAllLines(log).stream().filter(line -> line.contains(" org.nd4j.")))
                  .isEmpty());
    }
  }

  private static String lastLine(Path file) throws IOException {
    return Files.readString(file).lines().reduce("", (a, b) -> b);
  }

  @ParameterizedTest
  @MethodSource(Patients.OF_HEARTS)
  @Tag("heavy")
  void privateRecordsCostTheHospitalsLittle(Patients patients) throws Exception {
    JsonNode rows = demo(patients, "--epsilon", "3").path("rows");
    assertThat(rows.at("/2/epsilon").asDouble()).isEqualTo(3);
    assertThat(rows.at("/2/mean").asDouble())
        .isGreaterThan(0.85)
        .isGreaterThan(rows.at("/0/mean").asDouble() - 0.02);
  }
}
