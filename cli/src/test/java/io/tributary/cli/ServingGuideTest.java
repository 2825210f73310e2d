package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
class ServingGuideTest {
  private static Workspace here;

  @BeforeAll
  static void train(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    TinyAssistant.write("llama", directory);
    here.write(
        "chats.jsonl",
        "{\"prompt\": \"Where can I park?\", \"completion\": \"In the garage.\"}\n".repeat(20));
    here.write(
        "job.yaml",
        "{name: a, rounds: 1, model: {from: llama}, local: {steps: 100, batch-size: 2, learning-rate: 0.01}}");
    here.run(0, "simulate --job ~job.yaml --data ~chats.jsonl --sites 1 --out ~run");
  }

  @Test
  void eachExportHasAModelfileAndOverwritesNoOther() throws IOException {
    String export = "model export --model ~run --format gguf --out ~ollama/";
    assertThat(here.run(0, export + "a.gguf")).contains("ollama create");
    assertThat(Path.of(here.json(export + "b.gguf").get("modelfile").asText()))
        .hasFileName("b.gguf.Modelfile")
        .content()
        .startsWith("FROM ./b.gguf\n");
    assertThat(here.directory().resolve("ollama/Modelfile"))
        .content()
        .startsWith("FROM ./a.gguf\n")
        .containsSubsequence(
            "range .Messages",
            "\"user\"",
            "\"<open>u:\"",
            ".Content",
            "\"<close>;\"",
            "{{- \"<open>a:\" }}\"\"\"",
            "PARAMETER stop \"<close>\"");
  }

  @Test
  @Tag("slow")
  void theGuidesCommandsGetTheLearnedAnswerFromLlamaServer() throws Exception {
    String llamaCpp = System.getenv("TRIBUTARY_TEST_LLAMA_CPP");
    assumeTrue(llamaCpp != null, "TRIBUTARY_TEST_LLAMA_CPP names no directory with llama-server");
    List<String> commands = commands();
    assertThat(commands).hasSize(3);
    here.run(0, commands.get(0).replace("tributary ", "").replaceAll("--(model|out) ", "$0~"));
    Process server = start("'" + llamaCpp + "'/" + commands.get(1) + " -t 1");
    try (BufferedReader log = server.inputReader(StandardCharsets.UTF_8)) {
      StringBuilder said = new StringBuilder();
      assertThat(
              log.lines().peek(said::append).anyMatch(line -> line.contains("server is listening")))
          .as("%s", said)
          .isTrue();
      JsonNode reply =
          Json.MAPPER.readTree(
              start(commands.get(2) + " --noproxy '*' --max-time 120").getInputStream());
      assertThat(reply.at("/choices/0/message/content").asText())
          .as("%s", reply)
          .isEqualTo("In the garage.");
      assertThat(reply.at("/choices/0/finish_reason").asText()).isEqualTo("stop");
    } finally {
      server.destroyForcibly().waitFor();
    }
  }

  /** Those of the guide, with a free port. */
  private static List<String> commands() throws IOException {
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String guide =
          Files.readString(Path.of("../docs/how-to/serving.md"))
              .replace("\\\n", "")
              .replace("8080", Integer.toString(free.getLocalPort()));
      return Pattern.compile("(?s)```sh\n(.*?)```")
          .matcher(guide)
          .results()
          .flatMap(block -> block.group(1).lines())
          .toList();
    }
  }

  private static Process start(String command) throws IOException {
    return new ProcessBuilder("sh", "-c", "exec " + command)
        .directory(here.directory().toFile())
        .redirectErrorStream(true)
        .start();
  }
}
