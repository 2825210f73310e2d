package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the {@code sh} blocks of a page in docs/tutorials as a reader does: in order, in one shell.
 */
public final class Tutorial {
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```sh\n(.*?)^```$");

  /** Ends at the first failure, and takes what runs in the background with it. */
  private static final String PREAMBLE =
"""
set -eo pipefail
trap 'echo "failed: $BASH_COMMAND"' ERR
trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT
""";

  private final Map<String, String> environment = new HashMap<>();
  private String script;

  /** Reads a page, named without its ending. */
  public Tutorial(String page) throws IOException {
    script =
        BLOCK
            .matcher(Files.readString(Path.of("../docs/tutorials", page + ".md")))
            .results()
            .map(block -> block.group(1))
            .collect(Collectors.joining());
    assertThat(script).as("the commands of %s", page).isNotBlank();
  }

  private Tutorial(Stream<String> blocks) {
    script = blocks.collect(Collectors.joining());
  }

  /** Takes commands that stand elsewhere. */
  public static Tutorial of(String commands) {
    return new Tutorial(Stream.of(commands));
  }

  /** Takes from a page in docs/how-to the first block with each of these phrases. */
  public static Tutorial ofGuide(String page, String... phrases) throws IOException {
    List<String> blocks =
        Pattern.compile("(?ms)^```\\w*\n(.*?)^```$")
            .matcher(Files.readString(Path.of("../docs/how-to", page + ".md")))
            .results()
            .map(block -> block.group(1))
            .toList();
    return new Tutorial(
        Stream.of(phrases)
            .map(phrase ->
                blocks.stream()
                    .filter(block -> block.contains(phrase))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError(page + " has no block with " + phrase))));
  }

  /** Changes what a test cannot take as it stands, such as a port. The page must have it. */
  public Tutorial replacing(String written, String instead) {
    assertThat(script).contains(written);
    script = script.replace(written, instead);
    return this;
  }

  /** Sets a variable of the shell. */
  public Tutorial with(String variable, String value) {
    environment.put(variable, value);
    return this;
  }

  /** Runs the commands with the distribution on the path, and returns all that they printed. */
  public String run(Path directory) throws IOException, InterruptedException {
    Path said = directory.resolve(".tutorial.log");
    Path file = Files.writeString(directory.resolve(".tutorial.sh"), PREAMBLE + script);
    ProcessBuilder builder =
        new ProcessBuilder("bash", file.toString())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(said.toFile());
    builder.environment().putAll(environment);
    builder
        .environment()
        .merge(
            "PATH",
            Path.of(System.getProperty("tributary.dist"), "bin").toAbsolutePath().toString(),
            (others, ours) -> ours + ":" + others);
    Process shell = builder.start();
    try {
      shell.getOutputStream().close();
      int code = shell.waitFor();
      String output = new String(Files.readAllBytes(said), StandardCharsets.UTF_8);
      assertThat(code).as("%s", output).isZero();
      return output;
    } finally {
      shell.descendants().forEach(ProcessHandle::destroyForcibly);
      shell.destroyForcibly();
    }
  }
}
