package io.tributary.common.system;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Optional;

/** Reads the addresses of web servers and proxies. */
public final class HttpAddresses {
  private HttpAddresses() {}

  /** The text as an HTTP or HTTPS address, if it is one. */
  public static Optional<URI> parse(String text) {
    try {
      return Optional.of(new URI(text))
          .filter(uri ->
              text.matches("https?://.+") && uri.getHost() != null && uri.getPort() <= 0xffff);
    } catch (URISyntaxException e) {
      return Optional.empty();
    }
  }

  /** The stated port, or that of the scheme. */
  public static int port(URI address) {
    int usual = address.getScheme().equals("https") ? 443 : 80;
    return address.getPort() < 0 ? usual : address.getPort();
  }
}
