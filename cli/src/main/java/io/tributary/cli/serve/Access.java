package io.tributary.cli.serve;

import io.netty.handler.ssl.SslContext;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.http.Exchange;
import io.tributary.common.http.HttpListener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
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
   *
   * @param linked whether a link may lead here
   */
  void requireOwnSite(Exchange exchange, boolean linked) {
    String host = exchange.header("Host");
    String name = host.replaceFirst(":\\d+$", "");
    if (address.getAddress().isLoopbackAddress()
        && !LOOPBACK.matcher(name).matches()
        && !url(0).equalsIgnoreCase(scheme() + name + ":0")) {
      throw new ApiException(
          403, "foreign_host", "the model is not served under that host name: use localhost");
    }
    String origin = exchange.header("Origin").replaceFirst("^https?://", "");
    if (!linked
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
