package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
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
  void theJobGivesThePrintedAnswerAtTheCommandLineAndInJava() throws Exception {
    Files.writeString(directory.resolve("job.yaml"), blocks("yaml").get(0));
    String answer = blocks("text").get(0).strip();

    assertThat(run(blocks("sh").get(0))).contains(answer).doesNotContain("WARN", "warning:");

    Files.writeString(
        directory.resolve("Service.java"),
        """
        import io.tributary.client.predict.*;
        import java.nio.file.Path;
        class Service { public static void main(String[] none) throws Exception { %s } }
        """
            .formatted(blocks("java").get(0)));
    String java = Path.of(System.getProperty("java.home"), "bin/java").toString();
    assertThat(
            run(
                "'%s' -cp '%2$s/lib/*:%2$s/lib/engine/*' Service.java"
                    .formatted(java, DISTRIBUTION)))
        .contains(answer);
  }

  /** In one short round, because so few conversations teach a private model nothing. */
  @Test
  void pythonRunsTheJobWithTheLineForPrivacy() throws Exception {
    Files.writeString(
        directory.resolve("job.yaml"),
        String.join("", blocks("yaml")) + "rounds: 1\nlocal: {steps: 1, batch-size: 2}\n");
    Files.writeString(directory.resolve("train.py"), blocks("python").get(0));

    String said =
        run(
            "PYTHONPATH=examples/python \"${TRIBUTARY_TEST_PYTHON:-/usr/bin/python3}\" -B train.py");

    assertThat(said).as("the loss before and after").containsPattern("(?m)^\\[[\\d.]+, [\\d.]+]$");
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
