package io.tributary.training.hub;

import io.tributary.common.config.OneLine;
import io.tributary.common.system.HttpAddresses;
import io.tributary.common.system.Proxies;
import io.tributary.common.system.TrustedRoots;
import io.tributary.common.time.Durations;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * HTTP requests with a deadline, through the proxy that the environment names.
 *
 * <p>Built on {@link HttpURLConnection}, because the runtime in the release archives has no module
 * {@code java.net.http}.
 */
public final class Web {
  private static final int MOST_REDIRECTS = 10;

  enum Method {
    HEAD,
    GET
  }

  private final Proxies proxies;
  private final Map<String, String> environment;

  /**
   * Null until Java's own TLS settings have failed. They go first, since a program may have set
   * them.
   */
  private volatile @Nullable SSLSocketFactory systemTrust;

  /** Takes the proxy variables and {@code SSL_CERT_FILE} from {@code environment}. */
  public Web(Map<String, String> environment) {
    proxies = new Proxies(environment);
    this.environment = Map.copyOf(environment);
  }

  /**
   * Reads a public file.
   *
   * @param silence how long the server may say nothing
   * @throws IOException with a reason that a user understands
   */
  public byte[] read(URI address, int mostBytes, Duration silence) throws IOException {
    try (Response response = follow(Method.GET, address, hop -> Map.of(), hop -> false, silence)) {
      if (response.status() != HttpURLConnection.HTTP_OK) {
        throw new IOException("the server answers with HTTP " + response.status());
      }
      byte[] bytes = response.body().readNBytes(mostBytes + 1);
      if (bytes.length > mostBytes) {
        throw new IOException("the file has more than " + mostBytes + " bytes");
      }
      if (bytes.length < response.number("Content-Length").orElse(0L)) {
        throw new IOException("the download was cut after " + bytes.length + " bytes");
      }
      return bytes;
    }
  }

  /**
   * Sends a request and follows its redirects.
   *
   * @param headers asked for each address anew, so that a secret goes only where it belongs
   * @param enough sees each response, and says whether to stop there
   */
  Response follow(
      Method method,
      URI first,
      Function<URI, Map<String, String>> headers,
      Predicate<Response> enough,
      Duration silence)
      throws IOException {
    URI address = first;
    for (int redirects = 0; redirects <= MOST_REDIRECTS; redirects++) {
      Response response = send(method, address, headers.apply(address), silence);
      if (enough.test(response) || !response.redirects()) {
        return response;
      }
      try (response) {
        address = response.location();
      }
    }
    throw new IOException("more than " + MOST_REDIRECTS + " redirects");
  }

  private Response send(Method method, URI address, Map<String, String> headers, Duration silence)
      throws IOException {
    HttpURLConnection connection = proxies.connection(address);
    SSLSocketFactory trust = systemTrust;
    if (trust != null && connection instanceof HttpsURLConnection secure) {
      secure.setSSLSocketFactory(trust);
    }
    connection.setRequestMethod(method.name());
    connection.setInstanceFollowRedirects(false);
    connection.setConnectTimeout(Math.toIntExact(silence.toMillis()));
    connection.setReadTimeout(Math.toIntExact(silence.toMillis()));
    connection.setRequestProperty("User-Agent", "tributary");
    connection.setRequestProperty("Accept", "*/*");
    connection.setRequestProperty("Accept-Encoding", "identity");
    headers.forEach(connection::setRequestProperty);
    try {
      return new Response(address, status(connection, silence), connection);
    } catch (IOException e) {
      if (!(e.getCause() instanceof SSLException tls
          && tls.getCause() instanceof CertificateException refusal)) {
        throw e;
      }
      if (trust != null) {
        throw new IOException(
            "the certificate of %s is not trusted; if a proxy or mirror has its own CA, name that PEM file by SSL_CERT_FILE: %s"
                .formatted(
                    address.getHost(),
                    OneLine.of(Objects.requireNonNullElse(refusal.getCause(), refusal))),
            tls);
      }
      systemTrust = TrustedRoots.socketFactory(TrustedRoots.ofSystem(environment));
      return send(method, address, headers, silence);
    }
  }

  /** Asks in a thread: a socket's timeouts bound neither a name's lookup nor dripping headers. */
  private static int status(HttpURLConnection connection, Duration deadline) throws IOException {
    CompletableFuture<Integer> status = new CompletableFuture<>();
    Thread asking =
        new Thread(
            () -> {
              try {
                if (!status.complete(connection.getResponseCode())) {
                  connection.disconnect();
                }
              } catch (IOException | RuntimeException e) {
                status.completeExceptionally(e);
              }
            },
            "http-request");
    asking.setDaemon(true);
    asking.start();
    try {
      return status.get(deadline.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      Throwable cause = e.getCause();
      if (cause == null || cause instanceof SocketTimeoutException) {
        throw new SocketTimeoutException("no answer within " + Durations.of(deadline));
      }
      throw new IOException(
          (cause instanceof UnknownHostException ? "unknown host " : "") + OneLine.of(cause),
          cause);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    } finally {
      status.cancel(false);
    }
  }

  static boolean sameOrigin(URI one, URI other) {
    return one.getScheme().equals(other.getScheme())
        && one.getHost().equalsIgnoreCase(other.getHost())
        && HttpAddresses.port(one) == HttpAddresses.port(other);
  }
}
