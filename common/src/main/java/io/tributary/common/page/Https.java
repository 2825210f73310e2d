package io.tributary.common.page;

import io.tributary.common.config.HttpsConfig;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.http.HttpListener;
import io.tributary.common.tls.TlsContexts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Predicate;

/**
 * How a page is served to other machines, with its certificate read and checked.
 *
 * @param certifies whether the certificate has a host's name
 */
public record Https(
    HttpsConfig config,
    List<X509Certificate> chain,
    PrivateKey key,
    boolean requirePostQuantum,
    Predicate<String> certifies) {
  HttpListener listen() {
    try {
      return HttpListener.withTls(
          new InetSocketAddress(config.host(), config.port()),
          TlsContexts.forBrowsers(chain, key, requirePostQuantum));
    } catch (IOException e) {
      throw UserErrorException.failed(
          "cannot listen on %s port %s for the page: %s; choose another admin.https.host or admin.https.port"
              .formatted(config.host(), config.port(), e.getMessage()),
          e);
    }
  }

  /** Never the key. */
  @Override
  public String toString() {
    return config.url();
  }
}
