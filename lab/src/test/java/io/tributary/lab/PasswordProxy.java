package io.tributary.lab;

import com.sun.net.httpserver.BasicAuthenticator;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;

/**
 * A reverse proxy with Basic authentication and a path prefix. Like nginx, it passes Authorization
 * on.
 */
final class PasswordProxy implements AutoCloseable {
  private static final String PREFIX = "/tributary/";
  private static final Set<String> OF_ONE_HOP =
      Set.of("connection", "content-length", "host", "transfer-encoding");

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;
  private final String page;

  PasswordProxy(String page) throws IOException {
    this.page = page;
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server
        .createContext(PREFIX, this::forward)
        .setAuthenticator(
            new BasicAuthenticator("hospital") {
              @Override
              public boolean checkCredentials(String user, String password) {
                return user.equals("ada") && password.equals("sesame");
              }
            });
    server.start();
  }

  /** A link of the page, by way of this proxy and with its password. */
  String through(String link) {
    return link.replace(
        page, "http://ada:sesame@127.0.0.1:" + server.getAddress().getPort() + PREFIX);
  }

  private void forward(HttpExchange exchange) throws IOException {
    try (exchange) {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(
                  URI.create(page + exchange.getRequestURI().toString().substring(PREFIX.length())))
              .method(
                  exchange.getRequestMethod(),
                  HttpRequest.BodyPublishers.ofByteArray(exchange.getRequestBody().readAllBytes()));
      copy(exchange.getRequestHeaders(), request::header);
      HttpResponse<InputStream> answer =
          http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
      copy(answer.headers().map(), exchange.getResponseHeaders()::add);
      exchange.sendResponseHeaders(answer.statusCode(), 0);
      try (InputStream body = answer.body()) {
        byte[] piece = new byte[8192];
        for (int length = body.read(piece); length >= 0; length = body.read(piece)) {
          exchange.getResponseBody().write(piece, 0, length);
          exchange.getResponseBody().flush();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void copy(Map<String, List<String>> headers, BiConsumer<String, String> to) {
    headers.forEach((name, values) -> {
      if (!OF_ONE_HOP.contains(name.toLowerCase(Locale.ROOT))) {
        to.accept(name, values.get(0));
      }
    });
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
