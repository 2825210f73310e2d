package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Unchanged libraries ask a scripted model by the Responses API. Their tracing is off. */
@Tag("slow")
@Timeout(200)
class AgentLibrariesTest {
  private static final List<String> EXCHANGE =
      List.of(
          "beds: C4",
          "whole: Seven are free.",
          "beds: C4",
          "streamed: Seven are free.",
          "next: You are welcome.",
          "typed: high");

  @TempDir static Path directory;
  private static Served ward;

  @BeforeAll
  static void serve() throws IOException {
    ward = new Served(ScriptedChatModel.ofWard(directory.resolve("ward")), null);
  }

  @AfterAll
  static void stop() {
    ward.close();
  }

  private static String python() {
    String python = System.getenv("TRIBUTARY_TEST_PYTHON");
    assumeTrue(python != null, "TRIBUTARY_TEST_PYTHON names no Python with the agent libraries");
    return python;
  }

  private static List<String> run(String... words) throws Exception {
    ProcessBuilder builder = new ProcessBuilder(words).redirectErrorStream(true);
    builder
        .environment()
        .putAll(
            Map.of(
                "OPENAI_BASE_URL", ward.server.url() + "/v1",
                "OPENAI_API_KEY", "none",
                "no_proxy", "127.0.0.1,localhost"));
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output.lines().toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"openai-agents", "pydantic-ai"})
  void aPythonAgentRunsAnExchange(String library) throws Exception {
    assertThat(run(python(), "src/test/python/agent_libraries.py", library))
        .endsWith(EXCHANGE.toArray(String[]::new));
  }

  @Test
  void vercelsAiSdkRunsAnExchange() throws Exception {
    Optional<Path> sdk =
        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
            .map(folder -> Path.of(folder).resolveSibling("@ai-sdk"))
            .filter(Files::isDirectory)
            .findFirst();
    assumeTrue(sdk.isPresent(), "the PATH has no node_modules/.bin beside npm's @ai-sdk/openai");
    Files.createSymbolicLink(directory.resolve("node_modules"), sdk.orElseThrow().getParent());
    Path script =
        Files.copy(Path.of("src/test/resources/clients/ai-sdk.mjs"), directory.resolve("a.mjs"));
    assertThat(run("node", script.toString())).isEqualTo(EXCHANGE);
  }

  @Test
  void repliesAndEventsHaveTheTypesOfTheOpenAiPackage() throws Exception {
    try (Served thinker =
        new Served(ScriptedChatModel.thatThinks(directory.resolve("thinker")), null)) {
      assertThat(
              run(
                  python(),
                  "src/test/python/openai_types.py",
                  ward.server.url() + "/v1",
                  thinker.server.url() + "/v1"))
          .isEmpty();
    }
  }
}
