package io.tributary.common.wire;

import static io.tributary.common.config.UserErrorException.usage;

import io.netty.handler.proxy.HttpProxyHandler;
import io.tributary.common.config.OneLine;
import io.tributary.common.system.NoProxy;
import io.tributary.common.tls.TlsContexts;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How a site reaches its coordinator. A proxy only carries the bytes: TLS stays end to end.
 *
 * @param host as the user wrote it: the coordinator's certificate must carry it
 * @param proxy {@code http://[USER:PASSWORD@]HOST:PORT} of a proxy that knows CONNECT; null for
 *     none
 * @param path of an ingress, a reverse proxy that carries the connection in a WebSocket; null for
 *     the coordinator's own port
 * @param httpsCa the authority of the ingress's own certificate; null for the system's
 */
public record Route(String host, int port, String proxy, String path, Path httpsCa) {
  /** Stated as a proxy: none, whatever the environment says. */
  public static final String DIRECT = "none";

  /** Where a coordinator listens unless its file says otherwise. */
  public static final int USUAL_PORT = 7443;

  private static final String HOST = "(?<host>[\\w.-]+|\\[[0-9A-Fa-f:.]+])(?::(?<port>\\d{1,5}))?";
  private static final Pattern ADDRESS = Pattern.compile(HOST);
  private static final Pattern PROXY =
      Pattern.compile(
          "(?:http://)?(?![a-z0-9]+://)(?:(?<user>[^:]*):(?<password>.*)@)?" + HOST + "/?");
  private static final Pattern URL =
      Pattern.compile("(?i:https)://" + HOST + "(?<path>/[\\w./~-]{0,200})?");
  private static final int HTTP_PORT = 80;
  private static final int HTTPS_PORT = 443;

  /** Checks the proxy's form; the message leaves the value out, which may hold a password. */
  public Route {
    if (proxy != null) {
      var unused = port(parts(proxy), HTTP_PORT);
    }
    if (httpsCa != null && path == null) {
      throw usage(
          "--https-ca is for an https:// address, but the coordinator is at %s:%d: leave it out"
              .formatted(host, port));
    }
  }

  /** The way to the coordinator's own port. */
  public Route(String host, int port, String proxy) {
    this(host, port, proxy, null, null);
  }

  /** Reads {@code HOST}, {@code HOST:PORT}, or the URL of an ingress. */
  public static Route to(String address) {
    if (address.contains("://")) {
      return toIngress("the address", address);
    }
    Matcher parts = ADDRESS.matcher(address);
    if (!parts.matches()) {
      throw usage(
          "the address is %s but must be HOST:PORT, an IPv6 address in brackets, or https://HOST/PATH"
              .formatted(OneLine.of(address)));
    }
    return new Route(parts.group("host"), port(parts, USUAL_PORT), null);
  }

  /**
   * Reads {@code https://HOST[:PORT][/PATH]}.
   *
   * @param name what a message calls the URL
   */
  public static Route toIngress(String name, String url) {
    Matcher parts = URL.matcher(url);
    if (!parts.matches()) {
      throw usage(
          "%s is %s but must be https://HOST[:PORT][/PATH], with only letters, digits and / . _ ~ - in the path"
              .formatted(name, OneLine.of(url.replaceFirst("//.*@", "//***@"))));
    }
    String path = Objects.requireNonNullElse(parts.group("path"), "/");
    return new Route(parts.group("host"), port(parts, HTTPS_PORT), null, path, null);
  }

  /** Whether it leads through a reverse proxy. */
  public boolean isIngress() {
    return path != null;
  }

  /** The same with this authority for the ingress; null for the system's. */
  public Route trusting(Path ca) {
    return new Route(host, port, proxy, path, ca);
  }

  /**
   * The same through a proxy.
   *
   * @param stated a proxy, or {@link #DIRECT}; null for {@code HTTPS_PROXY}, unless the host is
   *     this machine or stands in {@code NO_PROXY}
   */
  public Route through(String stated, Map<String, String> environment) {
    if (stated != null) {
      return new Route(host, port, stated.equals(DIRECT) ? null : stated, path, httpsCa);
    }
    String found = variable("HTTPS_PROXY", environment);
    boolean direct =
        found.isEmpty() || NoProxy.exempts(variable("NO_PROXY", environment), host, port);
    return new Route(host, port, direct ? null : found, path, httpsCa);
  }

  /** {@code HOST:PORT}, or the URL of an ingress. */
  public String address() {
    return isIngress() ? "https://" + authority() + path : authority();
  }

  /** As in the header Host. */
  String authority() {
    return isIngress() && port == HTTPS_PORT ? host : host + ":" + port;
  }

  /** A proxy as it may be shown. */
  public static String withoutPassword(String proxy) {
    Matcher parts = PROXY.matcher(proxy);
    return parts.matches() && parts.group("password") != null
        ? proxy.substring(0, parts.start("password"))
            + "***"
            + proxy.substring(parts.end("password"))
        : proxy;
  }

  /** Looks the proxy up; the coordinator's name is for the proxy to look up. */
  HttpProxyHandler tunnel() {
    Matcher parts = parts(proxy);
    InetSocketAddress address =
        new InetSocketAddress(
            TlsContexts.withoutBrackets(parts.group("host")), port(parts, HTTP_PORT));
    return parts.group("user") == null
        ? new HttpProxyHandler(address)
        : new HttpProxyHandler(
            address, decoded(parts.group("user")), decoded(parts.group("password")));
  }

  /** Says why the proxy made no tunnel. */
  String explainProxy(Throwable failure) {
    String said = String.valueOf(failure.getMessage()).replaceFirst("^http, .*? => .*?, ", "");
    String why =
        failure instanceof UnresolvedAddressException
            ? "its name has no address"
            : OneLine.of(said)
                + (said.matches("status: 40[17].*")
                    ? "; it wants another name and password: http://USER:PASSWORD@HOST:PORT"
                    : said.startsWith("status: 4")
                        ? "; ask its operator to allow CONNECT to port " + port
                        : said.startsWith("status: 5")
                            ? "; does the coordinator run, is its port open?"
                            : "");
    return "the proxy %s made no tunnel to %s: %s"
        .formatted(withoutPassword(proxy), address(), why);
  }

  private static Matcher parts(String proxy) {
    Matcher parts = PROXY.matcher(proxy);
    if (!parts.matches()) {
      throw usage(
          "the proxy (coordinator.proxy, --proxy or HTTPS_PROXY) must be http://HOST:PORT,"
              + " http://USER:PASSWORD@HOST:PORT or none");
    }
    return parts;
  }

  private static int port(Matcher parts, int otherwise) {
    int port = parts.group("port") == null ? otherwise : Integer.parseInt(parts.group("port"));
    if (port < 1 || port > 65_535) {
      throw usage(
          "the port of %s is %d but must be from 1 to 65535".formatted(parts.group("host"), port));
    }
    return port;
  }

  /** As in a URL; a plus, and a percent sign without two digits, stand for themselves. */
  private static String decoded(String text) {
    return URLDecoder.decode(
        text.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  private static String variable(String name, Map<String, String> environment) {
    return environment
        .getOrDefault(name, environment.getOrDefault(name.toLowerCase(Locale.ROOT), ""))
        .strip();
  }

  @Override
  public String toString() {
    return address() + (proxy == null ? "" : " through " + withoutPassword(proxy));
  }
}
