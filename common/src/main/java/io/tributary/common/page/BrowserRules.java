package io.tributary.common.page;

import io.tributary.common.access.Loopback;
import io.tributary.common.http.Exchange;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Keeps other web sites out. The first defence is that a browser adds no credential by itself: the
 * pass is no cookie, and only the page's own origin can read it. These rules are the second.
 */
final class BrowserRules {
  /** Of every answer. */
  static final Map<String, String> HEADERS =
      Map.of(
          "Cache-Control", "no-store",
          "Content-Security-Policy",
              "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:;"
                  + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
          "X-Frame-Options", "DENY",
          "X-Content-Type-Options", "nosniff",
          "Cross-Origin-Resource-Policy", "same-origin",
          "Referrer-Policy", "no-referrer");

  private BrowserRules() {}

  /** Whether a request to the port on loopback shows that a reverse proxy has passed it on. */
  static boolean isProxied(Exchange exchange) {
    return Stream.of(
                "Forwarded",
                "Via",
                "X-Forwarded-For",
                "X-Forwarded-Host",
                "X-Forwarded-Proto",
                "X-Real-IP")
            .anyMatch(name -> !exchange.header(name).isEmpty())
        || Stream.of("Host", "Origin")
            .map(exchange::header)
            .anyMatch(address -> !address.isEmpty() && !Loopback.isNamedBy(address));
  }

  /**
   * Why a request does not come from the page itself or from a program, if so.
   *
   * @param https null on loopback, where a reverse proxy may send any Host and Origin
   */
  static Optional<String> objection(Exchange exchange, String path, Https https) {
    String host = exchange.header("Host");
    if (https != null && !https.certifies().test(host.replaceFirst(":\\d+$", ""))) {
      return Optional.of("this page is not served under that host name");
    }
    String origin = exchange.header("Origin");
    boolean foreign =
        exchange.header("Sec-Fetch-Site").endsWith("-site")
            || (https != null && !origin.isEmpty() && !origin.equalsIgnoreCase("https://" + host));
    // A link in a mail or on a dashboard may lead to these.
    return foreign && !Set.of("/", "/healthz", "/readyz").contains(path)
        ? Optional.of("requests from other web sites are refused")
        : Optional.empty();
  }
}
