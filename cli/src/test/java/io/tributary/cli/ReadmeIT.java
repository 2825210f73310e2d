package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the README's job and code as they stand. FineTuningDemoIT runs its first command. */
@Tag("slow")
@Tag("heavy")
@Timeout(1800)
class ReadmeIT {
  private static final Path DISTRIBUTION =
      Path.of(System.getProperty("tributary.dist")).toAbsolutePath();

  @TempDir Path directory;

  @BeforeEach
  void aCheckout() throws IOException {
    Files.createSymbolicLink(directory.resolve("examples"), DISTRIBUTION.resolve("examples"));
    Files.createSymbolicLink(directory.resolve("tributary"), DISTRIBUTION.resolve("bin/tributary"));
  }

  @Test
  void theJobGivesThePrintedAnswersAtTheCommandLineInPythonAndInJava() throws Exception {
    assumeTrue(
        System.getenv("TRIBUTARY_TEST_TRANSFORMERS") != null,
        "TRIBUTARY_TEST_TRANSFORMERS names no Python with OpenAI's client");
    Files.writeString(directory.resolve("job.yaml"), blocks("yaml").get(0));
    List<String> answers = blocks("text").get(0).lines().filter(line -> !line.isEmpty()).toList();

    assertThat(run(blocks("sh").get(0)))
        .containsSubsequence(answers)
        .doesNotContain("WARN", "warning:");
    assertThat(directory.resolve("run/report.html")).isNotEmptyFile();
    assertThat(askTheServerFromPython()).contains(answers.get(1));
    assertThat(askFromJava()).contains(answers.get(1));
  }

  @Test
  void thePrivateJobIsRightFarMoreOftenThanAGuess() throws Exception {
    assertThat(blocks("sh")).as("the commands that these tests run").hasSize(3);
    String command = blocks("sh").get(1).strip();

    assertThat(run(command)).contains("private: epsilon 3.0");
    run(command + " --output json | tail -n 1 > result.json");

    JsonNode result = Json.MAPPER.readTree(directory.resolve("result.json").toFile());
    assertThat(result.at("/testMetrics/accuracy").asDouble()).isGreaterThan(0.7);
  }

  private String askTheServerFromPython() throws IOException, InterruptedException {
    Process server =
        new ProcessBuilder("sh", "-c", "exec " + blocks("sh").get(2).strip() + " --port 0")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    try {
      String url =
          server
              .inputReader(StandardCharsets.UTF_8)
              .lines()
              .filter(line -> line.endsWith("/v1"))
              .findFirst()
              .orElseThrow()
              .replaceFirst(".* ", "");
      Files.writeString(
          directory.resolve("ask.py"),
          blocks("python").get(0).replace("http://127.0.0.1:8000/v1", url));
      return run("\"$TRIBUTARY_TEST_TRANSFORMERS\" ask.py");
    } finally {
      server.destroyForcibly().waitFor();
    }
  }

  private String askFromJava() throws IOException, InterruptedException {
    Files.writeString(
        directory.resolve("Service.java"),
        """
        import io.tributary.client.predict.*;
        import java.nio.file.Path;
        class Service { public static void main(String[] none) throws Exception { %s } }
        """
            .formatted(blocks("java").get(0)));
    String java = Path.of(System.getProperty("java.home"), "bin/java").toString();
    return run(
        "'%s' -cp '%2$s/lib/*:%2$s/lib/engine/*' Service.java".formatted(java, DISTRIBUTION));
  }

  private String run(String commands) throws IOException, InterruptedException {
    return Tutorial.of(commands)
        .with("TRIBUTARY_JAVA_OPTS", "") // a real model is slow without the optimizing compiler
        .run(directory);
  }

  private static List<String> blocks(String language) throws IOException {
    return Pattern.compile("(?ms)^```" + language + "\n(.*?)^```$")
        .matcher(Files.readString(Path.of("../README.md")))
        .results()
        .map(block -> block.group(1))
        .toList();
  }
}
