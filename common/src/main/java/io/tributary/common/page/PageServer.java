package io.tributary.common.page;

import static io.tributary.common.config.UserErrorException.failed;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * HTTP on loopback for a coordinator or a client: the live page, metrics, health, and whatever else
 * its owner answers. docs/how-to/watching.md lists the paths.
 *
 * <pre>
 * HOME/admin-token   may do everything; new at each start. It signs the one-time codes of links
 *     /page-key      signs the passes that browsers get for a code; they outlive a restart
 *     /view-token    a pass that only reads and never expires, for monitors
 *     /page-port     where it listens
 * </pre>
 */
public final class PageServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PageServer.class);

  private static final int MAX_VIEWERS = 24;
  private static final int THREADS = MAX_VIEWERS + 8;
  private static final int MAX_WAITING = 64;
  private static final int MAX_SECRET_BYTES = 256;
  private static final int KEY_BYTES = 32;

  /** For a request, and for sending an answer that is no stream. */
  private static final int EXCHANGE_SECONDS = 10;

  /** For a whole stream of events; only a caller with a token gets one. */
  private static final int RESPONSE_SECONDS = 60;

  private static final long ANSWER_MILLIS = 2_000;

  /** All viewers share one sheet in each such time. */
  private static final long TICK_MILLIS = 750;

  /**
   * Then a stream ends and its browser asks again: one that does not read, or whose pass is over,
   * is gone.
   */
  private static final long STREAM_MILLIS = 50_000;

  private static final Duration CODE_LIFE = Duration.ofHours(1);
  private static final Duration PASS_LIFE = Duration.ofDays(7);
  private static final String ADMIN = "admin";
  private static final String VIEW = "view";
  private static final Pattern SIGNED =
      Pattern.compile("((admin|view)\\.([0-9a-z]{1,10})(-[0-9a-f]{1,8})?)\\.[0-9a-f]{32}");
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:;"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  /**
   * What a process shows. Called on the server's threads; each may throw when the process is too
   * busy to say.
   */
  public interface Subject {
    /** The page, about the job of this name if there is one; never called twice at once. */
    Sheet sheet(String job);

    /** Gives the metrics; with names of sites only if they are asked for. */
    void measure(Metrics into, boolean siteNames);

    /** Whether it can do its work now. */
    boolean isReady();

    /** Where it is written down who looked. */
    default Audit audit() {
      return Audit.NONE;
    }

    /** Answers any other request of a caller who may make it. */
    default Answer answer(boolean admin, String method, String path, InputStream body)
        throws IOException {
      return Answer.error(404, "known paths are /, /metrics, /healthz and /readyz");
    }
  }

  /** What is sent back; {@code allow} names the methods of a path that was asked with another. */
  public record Answer(int code, String type, String body, String allow) {
    /** A value as JSON. */
    public static Answer of(int code, Object value) {
      return new Answer(code, "application/json", Json.of(value), null);
    }

    /** A failure. */
    public static Answer error(int code, String message) {
      return error(code, UserErrorException.Kind.FAILED, message);
    }

    /** A sentence and its kind. */
    public static Answer error(int code, UserErrorException.Kind kind, String message) {
      return of(code, Map.of("error", message, "kind", kind.name().toLowerCase(Locale.ROOT)));
    }

    /** A wrong method. */
    public static Answer onlyMethods(String methods) {
      Answer error = error(405, "only " + methods + " is known for this path");
      return new Answer(405, error.type(), error.body(), methods);
    }
  }

  /** A sheet, and each of its sections as a string of JSON. */
  private record Drawn(long tick, List<Sheet.Section> sections, List<byte[]> json) {}

  private final Path home;
  private final HttpServer http;
  private final Subject subject;
  private final byte[] token = newKey();
  private final byte[] key;
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          1, // each request starts a thread, also beside idle ones: they need not stay
          TimeUnit.MILLISECONDS,
          new ArrayBlockingQueue<>(MAX_WAITING),
          Daemons.named("page"));
  private final Semaphore seats = new Semaphore(MAX_VIEWERS);
  private final CountDownLatch closing = new CountDownLatch(1);
  private final Set<String> usedCodes = ConcurrentHashMap.newKeySet();
  private final Map<String, Drawn> drawn = new HashMap<>(); // by job; guarded by this

  private PageServer(Path home, HttpServer http, Subject subject) throws IOException {
    this.home = home;
    this.http = http;
    this.subject = subject;
    Path file = home.resolve("page-key");
    if (!Files.exists(file) || Files.size(file) != 2 * KEY_BYTES) {
      if (Files.exists(file)) {
        LOG.warn(
            "{} is damaged and made anew: browsers must sign in again, and view-token changes",
            file);
      }
      DurableFiles.writeOwnerOnly(file, newKey());
    }
    this.key = Files.readAllBytes(file);
    DurableFiles.writeOwnerOnly(home.resolve("admin-token"), token);
    DurableFiles.writeOwnerOnly(
        home.resolve("view-token"), ascii(signed(key, VIEW + ".zzzzzzzzzz")));
    DurableFiles.write(home.resolve("page-port"), ascii(Integer.toString(port())));
    threads.allowCoreThreadTimeOut(true);
  }

  /**
   * Listens for a home that the caller holds.
   *
   * @param port 0 takes a free one
   * @throws UserErrorException when the port is taken
   */
  public static PageServer start(Path home, int port, Subject subject) throws IOException {
    // The JDK's server has no time limits of its own: without them a half-sent request holds a
    // thread for good. Read once, before its first use in the process.
    Map.of("maxReqTime", EXCHANGE_SECONDS, "maxRspTime", RESPONSE_SECONDS, "nodelay", true)
        .forEach(
            (name, value) ->
                System.getProperties().putIfAbsent("sun.net.httpserver." + name, value.toString()));
    HttpServer http;
    try {
      http =
          HttpServer.create(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), port), MAX_WAITING);
    } catch (IOException e) {
      throw failed(
          "cannot listen on the admin port %s: %s; choose another admin.port, or 0 for a free one"
              .formatted(port, e.getMessage()),
          e);
    }
    try {
      PageServer server = new PageServer(home, http, subject);
      http.setExecutor(server.threads);
      http.createContext("/", server::serve);
      http.start();
      return server;
    } catch (IOException e) {
      http.stop(0);
      throw e;
    }
  }

  /** The port on loopback. */
  public int port() {
    return http.getAddress().getPort();
  }

  /** The page of the process that runs in a home; it holds no secret. */
  public static String address(Path home) {
    return "http://127.0.0.1:" + portOf(home) + "/";
  }

  private static int portOf(Path home) {
    try {
      return Integer.parseInt(Files.readString(home.resolve("page-port")));
    } catch (IOException | NumberFormatException e) {
      throw noPage(home, e);
    }
  }

  /** Fails unless something listens there: a killed process leaves its files. */
  public static void requireListening(Path home) {
    try (Socket probe = new Socket()) {
      probe.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), portOf(home)),
          (int) ANSWER_MILLIS);
    } catch (IOException | IllegalArgumentException e) {
      throw noPage(home, e);
    }
  }

  private static UserErrorException noPage(Path home, Exception cause) {
    return failed(
        "no page answers at the port in "
            + home.resolve("page-port")
            + ": start its process, and ask as its user. `tributary job report` needs none",
        cause);
  }

  /** The same with a code that signs one browser in. */
  public static String link(Path home, boolean mayChange) {
    try {
      return address(home)
          + "#code="
          + signed(
              Files.readAllBytes(home.resolve("admin-token")),
              claim(mayChange ? ADMIN : VIEW, CODE_LIFE));
    } catch (IOException e) {
      throw failed(
          "the admin token of " + home + " cannot be read (" + OneLine.of(e) + "): ask as its user",
          e);
    }
  }

  /** Waits for an answer of the thread that owns a subject's state. */
  public static <T> T soon(CompletableFuture<T> answer) {
    try {
      return answer.get(ANSWER_MILLIS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new CompletionException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CompletionException(e);
    }
  }

  // ---- who may ----

  private static byte[] newKey() {
    byte[] secret = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(secret);
    return ascii(HexFormat.of().formatHex(secret));
  }

  private static String claim(String role, Duration life) {
    return role
        + "."
        + Long.toString(System.currentTimeMillis() + life.toMillis(), Character.MAX_RADIX)
        + "-"
        + Integer.toHexString(new SecureRandom().nextInt());
  }

  private static String signed(byte[] by, String claim) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(by, mac.getAlgorithm()));
      return claim + "." + HexFormat.of().formatHex(mac.doFinal(ascii(claim)), 0, KEY_BYTES / 2);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no HMAC-SHA256", e);
    }
  }

  /** The role of a code or pass that a key has signed and that is not over. */
  private static Optional<String> role(byte[] by, String given) {
    return Optional.of(SIGNED.matcher(given))
        .filter(Matcher::matches)
        .filter(
            parts ->
                MessageDigest.isEqual(ascii(given), ascii(signed(by, parts.group(1))))
                    && System.currentTimeMillis()
                        < Long.parseLong(parts.group(3), Character.MAX_RADIX))
        .map(parts -> parts.group(2));
  }

  private Optional<String> roleOfToken(String given) {
    return Optional.of(ADMIN).filter(any -> MessageDigest.isEqual(ascii(given), token));
  }

  private Answer pass(String given) {
    Optional<String> pass =
        roleOfToken(given)
            .or(() -> role(token, given).filter(any -> usedCodes.add(given)))
            .map(role -> signed(key, claim(role, PASS_LIFE)))
            .or(() -> role(key, given).map(any -> given)); // a pass never buys a longer one
    usedCodes.removeIf(code -> role(token, code).isEmpty());
    return pass.map(good -> Answer.of(200, good))
        .orElseGet(
            () ->
                Answer.error(
                    401,
                    "This link is used, over an hour old or from before a restart; or the token is"
                        + " wrong."));
  }

  // ---- requests ----

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      var headers = exchange.getResponseHeaders();
      Map.of(
              "Cache-Control",
              "no-store",
              "Content-Security-Policy",
              POLICY,
              "X-Content-Type-Options",
              "nosniff",
              "Referrer-Policy",
              "no-referrer")
          .forEach(headers::set);
      Answer answer;
      try {
        answer = answer(exchange);
      } catch (CompletionException e) {
        answer = Answer.error(503, "too busy, or stopping: ask again");
      }
      if (answer == null) {
        return;
      }
      if (answer.code() == 401) {
        headers.set("WWW-Authenticate", "Bearer");
      }
      if (answer.allow() != null) {
        headers.set("Allow", answer.allow());
      }
      headers.set("Content-Type", answer.type());
      send(exchange, answer);
    }
  }

  /** The JDK has one limit for all answers. An interrupt closes the socket of a blocked write. */
  private static void send(HttpExchange exchange, Answer answer) throws IOException {
    byte[] body = answer.body().getBytes(StandardCharsets.UTF_8);
    boolean head = exchange.getRequestMethod().equals("HEAD");
    FutureTask<Void> sending =
        new FutureTask<>(
            () -> {
              exchange.sendResponseHeaders(answer.code(), head ? -1 : body.length);
              if (!head) {
                exchange.getResponseBody().write(body);
              }
              exchange.close();
              return null;
            });
    CompletableFuture<Boolean> inTime = new CompletableFuture<>();
    var unused =
        inTime
            .orTimeout(EXCHANGE_SECONDS, TimeUnit.SECONDS)
            .exceptionally(late -> sending.cancel(true));
    sending.run();
    inTime.complete(true);
    try {
      sending.get();
    } catch (CancellationException | ExecutionException | InterruptedException e) {
      throw new IOException("the answer was not taken", e);
    }
  }

  /** Null after a stream of events. */
  private Answer answer(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    return switch (path) { // these tell nothing of jobs or sites
      case "/" -> file("index.html", "text/html");
      case "/page.css" -> file("page.css", "text/css");
      case "/page.js" -> file("page.js", "text/javascript");
      case "/healthz" -> Answer.of(200, "alive");
      case "/readyz" -> subject.isReady() ? Answer.of(200, "ready") : Answer.of(503, "not ready");
      case "/v1/pass" ->
          pass(
              new String(
                      exchange.getRequestBody().readNBytes(MAX_SECRET_BYTES),
                      StandardCharsets.US_ASCII)
                  .strip());
      default -> guarded(exchange, path);
    };
  }

  private Answer guarded(HttpExchange exchange, String path) throws IOException {
    String header = String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
    String given =
        header.startsWith("Bearer ") ? header.substring(header.indexOf(' ')).strip() : "";
    Optional<String> role = roleOfToken(given).or(() -> role(key, given));
    boolean refused =
        role.isEmpty() || (!exchange.getRequestMethod().equals("GET") && !role.get().equals(ADMIN));
    String who = role.map(name -> name + " token").orElse("stranger on this machine");
    if ((refused || path.equals("/v1/events")) && subject.audit().isDue(who + refused)) {
      subject
          .audit()
          .note(
              who,
              refused ? "was-refused" : "looked",
              "request",
              exchange.getRequestMethod() + " " + path);
    }
    if (role.isEmpty()) {
      return Answer.error(
          401,
          "the bearer token in the home's admin-token file is needed; to read, that in view-token");
    }
    if (refused) {
      return Answer.error(403, "this pass may only look: a change needs the admin token");
    }
    String query = Objects.toString(exchange.getRequestURI().getQuery(), "");
    return switch (path) {
      case "/v1/events" -> stream(exchange, query.replaceFirst("^job=", ""));
      case "/v1/viewers" -> Answer.of(200, MAX_VIEWERS - seats.availablePermits());
      case "/metrics" -> {
        Metrics metrics = new Metrics();
        subject.measure(metrics, query.equals("sites=true"));
        yield new Answer(200, "text/plain; version=0.0.4; charset=utf-8", metrics.scrape(), null);
      }
      default ->
          subject.answer(
              role.get().equals(ADMIN),
              exchange.getRequestMethod(),
              path,
              exchange.getRequestBody());
    };
  }

  private static Answer file(String name, String type) {
    return new Answer(200, type + "; charset=utf-8", resource(name), null);
  }

  static String resource(String name) {
    try (InputStream in = PageServer.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Each event is an array of the sections, with null for one that this viewer has already. */
  private Answer stream(HttpExchange exchange, String job) throws IOException {
    if (!seats.tryAcquire()) {
      return Answer.error(429, MAX_VIEWERS + " viewers are here, the most there may be");
    }
    try {
      exchange.getResponseHeaders().set("Content-Type", "text/event-stream");
      exchange.getResponseHeaders().set("X-Accel-Buffering", "no");
      exchange.sendResponseHeaders(200, 0);
      OutputStream out = exchange.getResponseBody();
      List<byte[]> sent = List.of();
      boolean last = false;
      for (long end = nowMillis() + STREAM_MILLIS;
          ;
          last =
              closing.await(
                  TICK_MILLIS - Math.floorMod(nowMillis(), TICK_MILLIS), TimeUnit.MILLISECONDS)) {
        List<byte[]> sections =
            sections(job, last ? Long.MAX_VALUE : Math.floorDiv(nowMillis(), TICK_MILLIS));
        for (int i = 0; i < sections.size(); i++) {
          out.write(ascii(i == 0 ? "data:[" : ","));
          out.write(
              i < sent.size() && Arrays.equals(sent.get(i), sections.get(i))
                  ? ascii("null")
                  : sections.get(i));
        }
        out.write(ascii(sections.isEmpty() ? ":busy\n\n" : "]\n\n"));
        out.flush();
        sent = sections;
        if (last || nowMillis() > end) {
          return null;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return null;
    } finally {
      seats.release();
    }
  }

  /** None when the subject does not say. */
  private synchronized List<byte[]> sections(String job, long tick) throws IOException {
    Drawn before = drawn.getOrDefault(job, new Drawn(Long.MIN_VALUE, List.of(), List.of()));
    if (before.tick() >= tick) {
      return before.json();
    }
    List<Sheet.Section> sections = List.of();
    try {
      sections = subject.sheet(job).sections();
    } catch (RuntimeException e) {
      LOG.debug("the page is not drawn now", e);
    }
    List<byte[]> json = new ArrayList<>();
    for (Sheet.Section section : sections) {
      int at = json.size();
      boolean known = at < before.sections().size() && section.equals(before.sections().get(at));
      json.add(known ? before.json().get(at) : Json.MAPPER.writeValueAsBytes(section.html()));
    }
    if (drawn.size() > MAX_VIEWERS) {
      drawn.clear();
    }
    drawn.put(job, new Drawn(tick, sections, json));
    return json;
  }

  private static long nowMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /** Viewers get a last sheet, so that their page shows how a job has ended. */
  @Override
  public void close() {
    closing.countDown();
    try {
      boolean unusedGone = seats.tryAcquire(MAX_VIEWERS, ANSWER_MILLIS, TimeUnit.MILLISECONDS);
      Files.deleteIfExists(home.resolve("page-port"));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      LOG.debug("the page's port stays in {}", home, e);
    }
    http.stop(0);
    threads.shutdownNow();
  }
}
