package io.tributary.common.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Objects;

/**
 * {@code admin.https}: the page of a coordinator or a site, for browsers on other machines.
 *
 * @param url what people open: {@code https://HOST[:PORT]}
 * @param host the address to listen on; default all
 * @param port to listen on; default that of the URL
 * @param certificate PEM, followed by its intermediates; null for one that the page makes
 * @param key its private key; null with the certificate
 */
public record HttpsConfig(String url, String host, Integer port, String certificate, String key) {
  private static final int USUAL_PORT = 443;
  private static final int MAX_PORT = 65_535;

  /** Fills the defaults and checks the values. */
  public HttpsConfig {
    URI address = parsed(url);
    url = "https://" + address.getRawAuthority() + "/";
    int named = address.getPort() < 0 ? USUAL_PORT : address.getPort();
    Checks.range("admin.https.url's port", named, 1, MAX_PORT);
    host = Objects.requireNonNullElse(host, "0.0.0.0");
    port = Objects.requireNonNullElse(port, named);
    Checks.range("admin.https.port", port, 1, MAX_PORT);
    if ((certificate == null) != (key == null)) {
      throw new IllegalArgumentException(
          "admin.https.certificate and admin.https.key go together: set both");
    }
  }

  private static URI parsed(String url) {
    String rule =
        "admin.https.url is %s but must be https://HOST or https://HOST:PORT, as people will open it"
            .formatted(Objects.toString(url, "missing"));
    if (url == null || !url.matches("(?i)https://[^/?#@]+/?")) {
      throw new IllegalArgumentException(rule);
    }
    try {
      return new URI(url).parseServerAuthority();
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException(rule, e);
    }
  }

  /** The same with paths that are relative to a directory. */
  public HttpsConfig resolvedAgainst(Path directory) {
    return certificate == null
        ? this
        : withFiles(directory.resolve(certificate), directory.resolve(key));
  }

  /** The same with this certificate and key. */
  public HttpsConfig withFiles(Path certificateFile, Path keyFile) {
    return new HttpsConfig(
        url, host, port, certificateFile.normalize().toString(), keyFile.normalize().toString());
  }
}
