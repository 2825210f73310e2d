package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A real Ollama server of a test's own: on loopback, with a new home, and without its cloud. */
final class Ollama implements AutoCloseable {
  private final String programs = System.getenv("TRIBUTARY_TEST_OLLAMA");
  private final HttpClient client =
      HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build();
  private final Path home;
  private final String host;
  private final Process server;

  Ollama(Path home) throws IOException {
    assumeTrue(programs != null, "TRIBUTARY_TEST_OLLAMA names no directory with ollama");
    this.home = Files.createDirectories(home);
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      host = "127.0.0.1:" + free.getLocalPort();
    }
    server = start("serve");
    BufferedReader log = server.inputReader(StandardCharsets.UTF_8);
    StringBuilder said = new StringBuilder();
    assertThat(log.lines().peek(said::append).anyMatch(line -> line.contains("Listening on")))
        .as("%s", said)
        .isTrue();
    Thread drain = new Thread(() -> discard(log)); // a full pipe would stop the server
    drain.setDaemon(true);
    drain.start();
  }

  private static void discard(BufferedReader log) {
    try {
      log.transferTo(Writer.nullWriter());
    } catch (IOException serverHasEnded) {
      // Nothing is left to read.
    }
  }

  private Process start(String... words) throws IOException {
    ProcessBuilder command =
        new ProcessBuilder(Path.of(programs, "ollama").toString()).redirectErrorStream(true);
    command.command().addAll(List.of(words));
    command.environment().clear();
    command
        .environment()
        .putAll(Map.of("HOME", home.toString(), "OLLAMA_HOST", host, "OLLAMA_NO_CLOUD", "1"));
    return command.start();
  }

  String host() {
    return host;
  }

  void create(String model, Path modelfile) throws IOException, InterruptedException {
    Process create = start("create", model, "-f", modelfile.toString());
    String said = new String(create.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(create.waitFor()).as(said).isZero();
  }

  /** The text that the model would be given. */
  String prompt(String model, List<Message> messages) throws IOException, InterruptedException {
    return chat(model, messages, true).at("/_debug_info/rendered_template").asText();
  }

  /** The model's greedy answer. */
  String answer(String model, List<Message> messages) throws IOException, InterruptedException {
    return chat(model, messages, false).at("/message/content").asText();
  }

  private JsonNode chat(String model, List<Message> messages, boolean renderOnly)
      throws IOException, InterruptedException {
    Map<String, Object> request =
        Map.of(
            "model",
            model,
            "messages",
            messages.stream()
                .map(each -> Map.of("role", each.role().toString(), "content", each.content()))
                .toList(),
            "stream",
            false,
            "truncate",
            false,
            "options",
            Map.of("temperature", 0, "num_predict", 32, "num_thread", 1),
            "_debug_render_only",
            renderOnly);
    HttpResponse<String> reply =
        client.send(
            HttpRequest.newBuilder(URI.create("http://" + host + "/api/chat"))
                .POST(HttpRequest.BodyPublishers.ofString(Json.MAPPER.writeValueAsString(request)))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    assertThat(reply.statusCode()).as(reply.body()).isEqualTo(200);
    return Json.MAPPER.readTree(reply.body());
  }

  @Override
  public void close() {
    server.descendants().forEach(ProcessHandle::destroyForcibly);
    server.destroyForcibly().onExit().join();
  }
}
