package io.tributary.common.system;

import java.io.IOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Routes a connection as {@code HTTPS_PROXY}, {@code HTTP_PROXY} and their kin say. */
public final class Proxies {
  private static final String BARRED_IN_TUNNELS = "jdk.http.auth.tunneling.disabledSchemes";

  private final Map<String, String> environment;

  /** Takes the variables from {@code environment}. */
  public Proxies(Map<String, String> environment) {
    this.environment = Map.copyOf(environment);
  }

  /** A connection that is not made yet. Without a variable, Java's own proxy settings hold. */
  public HttpURLConnection connection(URI address) throws IOException {
    URI proxy = proxyFor(address).orElse(null);
    if (proxy == null) {
      return (HttpURLConnection) address.toURL().openConnection();
    }
    String login = proxy.getUserInfo();
    if (login != null) {
      // Java withholds a password from CONNECT unless told so before its first HTTP connection.
      System.getProperties().putIfAbsent(BARRED_IN_TUNNELS, "");
    }
    Proxy through =
        new Proxy(
            Proxy.Type.HTTP,
            InetSocketAddress.createUnresolved(proxy.getHost(), HttpAddresses.port(proxy)));
    HttpURLConnection connection = (HttpURLConnection) address.toURL().openConnection(through);
    if (login != null) {
      connection.setAuthenticator(new ProxyLogin(login));
    }
    return connection;
  }

  Optional<URI> proxyFor(URI address) throws IOException {
    String own = address.getScheme().toUpperCase(Locale.ROOT) + "_PROXY";
    String name = variable(own).isEmpty() ? "ALL_PROXY" : own;
    String stated = variable(name);
    if (stated.isEmpty()
        || NoProxy.exempts(variable("NO_PROXY"), address.getHost(), HttpAddresses.port(address))) {
      return Optional.empty();
    }
    Optional<URI> proxy = HttpAddresses.parse(stated.contains("://") ? stated : "http://" + stated);
    if (proxy.isEmpty() || !proxy.get().getScheme().equals("http")) {
      throw new IOException(name + " must be http://[USER:PASSWORD@]HOST:PORT");
    }
    return proxy;
  }

  /** Lower case wins, as in Python. */
  private String variable(String name) {
    String upper = environment.getOrDefault(name, "");
    return environment.getOrDefault(name.toLowerCase(Locale.ROOT), upper).strip();
  }

  /** Answers the proxy once, so that a wrong password locks no account, and never a server. */
  private static final class ProxyLogin extends Authenticator {
    private final String[] parts;
    private boolean given;

    ProxyLogin(String login) {
      parts = (login.contains(":") ? login : login + ":").split(":", 2);
    }

    @Override
    protected PasswordAuthentication getPasswordAuthentication() {
      if (given || getRequestorType() != RequestorType.PROXY) {
        return null;
      }
      given = true;
      return new PasswordAuthentication(parts[0], parts[1].toCharArray());
    }
  }
}
