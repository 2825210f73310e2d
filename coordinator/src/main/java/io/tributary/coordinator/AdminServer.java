package io.tributary.coordinator;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.store.CoordinatorHome;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * What the person who runs the coordinator can ask it and have it do: JSON over HTTP, on loopback
 * only, for whoever can read the owner-only token file.
 *
 * <pre>
 * GET  /v1/status              {@link JobStatus} of the running job, or else of the newest
 * GET  /v1/rounds              its history alone
 * GET  /v1/jobs                list of {@link JobView}
 * POST /v1/jobs                a job as YAML or JSON text → 201 and its {@link JobView}
 * GET  /v1/jobs/NAME           {@link JobDetails}
 * GET  /v1/jobs/NAME/spec      the job itself, as canonical JSON
 * POST /v1/jobs/NAME/pause     → 200 and its {@link JobView}; 202 when it will take a while
 * POST /v1/jobs/NAME/resume
 * POST /v1/jobs/NAME/stop
 * POST /v1/check             a job as text → each connected site's {@link SiteCheck}, by name
 * GET  /v1/sites               list of {@link SiteView}: who is connected or ejected
 * POST /v1/sites/NAME/eject    → 200 and its {@link SiteView}
 * POST /v1/sites/NAME/readmit
 * </pre>
 *
 * <p>An error is an object with {@code error}, a sentence, and {@code kind}, a {@link
 * UserErrorException.Kind} in lower case.
 */
final class AdminServer implements AutoCloseable {
  private static final int TOKEN_BYTES = 32;
  private static final int THREADS = 2;
  private static final int BACKLOG_CONNECTIONS = 16;
  private static final String REQUEST_SECONDS = "10";
  private static final String BEARER = "Bearer ";

  private static final long ANSWER_TIMEOUT_MILLIS = 2_000;
  private static final long CHANGE_TIMEOUT_MILLIS = 5_000;
  private static final ObjectMapper JSON = JsonMapper.builder().build();

  private final HttpServer http;
  private final ExecutorService threads;
  private final byte[] token;
  private final Jobs jobs;
  private final Sites sites;

  private AdminServer(HttpServer http, byte[] token, Jobs jobs, Sites sites) {
    this.http = http;
    this.token = token;
    this.jobs = jobs;
    this.sites = sites;
    this.threads =
        Executors.newFixedThreadPool(
            THREADS,
            task -> {
              Thread thread = new Thread(task, "coordinator-admin");
              thread.setDaemon(true);
              return thread;
            });
  }

  /**
   * Writes a new token and listens.
   *
   * @param port 0 takes a free one
   * @param jobs answers requests about jobs
   * @param sites answers requests about sites
   * @throws UserErrorException when the port is taken
   */
  static AdminServer start(Path home, int port, Jobs jobs, Sites sites) throws IOException {
    // The JDK's server has no time limits of its own: without them a half-sent request holds a
    // thread for good. Read once, before its first use in the process.
    setIfAbsent("sun.net.httpserver.maxReqTime", REQUEST_SECONDS);
    setIfAbsent("sun.net.httpserver.maxRspTime", REQUEST_SECONDS);
    byte[] secret = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(secret);
    byte[] token = HexFormat.of().formatHex(secret).getBytes(StandardCharsets.US_ASCII);
    HttpServer http;
    try {
      http =
          HttpServer.create(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), port), BACKLOG_CONNECTIONS);
    } catch (IOException e) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          "cannot listen on the admin port %s: %s; choose another admin.port, or 0 for a free one"
              .formatted(port, e.getMessage()),
          e);
    }
    DurableFiles.writeOwnerOnly(CoordinatorHome.adminToken(home), token);
    AdminServer server = new AdminServer(http, token, jobs, sites);
    http.setExecutor(server.threads);
    http.createContext("/", exchange -> server.answer(exchange));
    http.start();
    return server;
  }

  private static void setIfAbsent(String property, String value) {
    if (System.getProperty(property) == null) {
      System.setProperty(property, value);
    }
  }

  int port() {
    return http.getAddress().getPort();
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      Answer answer;
      if (isAuthorised(exchange.getRequestHeaders().getFirst("Authorization"))) {
        answer =
            answer(
                exchange.getRequestMethod(),
                exchange.getRequestURI().getPath(),
                exchange.getRequestBody());
      } else {
        exchange.getResponseHeaders().set("WWW-Authenticate", "Bearer");
        answer = Answer.error(401, "the bearer token in the home's admin-token file is needed");
      }
      if (answer.allow() != null) {
        exchange.getResponseHeaders().set("Allow", answer.allow());
      }
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.getResponseHeaders().set("Cache-Control", "no-store");
      byte[] body = answer.json().getBytes(StandardCharsets.UTF_8);
      exchange.sendResponseHeaders(answer.code(), body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private boolean isAuthorised(String header) {
    if (header == null || !header.startsWith(BEARER)) {
      return false;
    }
    byte[] given = header.substring(BEARER.length()).strip().getBytes(StandardCharsets.US_ASCII);
    return MessageDigest.isEqual(given, token); // takes the same time wherever they differ
  }

  @Override
  public void close() {
    http.stop(0);
    threads.shutdownNow();
  }

  // ---- the requests, without HTTP's own matters ----

  /**
   * What is sent back.
   *
   * @param code of HTTP
   * @param json the body
   * @param allow the methods that a path knows, when it was another; null otherwise
   */
  private record Answer(int code, String json, String allow) {
    static Answer of(int code, Object body) {
      try {
        return new Answer(code, JSON.writeValueAsString(body), null);
      } catch (JsonProcessingException e) {
        throw new IllegalStateException("cannot write " + body.getClass() + " as JSON", e);
      }
    }

    static Answer error(int code, String message) {
      return error(code, UserErrorException.Kind.FAILED, message);
    }

    static Answer error(int code, UserErrorException.Kind kind, String message) {
      return of(code, Map.of("error", message, "kind", kind.name().toLowerCase(Locale.ROOT)));
    }

    static Answer onlyMethods(String methods) {
      Answer error = error(405, "only " + methods + " is known for this path");
      return new Answer(405, error.json(), methods);
    }
  }

  /** What one method of a path does. */
  private interface Action {
    Answer answer() throws IOException;
  }

  private Answer answer(String method, String path, InputStream body) throws IOException {
    Map<String, Action> methods = methods(path, body);
    if (methods.isEmpty()) {
      return Answer.error(
          404,
          "known paths are /v1/status, /v1/rounds, /v1/check, /v1/jobs, /v1/jobs/NAME,"
              + " /v1/jobs/NAME/{spec,pause,resume,stop}, /v1/sites and"
              + " /v1/sites/NAME/{eject,readmit}");
    }
    Action action = methods.get(method);
    if (action == null) {
      return Answer.onlyMethods(String.join(", ", new TreeSet<>(methods.keySet())));
    }
    try {
      return action.answer();
    } catch (UserErrorException e) { // of a job's text or a site's name
      return explained(e);
    }
  }

  private Map<String, Action> methods(String path, InputStream body) {
    String[] parts = path.split("/", -1);
    String name = parts.length > 3 ? parts[3] : "";
    if (parts.length > 3) {
      parts[3] = "NAME";
    }
    return switch (String.join("/", parts)) {
      case "/v1/status" -> Map.of("GET", () -> seen(jobs.status()));
      case "/v1/rounds" -> Map.of("GET", () -> seen(jobs.status().thenApply(JobStatus::history)));
      case "/v1/jobs" -> Map.of("GET", () -> seen(jobs.list()), "POST", () -> submit(body));
      case "/v1/jobs/NAME" -> Map.of("GET", () -> seen(jobs.show(name)));
      case "/v1/jobs/NAME/spec" ->
          Map.of("GET", () -> seen(jobs.spec(name).thenApply(AdminServer::canonical)));
      case "/v1/jobs/NAME/pause" -> Map.of("POST", () -> change(name, jobs.pause(name)));
      case "/v1/jobs/NAME/resume" -> Map.of("POST", () -> change(name, jobs.resume(name)));
      case "/v1/jobs/NAME/stop" -> Map.of("POST", () -> change(name, jobs.stop(name)));
      case "/v1/check" ->
          Map.of(
              "POST",
              () ->
                  done(sites.check(job(body)), Sites.CHECK_MILLIS + ANSWER_TIMEOUT_MILLIS, 200)
                      .orElseGet(AdminServer::busy));
      case "/v1/sites" -> Map.of("GET", () -> seen(sites.list()));
      case "/v1/sites/NAME/eject" -> Map.of("POST", () -> seen(sites.eject(new SiteName(name))));
      case "/v1/sites/NAME/readmit" ->
          Map.of("POST", () -> seen(sites.readmit(new SiteName(name))));
      default -> Map.of();
    };
  }

  /** With the keys of a job's file, not those of its Java record. */
  private static JsonNode canonical(JobSpec job) {
    try {
      return JSON.readTree(job.toJson());
    } catch (IOException e) {
      throw new IllegalStateException("canonical JSON cannot be read back", e);
    }
  }

  private static JobSpec job(InputStream body) throws IOException {
    byte[] text = body.readNBytes(ConfigReader.MAX_CONFIG_BYTES + 1);
    return ConfigReader.readYamlText(text, JobSpec.class, "the submitted job");
  }

  private Answer submit(InputStream body) throws IOException {
    return done(jobs.submit(job(body)), CHANGE_TIMEOUT_MILLIS, 201)
        .orElseGet(
            () ->
                Answer.error(
                    503,
                    "the coordinator is too busy to say whether it has taken the job: `tributary"
                        + " job list` tells"));
  }

  private Answer change(String name, CompletableFuture<JobView> change) {
    return done(change, CHANGE_TIMEOUT_MILLIS, 200)
        .or(() -> done(jobs.show(name).thenApply(JobDetails::job), ANSWER_TIMEOUT_MILLIS, 202))
        .orElseGet(AdminServer::busy);
  }

  private static Answer seen(CompletableFuture<?> answer) {
    return done(answer, ANSWER_TIMEOUT_MILLIS, 200).orElseGet(AdminServer::busy);
  }

  private static Answer busy() {
    return Answer.error(503, "the coordinator is too busy or stopping: ask again");
  }

  /** Nothing when the answer does not come in time. */
  private static Optional<Answer> done(CompletableFuture<?> answer, long timeoutMillis, int code) {
    try {
      return Optional.of(Answer.of(code, answer.get(timeoutMillis, TimeUnit.MILLISECONDS)));
    } catch (TimeoutException e) {
      return Optional.empty();
    } catch (ExecutionException e) {
      return Optional.of(
          e.getCause() instanceof UserErrorException user ? explained(user) : busy());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of(busy());
    }
  }

  private static Answer explained(UserErrorException e) {
    int code =
        switch (e.kind()) {
          case USAGE -> 400;
          case REFUSED -> 409;
          case FAILED -> 422;
        };
    return Answer.error(code, e.kind(), e.getMessage());
  }
}
