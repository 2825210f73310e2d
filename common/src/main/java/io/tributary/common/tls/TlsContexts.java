package io.tributary.common.tls;

import static io.tributary.common.config.UserErrorException.refused;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.OpenSslSession;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.tributary.common.config.UserErrorException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/**
 * The two ends of every connection: TLS 1.3 only, certificates both ways under one root, ALPN
 * {@value #PROTOCOL}.
 *
 * <p>A pipeline is always {@code SslHandler} (from here), {@link PeerGate}, then frames. The gate
 * is not optional: BoringSSL under Netty cannot fail a handshake for a missing ALPN protocol, so
 * both providers are set to carry on and the gate refuses.
 */
public final class TlsContexts {
  /** The application protocol; another major version of the wire gets another number. */
  public static final String PROTOCOL = "tributary/1";

  /** The application protocol of the admin API, on the same port. */
  public static final String HTTP = "http/1.1";

  /** Longest handshake; generous, because many sites may start at once on one machine. */
  public static final long HANDSHAKE_TIMEOUT_MILLIS = 20_000;

  /** The hybrid key exchange: safe as long as either of X25519 and ML-KEM is. */
  public static final String POST_QUANTUM_GROUP = "X25519MLKEM768";

  /** Most bytes of a peer's certificates under BoringSSL; the JDK takes 32 KiB. */
  private static final int MAX_CHAIN_BYTES = 16 << 10;

  private static final String TLS_1_3 = "TLSv1.3";

  private TlsContexts() {}

  /**
   * Makes the coordinator's context: it demands a site's certificate of its own authority.
   *
   * @throws IllegalStateException when the provider cannot use the material; {@link
   *     TlsMaterial#load} has ruled out what a user can do wrong
   */
  public static SslContext forCoordinator(TlsMaterial material, TlsProvider provider) {
    return forCoordinator(material, provider, false);
  }

  /**
   * The same, with or without other groups than {@link #POST_QUANTUM_GROUP}.
   *
   * @throws UserErrorException when the group is required and the provider lacks it
   */
  public static SslContext forCoordinator(
      TlsMaterial material, TlsProvider provider, boolean requirePostQuantum) {
    // With the root: a site that joins knows only its fingerprint.
    List<X509Certificate> chain =
        Stream.concat(
                material.chain().stream(),
                Stream.of(material.root())
                    .filter(root -> TlsMaterial.leadsTo(root, material.chain())))
            .distinct()
            .toList();
    return build(
        SslContextBuilder.forServer(material.key(), chain)
            .clientAuth(ClientAuth.REQUIRE)
            .trustManager(
                new RoleTrustManager(
                    RoleTrustManager.only(material.root()), CertificateRole.SITE, provider)),
        provider,
        requirePostQuantum,
        PROTOCOL,
        HTTP);
  }

  /**
   * Makes a site's context, or a person's: it presents the site's certificate and verifies the
   * coordinator's, its host name included.
   *
   * @throws IllegalStateException as {@link #forCoordinator}
   */
  public static SslContext forSite(TlsMaterial material, TlsProvider provider) {
    return forSite(material, provider, false);
  }

  /** The same, with or without other groups than {@link #POST_QUANTUM_GROUP}. */
  public static SslContext forSite(
      TlsMaterial material, TlsProvider provider, boolean requirePostQuantum) {
    return build(
        client(RoleTrustManager.only(material.root()), provider)
            .keyManager(material.key(), material.chain()),
        provider,
        requirePostQuantum,
        material.role() == CertificateRole.PERSON ? HTTP : PROTOCOL);
  }

  /**
   * Makes the context of a caller without a certificate. It checks all that a site checks.
   *
   * @param root whether a root with this {@link Certificates#fingerprint} is the federation's
   */
  public static SslContext forGuest(
      Predicate<String> root, TlsProvider provider, boolean requirePostQuantum) {
    return build(
        client(RoleTrustManager.pinned(root), provider), provider, requirePostQuantum, PROTOCOL);
  }

  /** The same for a caller that has the root. */
  public static SslContext forGuest(X509Certificate root, TlsProvider provider) {
    return build(client(RoleTrustManager.only(root), provider), provider, false, PROTOCOL);
  }

  /** Makes the context of a page: it asks for no certificate. */
  public static SslContext forBrowsers(
      List<X509Certificate> chain, PrivateKey key, boolean requirePostQuantum) {
    return build(
        SslContextBuilder.forServer(key, chain), TlsProvider.preferred(), requirePostQuantum, HTTP);
  }

  private static SslContextBuilder client(RoleTrustManager.Roots roots, TlsProvider provider) {
    return SslContextBuilder.forClient()
        .endpointIdentificationAlgorithm("HTTPS")
        .trustManager(new RoleTrustManager(roots, CertificateRole.COORDINATOR, provider));
  }

  /** The group of a session's key exchange. */
  public static String group(SSLSession session) {
    try {
      return session instanceof OpenSslSession open
          ? open.getNamedGroup()
          : "not told by the JDK's TLS";
    } catch (NoSuchMethodError olderNetty) {
      return "not told by this version of Netty";
    }
  }

  /** Makes the first handler of an accepted connection. */
  public static SslHandler accepting(SslContext coordinator, ByteBufAllocator allocator) {
    return bounded(coordinator.newHandler(allocator));
  }

  /**
   * Makes the first handler of a connection that a site opens.
   *
   * @param host the name or address as the user wrote it, not as it resolved: the coordinator's
   *     certificate must carry it; an IPv6 address may stand in brackets
   */
  public static SslHandler dialing(
      SslContext site, ByteBufAllocator allocator, String host, int port) {
    return bounded(site.newHandler(allocator, withoutBrackets(host), port));
  }

  /** The handler of a connection's mutual TLS, or null. An ingress's HTTPS stands before it. */
  public static SslHandler innermost(ChannelPipeline pipeline) {
    SslHandler last = null;
    for (Map.Entry<String, ChannelHandler> entry : pipeline) {
      if (entry.getValue() instanceof SslHandler tls) {
        last = tls;
      }
    }
    return last;
  }

  /** A host as it is looked up: an IPv6 address without the brackets of {@code [::1]:7443}. */
  public static String withoutBrackets(String host) {
    return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
  }

  private static SslHandler bounded(SslHandler handler) {
    handler.setHandshakeTimeoutMillis(HANDSHAKE_TIMEOUT_MILLIS);
    return handler;
  }

  private static SslContext build(
      SslContextBuilder builder,
      TlsProvider provider,
      boolean requirePostQuantum,
      String... protocols) {
    if (provider == TlsProvider.OPENSSL) {
      builder
          .option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, MAX_CHAIN_BYTES)
          .option(
              OpenSslContextOption.GROUPS,
              requirePostQuantum
                  ? new String[] {POST_QUANTUM_GROUP}
                  : new String[] {POST_QUANTUM_GROUP, "X25519", "P-256", "P-384"});
    } else if (requirePostQuantum) {
      throw refused(
          "tls.require-post-quantum is true, but %s needs BoringSSL, which is not loaded: `tributary doctor` says why"
              .formatted(POST_QUANTUM_GROUP));
    }
    try {
      return builder
          .sslProvider(provider.netty())
          // Netty passes the key through a store in memory, under an empty password. The default
          // kind would stretch that password 10,000 times on the way in, and again on the way out.
          .keyStoreType("JKS")
          .protocols(TLS_1_3)
          .applicationProtocolConfig(
              new ApplicationProtocolConfig(
                  Protocol.ALPN,
                  SelectorFailureBehavior.NO_ADVERTISE,
                  SelectedListenerFailureBehavior.ACCEPT,
                  protocols))
          .build();
    } catch (SSLException e) {
      throw new IllegalStateException(provider + " cannot use the certificates", e);
    }
  }
}
