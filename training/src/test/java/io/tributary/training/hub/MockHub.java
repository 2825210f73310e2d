package io.tributary.training.hub;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** A hub with one model, and its CDN on another port, both on loopback. */
final class MockHub implements AutoCloseable {
  static final String NAME = "acme/tiny";
  static final String SIGNATURE = "sig=x%2Fy%7E+z%3B";

  /** A request as {@code hub|cdn METHOD PATH}, with its headers. */
  record Request(String line, Headers headers) {}

  private record Fault(String pattern, AtomicInteger left, HttpHandler handler) {}

  final Map<String, byte[]> files = new ConcurrentHashMap<>();
  final List<Request> requests = new CopyOnWriteArrayList<>();
  final byte[] weights = new byte[200_000];
  volatile String commit = "a".repeat(40);

  private final List<Fault> faults = new CopyOnWriteArrayList<>();
  private final HttpServer hub;
  private final HttpServer cdn;

  MockHub() throws IOException {
    new Random(1).nextBytes(weights);
    files.put("model.safetensors", weights);
    put("config.json", "{}");
    put("1_Pooling/config.json", "{\"mean\": true}");
    put("modeling.py", "print()");
    hub = start("hub", this::resolve);
    cdn = start("cdn", this::deliver);
  }

  void put(String file, String text) {
    files.put(file, text.getBytes(StandardCharsets.UTF_8));
  }

  String endpoint() {
    return "http://127.0.0.1:" + hub.getAddress().getPort();
  }

  /** Has another handler answer the next requests whose line matches. */
  void on(String pattern, int times, HttpHandler handler) {
    faults.add(new Fault(pattern, new AtomicInteger(times), handler));
  }

  void always(String pattern, HttpHandler handler) {
    on(pattern, Integer.MAX_VALUE, handler);
  }

  /** Forgets faults and requests. */
  void reset() {
    faults.clear();
    requests.clear();
  }

  /** One header of each request that matches; "none" where it was missing. */
  List<String> sent(String pattern, String header) {
    return requests.stream()
        .filter(request -> request.line().matches(pattern))
        .map(request -> Objects.requireNonNullElse(request.headers().getFirst(header), "none"))
        .toList();
  }

  static HttpHandler status(int status, String... headers) {
    return reply(status, "see elsewhere".getBytes(StandardCharsets.UTF_8), headers);
  }

  static HttpHandler reply(int status, byte[] body, String... headers) {
    return exchange -> {
      exchange.getResponseHeaders().set("Connection", "close");
      for (int i = 0; i < headers.length; i += 2) {
        exchange.getResponseHeaders().set(headers[i], headers[i + 1]);
      }
      if (exchange.getRequestMethod().equals("HEAD")) {
        exchange.getResponseHeaders().set("Content-Length", "" + body.length);
        exchange.sendResponseHeaders(status, -1);
      } else {
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
      }
      exchange.close();
    };
  }

  /** Sends half of the weights and leaves the connection open. */
  void stall(HttpExchange exchange) throws IOException {
    exchange.sendResponseHeaders(200, weights.length);
    exchange.getResponseBody().write(weights, 0, weights.length / 2);
    exchange.getResponseBody().flush();
  }

  void cut(HttpExchange exchange) throws IOException {
    stall(exchange);
    throw new IOException("makes the server close the connection");
  }

  /** Answers without redirects, error codes or a commit. */
  void mirror(HttpExchange exchange) throws IOException {
    byte[] content = files.get(file(exchange));
    (content == null ? status(404) : reply(200, content, "ETag", gitHash(content)))
        .handle(exchange);
  }

  private HttpServer start(String role, HttpHandler usual) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String line =
              role
                  + " "
                  + exchange.getRequestMethod()
                  + " "
                  + exchange.getRequestURI().getRawPath();
          requests.add(new Request(line, exchange.getRequestHeaders()));
          faults.stream()
              .filter(fault -> line.matches(fault.pattern()) && fault.left().getAndDecrement() > 0)
              .findFirst()
              .map(Fault::handler)
              .orElse(usual)
              .handle(exchange);
        });
    server.start();
    return server;
  }

  private static String file(HttpExchange exchange) {
    return exchange.getRequestURI().getRawPath().replaceFirst("^(.*/resolve/[^/]+|/stored)/", "");
  }

  private void resolve(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getRawPath();
    String file = file(exchange);
    byte[] content = files.get(file);
    HttpHandler answer;
    if (path.startsWith("/tiny/")) {
      answer = status(307, "Location", "/acme" + path);
    } else if (content == null) {
      answer = status(404, "X-Error-Code", "EntryNotFound");
    } else if (path.startsWith("/stored/")) {
      answer = reply(200, content, "ETag", "W/\"" + gitHash(content) + "\"");
    } else if (file.endsWith(".safetensors")) {
      answer =
          status(
              302,
              "Location",
              "http://127.0.0.1:"
                  + cdn.getAddress().getPort()
                  + "/stored/"
                  + file
                  + "?"
                  + SIGNATURE,
              "X-Linked-ETag",
              "\"" + Sha256.hex(content) + "\"",
              "X-Linked-Size",
              "" + content.length,
              "X-Repo-Commit",
              commit);
    } else {
      answer = status(307, "Location", "/stored/" + file, "X-Repo-Commit", commit);
    }
    answer.handle(exchange);
  }

  private void deliver(HttpExchange exchange) throws IOException {
    byte[] content = files.get(file(exchange));
    String range = exchange.getRequestHeaders().getFirst("Range");
    if (!SIGNATURE.equals(exchange.getRequestURI().getRawQuery())) {
      status(403).handle(exchange);
    } else if (range == null) {
      reply(200, content, "ETag", "c".repeat(64)).handle(exchange);
    } else {
      int from = Integer.parseInt(range.replaceAll("\\D", ""));
      reply(
              206,
              Arrays.copyOfRange(content, from, content.length),
              "Content-Range",
              "bytes %d-%d/%d".formatted(from, content.length - 1, content.length))
          .handle(exchange);
    }
  }

  private static String gitHash(byte[] content) throws IOException {
    try {
      MessageDigest sha1 = MessageDigest.getInstance("SHA-1");
      sha1.update("blob %d\0".formatted(content.length).getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(sha1.digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IOException(e);
    }
  }

  @Override
  public void close() {
    hub.stop(0);
    cdn.stop(0);
  }
}
