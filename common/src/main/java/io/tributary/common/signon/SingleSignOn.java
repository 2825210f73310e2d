package io.tributary.common.signon;

import io.netty.handler.codec.http.QueryStringDecoder;
import io.tributary.common.access.NotSignedInException;
import io.tributary.common.access.Passes;
import io.tributary.common.access.ProviderPerson;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.SignOnConfig;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.signon.Attempts.Attempt;
import io.tributary.common.system.Proxies;
import io.tributary.common.system.TrustedRoots;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The code flow of one page.
 *
 * <pre>
 * browser ─ begin ─► the provider's URL, and a secret that the tab keeps
 *         ─ signs in at the provider, which sends it back with a code
 *         ─ finish, with secret and code ─► ID token ─► groups ─► a pass
 * </pre>
 */
public final class SingleSignOn implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SingleSignOn.class);
  private static final Duration REQUEST_LIMIT = Duration.ofSeconds(10);
  private static final int THREADS = 4;
  private static final int MAX_WAITING = 16;
  private static final int MAX_SECRET_BYTES = 4 << 10;

  /** Anybody can make an answer up, so only these of its words reach the audit. */
  private static final Set<String> KNOWN_ERRORS =
      Set.of(
          "access_denied",
          "consent_required",
          "interaction_required",
          "invalid_request",
          "invalid_scope",
          "login_required",
          "server_error",
          "temporarily_unavailable",
          "unauthorized_client",
          "unsupported_response_type");

  /** What a browser keeps, and where it goes. */
  public record Begun(String attempt, String url) {}

  private final SignOnConfig config;
  private final String url;
  private final Provider provider;
  private final Attempts attempts;
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          1,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_WAITING),
          Daemons.named("sign-on"));

  /**
   * Reads the secret and the roots. The provider is asked in the background, only for the log.
   *
   * @param url where the provider sends browsers back to
   * @param environment may name a proxy
   * @throws UserErrorException if a file cannot be read
   */
  public SingleSignOn(
      SignOnConfig config, String url, Map<String, String> environment, Clock clock) {
    this.config = config;
    this.url = url;
    this.attempts = new Attempts(clock);
    this.provider =
        new Provider(
            config,
            url,
            config.secretFile() == null ? null : secret(Path.of(config.secretFile())),
            new ProviderHttp(
                new Proxies(environment),
                config.ca() == null
                    ? TrustedRoots.ofSystem(environment)
                    : roots(Path.of(config.ca())),
                REQUEST_LIMIT));
    threads.allowCoreThreadTimeOut(true);
    threads.execute(this::probe);
  }

  private static String secret(Path file) {
    String secret;
    try {
      secret = new String(BoundedFile.read(file, MAX_SECRET_BYTES), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw UserErrorException.failed(
          "admin.sign-on.secret-file cannot be read (%s): put the client's secret there"
              .formatted(OneLine.of(e)),
          e);
    }
    if (!secret.strip().matches("[ -~]+")) {
      throw UserErrorException.usage(
          "admin.sign-on.secret-file %s must hold the client's secret alone, as one line of ASCII"
              .formatted(file));
    }
    return secret.strip();
  }

  private static List<X509Certificate> roots(Path file) {
    if (!Files.isRegularFile(file)) {
      throw UserErrorException.usage(
          "admin.sign-on.ca is " + file + ", which is no file: give the provider's root as PEM");
    }
    return TrustedRoots.ofFile(file);
  }

  private void probe() {
    try {
      var unused = provider.describe();
      LOG.info("people sign in through {}, with the redirect URI {}", config.issuer(), url);
    } catch (IOException e) {
      LOG.warn("{}. Jobs run all the same", e.getMessage());
    }
  }

  /** The only threads on which {@link #begin} and {@link #finish} may wait for the provider. */
  public Executor threads() {
    return threads;
  }

  /** A request to the provider cannot be interrupted, so it may end after {@link #close}. */
  public boolean isClosed() {
    return threads.isShutdown();
  }

  /** What a page needs to know to offer the sign-in. */
  public Map<String, Object> offer() {
    return Map.of(
        "url", url, "provider", URI.create(config.issuer()).getHost(), "links", config.links());
  }

  /** The provider, as the file names it. */
  public String issuer() {
    return config.issuer();
  }

  /**
   * Begins a sign-in.
   *
   * @param again whether the provider is to ask who this is, although it may know the browser
   * @throws IOException if the provider cannot be used
   */
  public Begun begin(boolean again) throws IOException {
    Attempt attempt = attempts.begin();
    return new Begun(attempt.secret(), provider.authorizationUrl(attempt, again));
  }

  /**
   * Finishes a sign-in, and returns its pass.
   *
   * @param returned the attempt's secret, a question mark, and the query that the provider sent
   * @throws NotSignedInException if it is refused
   * @throws IOException if the provider cannot be used
   */
  public String finish(String returned, Passes passes) throws IOException {
    QueryStringDecoder answer = new QueryStringDecoder(returned);
    Attempt attempt = attempts.resume(answer.rawPath(), parameter(answer, "state"));
    String error = parameter(answer, "error");
    String code = parameter(answer, "code");
    if (!error.isEmpty() || code.isBlank()) {
      throw new NotSignedInException(
          null,
          "the provider has not signed you in"
              + (KNOWN_ERRORS.contains(error) ? " (" + error + ")" : "")
              + ": try again, or ask whoever runs it"
              + Provider.errorNumber(parameter(answer, "error_description")));
    }
    ProviderPerson person = provider.person(attempt, code, parameter(answer, "iss"));
    String pass = passes.afterSignOn(person);
    attempts.spend(attempt);
    return pass;
  }

  /** Empty if it is missing. */
  private static String parameter(QueryStringDecoder answer, String name)
      throws NotSignedInException {
    try {
      List<String> values = answer.parameters().getOrDefault(name, List.of(""));
      if (values.size() == 1) {
        return values.get(0);
      }
    } catch (IllegalArgumentException badEscape) {
      // It is refused below, without quoting the code.
    }
    throw new NotSignedInException(null, "the provider's answer is malformed: sign in again");
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
