package io.tributary.lab.serving;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Json;
import io.tributary.lab.finetune.MeasuredProcess;
import io.tributary.simulation.LoopbackPort;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A child process that answers OpenAI's API on loopback. */
final class Server implements Clients.Api, AutoCloseable {
  private static final Duration LONGEST = Duration.ofMinutes(20);
  private static final long LOOK_MILLIS = 100;

  final String name;
  private final String url;
  private final MeasuredProcess process;

  /** Starts a command that takes {@code --host} and {@code --port}. */
  Server(String name, List<String> command, Path directory) throws IOException {
    int port = LoopbackPort.free();
    List<String> words = new ArrayList<>(command);
    words.addAll(List.of("--host", "127.0.0.1", "--port", Integer.toString(port)));
    this.name = name;
    this.url = "http://127.0.0.1:" + port;
    this.process =
        new MeasuredProcess(
            name,
            new ProcessBuilder(words).redirectOutput(ProcessBuilder.Redirect.DISCARD),
            directory);
  }

  void awaitHealth() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + LONGEST.toNanos();
    while (!isHealthy()) {
      if (process.ended() || System.nanoTime() > deadline) {
        throw UserErrorException.failed(name + " did not start");
      }
      Thread.sleep(LOOK_MILLIS);
    }
  }

  private boolean isHealthy() throws InterruptedException {
    try {
      return send(request("/health")).statusCode() == 200;
    } catch (IOException stillStarting) {
      return false;
    }
  }

  @Override
  public JsonNode post(String path, Object body) throws IOException, InterruptedException {
    HttpResponse<String> answer =
        send(
            request(path)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(Json.of(body))));
    if (answer.statusCode() != 200) {
      throw UserErrorException.failed(name + " refused a request: " + OneLine.of(answer.body()));
    }
    return Json.MAPPER.readTree(answer.body());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(url + path)).timeout(LONGEST);
  }

  /** Ours takes one request on a connection, so the peer gets a new one each time too. */
  private static HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    try (HttpClient once = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return once.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  long peakBytes() {
    return process.peakBytes();
  }

  @Override
  public void close() {
    process.close();
  }
}
