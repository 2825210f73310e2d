package io.tributary.cli.serve;

import io.netty.handler.ssl.SslContext;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.http.Exchange;
import io.tributary.common.http.HttpListener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Where the server listens, and whom it answers.
 *
 * @param tls null for plain HTTP
 * @param apiKey null for none, which only loopback allows
 */
public record Access(InetSocketAddress address, @Nullable SslContext tls, @Nullable String apiKey) {
  private static final Pattern LOOPBACK =
      Pattern.compile("localhost|127(\\.\\d{1,3}){3}|\\[::1]", Pattern.CASE_INSENSITIVE);

  /** What a container of Docker or Podman calls its host. Nobody can register these names. */
  private static final Set<String> CONTAINERS_HOST =
      Set.of("host.docker.internal", "host.containers.internal");

  HttpListener listen() {
    try {
      return tls == null ? HttpListener.withoutTls(address) : HttpListener.withTls(address, tls);
    } catch (IOException e) {
      throw UserErrorException.failed(
          "cannot listen on %s port %d: %s; choose another --host or --port"
              .formatted(address.getHostString(), address.getPort(), e.getMessage()),
          e);
    }
  }

  String url(int port) {
    String host = address.getHostString();
    return scheme() + (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }

  private String scheme() {
    return tls == null ? "http://" : "https://";
  }

  /**
   * Keeps out other web sites. One of them could also let its own name stand for 127.0.0.1, and
   * would then be its own origin.
   */
  void requireOwnSite(Exchange exchange, String path) {
    String host = exchange.header("Host");
    String name = host.replaceFirst(":\\d+$", "");
    String origin = exchange.header("Origin").replaceFirst("^https?://", "");
    // A hostile DNS server could still give such a name to a page. A page cannot post without an
    // Origin, and of what it can get, only the form tells of the model's data.
    boolean fromContainer =
        CONTAINERS_HOST.contains(name) && origin.isEmpty() && !path.equals("/form");
    if (address.getAddress().isLoopbackAddress()
        && !fromContainer
        && !LOOPBACK.matcher(name).matches()
        && !url(0).equalsIgnoreCase(scheme() + name + ":0")) {
      throw new ApiException(
          403, "foreign_host", "the model is not served under that host name: use localhost");
    }
    if (!path.equals("/") // a link may lead to the page
        && (exchange.header("Sec-Fetch-Site").endsWith("-site")
            || (!origin.isEmpty() && !origin.equalsIgnoreCase(host)))) {
      throw new ApiException(403, "foreign_origin", "requests from other web sites are refused");
    }
  }

  void requireKey(Exchange exchange) {
    String sent = exchange.header("Authorization").replaceFirst("(?i)^Bearer +", "");
    if (apiKey != null
        && !MessageDigest.isEqual(
            sent.getBytes(StandardCharsets.UTF_8), apiKey.getBytes(StandardCharsets.UTF_8))) {
      exchange.set("WWW-Authenticate", "Bearer");
      throw new ApiException(
          401,
          "invalid_api_key",
          "the API key is missing or wrong: send it as Authorization: Bearer KEY");
    }
  }

  /** Never the key. */
  @Override
  public String toString() {
    return url(address.getPort());
  }
}
