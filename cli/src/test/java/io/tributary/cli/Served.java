package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.cli.serve.Access;
import io.tributary.cli.serve.ModelServer;
import io.tributary.client.predict.AskedModel;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** A model's server in this process, and a client of it. */
final class Served implements AutoCloseable {
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .proxy(HttpClient.Builder.NO_PROXY)
          .version(HttpClient.Version.HTTP_1_1)
          .build();

  final ModelServer server;

  Served(Path model, String apiKey) {
    server =
        new ModelServer(
            AskedModel.at(ModelDirectory.at(model).path()),
            new Access(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), null, apiKey));
  }

  /** JSON is written with single quotes. Without a body, it is a GET. */
  HttpResponse<String> ask(String path, String body, String... headers) throws Exception {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(server.url() + path));
    if (body != null) {
      request.POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
    }
    return HTTP.send(
        (headers.length == 0 ? request : request.headers(headers)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  JsonNode json(int status, String path, String body) throws Exception {
    HttpResponse<String> response = ask(path, body);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    return Json.MAPPER.readTree(response.body());
  }

  /** Sends a request, and leaves its answer unread. */
  Socket begin(String host, String path, String body) throws IOException {
    Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), URI.create(server.url()).getPort());
    socket
        .getOutputStream()
        .write(
            "POST %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(path, host, body.length(), body.replace('\'', '"'))
                .getBytes(StandardCharsets.UTF_8));
    return socket;
  }

  double metric(String name) throws Exception {
    return ask("/metrics", null)
        .body()
        .lines()
        .filter(line -> line.startsWith("tributary_serve_" + name + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  void awaitActive(int requests) throws Exception {
    while (metric("active_requests") != requests) {
      Thread.onSpinWait();
    }
  }

  @Override
  public void close() {
    server.close();
  }
}
