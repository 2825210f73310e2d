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
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The four hospitals as a user starts them. */
@Tag("slow")
@Timeout(600)
class HeartsDemoIT {
  @TempDir Path directory;

  static Path hearts() {
    Path files = Path.of(System.getProperty("tributary.hearts", "../../shared/data/heart"));
    Assumptions.assumeTrue(
        Files.isDirectory(files),
        "UCI's heart disease files are not here: name their directory by -Dtributary.hearts");
    return files;
  }

  @Test
  @Tag("release")
  void everyHospitalGetsTheModelAndNoneLoadsTheMathsLibrary() throws Exception {
    Path out = directory.resolve("out");
    ProcessBuilder demo =
        new ProcessBuilder(
            System.getProperty("tributary.dist") + "/bin/tributary",
            "demo",
            "hearts",
            "--data",
            hearts().toString(),
            "--home",
            directory.resolve("home").toString(),
            "--output",
            "json");
    demo.environment()
        .merge(
            "TRIBUTARY_JAVA_OPTS",
            " -Xlog:class+load:file=" + directory + "/%p.classes",
            String::concat);
    int exitCode = demo.redirectErrorStream(true).redirectOutput(out.toFile()).start().waitFor();
    assertThat(exitCode).as(Files.readString(out)).isZero();
    JsonNode result = new ObjectMapper().readTree(lastLine(out));
    assertThat(result.path("killed").asInt()).isEqualTo(1);
    assertThat(result.at("/auc/4/federation").asDouble())
        .isGreaterThan(0.82)
        .isGreaterThan(result.at("/auc/4/others").asDouble());
    assertThat(result.path("newPatientIll").asDouble()).isGreaterThan(0.8);
    for (String site : List.of("cleveland", "hungary", "switzerland", "long-beach")) {
      assertThat(lastLine(directory.resolve("home/sites/" + site + "/log")))
          .contains("The finished model is in", "predict --model");
    }
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(directory, "*.classes")) {
      List<Path> logs = new ArrayList<>();
      processes.forEach(logs::add);
      assertThat(logs)
          .hasSize(7)
          .allSatisfy(
              log ->
                  assertThat(
                          Files.readAllLines(log).stream()
                              .filter(line -> line.contains(" org.nd4j.")))
                      .isEmpty());
    }
  }

  private static String lastLine(Path file) throws IOException {
    return Files.readString(file).lines().reduce("", (a, b) -> b);
  }

  @Test
  @Tag("release")
  void privateRecordsCostTheHospitalsLittle() throws Exception {
    Path out = directory.resolve("out");
    assertThat(
            new ProcessBuilder(
                    System.getProperty("tributary.dist") + "/bin/tributary",
                    "demo",
                    "hearts",
                    "--epsilon",
                    "3",
                    "--data",
                    hearts().toString(),
                    "--output",
                    "json")
                .redirectErrorStream(true)
                .redirectOutput(out.toFile())
                .start()
                .waitFor())
        .isZero();
    JsonNode rows = new ObjectMapper().readTree(lastLine(out)).path("rows");
    assertThat(rows.at("/2/epsilon").asDouble()).isEqualTo(3);
    assertThat(rows.at("/2/mean").asDouble())
        .isGreaterThan(0.85)
        .isGreaterThan(rows.at("/0/mean").asDouble() - 0.02);
  }
}
