package io.tributary.common.page;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.common.access.GroupRoles;
import io.tributary.common.access.Passes;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.SignOnConfig;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.http.Exchange;
import io.tributary.common.http.HttpListener;
import io.tributary.common.signon.SingleSignOn;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The live page of a coordinator or a client, with its metrics, health and routes: HTTP on
 * loopback, and HTTPS for other machines if that is configured. docs/reference/page.md describes
 * the sign-in.
 *
 * <pre>
 * HOME/page-port   where it listens on loopback
 *     /page-url    where other machines find it
 * </pre>
 */
public final class PageServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PageServer.class);
  private static final long ANSWER_MILLIS = 2_000;

  /**
   * What a process shows. Called on the server's threads; each may throw when the process is too
   * busy to say.
   */
  public interface Subject extends Passes.Rules {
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

    /** As {@link #sheet}, for somebody who may see only what concerns one site. */
    default Sheet stewardsSheet(String site, String job) {
      return new Sheet(List.of());
    }

    /** All else that can be asked; read once, at the start. */
    default List<Route> routes() {
      return List.of();
    }
  }

  /** What is sent back; {@code allow} names the methods of a path that was asked with another. */
  public record Answer(int code, String type, String body, String allow) implements Reply {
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

    /** What a user can put right. */
    public static Answer explaining(UserErrorException e) {
      int code =
          switch (e.kind()) {
            case USAGE -> 400;
            case REFUSED -> 409;
            case FAILED -> 422;
          };
      return error(code, e.kind(), e.getMessage());
    }

    void sendTo(Exchange exchange) {
      if (code == 401) {
        exchange.set("WWW-Authenticate", "Bearer");
      }
      if (allow != null) {
        exchange.set("Allow", allow);
      }
      exchange.send(code, type, body);
    }

    /** A wrong method. */
    public static Answer onlyMethods(String methods) {
      Answer error = error(405, "only " + methods + " is known for this path");
      return new Answer(405, error.type(), error.body(), methods);
    }
  }

  private final Path home;
  private final HttpListener local;
  private final LiveSheets sheets;
  private HttpListener remote; // null without HTTPS
  private SingleSignOn signOn; // null unless it is configured

  private PageServer(Path home, HttpListener local, Subject subject) {
    this.home = home;
    this.local = local;
    this.sheets = new LiveSheets(subject);
  }

  /**
   * Listens for a home that the caller holds.
   *
   * @param port on loopback; 0 takes a free one
   * @throws UserErrorException when a port is taken
   */
  public static PageServer start(Path home, int port, Optional<Https> https, Subject subject)
      throws IOException {
    return start(home, port, https, Optional.empty(), subject);
  }

  /** The same, perhaps with single sign-on. It does not wait for the provider. */
  public static PageServer start(
      Path home, int port, Optional<Https> https, Optional<SignOnConfig> signOn, Subject subject)
      throws IOException {
    PageServer server;
    try {
      server = new PageServer(home, HttpListener.onLoopback(port), subject);
    } catch (IOException e) {
      throw failed(
          "cannot listen on the admin port %s: %s; choose another admin.port, or 0 for a free one"
              .formatted(port, e.getMessage()),
          e);
    }
    try {
      server.serve(subject, https, signOn);
      return server;
    } catch (IOException | RuntimeException e) {
      server.close();
      throw e;
    }
  }

  private void serve(Subject subject, Optional<Https> https, Optional<SignOnConfig> config)
      throws IOException {
    Clock clock = Clock.systemUTC(); // that of the commands which make links
    GroupRoles groups = null;
    if (config.isPresent()) {
      // The provider sends browsers back to this address, so no request's Host header may set it.
      String url =
          Optional.ofNullable(config.get().url())
              .or(() -> https.map(served -> served.config().url()))
              .orElse(onLoopback(port()));
      groups = new GroupRoles(config.get(), url);
      signOn = new SingleSignOn(config.get(), url, System.getenv(), clock);
    }
    Passes passes = new Passes(home, subject, groups, clock);
    PageRequest.Page page =
        new PageRequest.Page(
            subject,
            passes,
            new Routes(List.copyOf(subject.routes()), subject.audit()),
            sheets,
            new Downloads(subject.audit(), clock),
            new SignOnRequests(signOn, passes, subject.audit()));
    Files.deleteIfExists(home.resolve("page-url"));
    if (https.isPresent()) {
      String url = https.get().config().url();
      remote = https.get().listen();
      remote.serve(exchange -> PageRequest.serve(page, https.get(), exchange));
      DurableFiles.write(home.resolve("page-url"), url.getBytes(StandardCharsets.UTF_8));
      LOG.info("the page is served at {}", url);
    }
    local.serve(exchange -> PageRequest.serve(page, null, exchange));
    DurableFiles.write(
        home.resolve("page-port"), Integer.toString(port()).getBytes(StandardCharsets.UTF_8));
  }

  /** The port on loopback. */
  public int port() {
    return local.port();
  }

  /** Where other machines find the page of a home, if they do. */
  public static Optional<String> httpsAddress(Path home) {
    try {
      return Optional.of(Files.readString(home.resolve("page-url")));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      throw noPage(home, e);
    }
  }

  /** The page of the process that runs in a home; it holds no secret. */
  public static String address(Path home) {
    return onLoopback(portOf(home));
  }

  private static String onLoopback(int port) {
    return "http://127.0.0.1:" + port + "/";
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

  /** A link on loopback that signs one browser in. */
  public static String link(Path home, boolean mayChange) {
    return address(home) + "#code=" + Passes.code(home, mayChange);
  }

  /** A link with a code of {@link Passes}; over HTTPS if the page is served so. */
  public static String link(Path home, String code) {
    return httpsAddress(home).orElseGet(() -> address(home)) + "#code=" + code;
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

  static String resource(String name) {
    try (InputStream in = PageServer.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    sheets.close();
    try {
      Files.deleteIfExists(home.resolve("page-port"));
      Files.deleteIfExists(home.resolve("page-url"));
    } catch (IOException e) {
      LOG.debug("the page's port stays in {}", home, e);
    }
    if (signOn != null) {
      signOn.close();
    }
    local.close();
    if (remote != null) {
      remote.close();
    }
  }
}
