package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.common.store.Json;
import java.io.BufferedReader;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Holds a federation's scores and predictions against transformers, PEFT, seqeval and scikit-learn
 * on its exports.
 */
@Tag("slow")
@Timeout(600)
class TextTasksOracleIT {
  private static final String PYTHON = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");

  @TempDir Path directory;

  @Test
  @Tag("heavy")
  void scoresOverSitesAreThoseOfThePooledValidationSets() throws Exception {
    assumeTrue(
        PYTHON != null,
        "TRIBUTARY_TEST_TRANSFORMERS names no Python with transformers, PEFT and seqeval");
    Path errors = directory.resolve("errors");
    Process oracle =
        new ProcessBuilder(PYTHON, "src/test/python/text_tasks_oracle.py", directory.toString())
            .redirectError(errors.toFile())
            .start();
    int commands = 0;
    // It asks for one command on each line, which saves the start of a JVM for each.
    try (BufferedReader asked = oracle.inputReader(StandardCharsets.UTF_8);
        Writer answers = oracle.outputWriter(StandardCharsets.UTF_8)) {
      for (String command = asked.readLine(); command != null; command = asked.readLine()) {
        answers.write(Json.of(new Workspace(directory).run(0, command)) + "\n");
        answers.flush();
        commands++;
      }
      assertThat(oracle.waitFor()).as("%s", Files.readString(errors)).isZero();
      assertThat(commands).isPositive();
    } finally {
      oracle.destroyForcibly();
    }
  }
}
