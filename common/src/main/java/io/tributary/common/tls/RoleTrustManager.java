package io.tributary.common.tls;

import io.netty.handler.ssl.OpenSslCertificateException;
import io.tributary.common.config.OneLine;
import io.tributary.common.tls.PeerRefusedException.Reason;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Trusts what one root signed for one role, and can say why it does not.
 *
 * <p>The JDK's PKIX trust manager decides over path, dates and host; the role is checked on top of
 * it. Only after a refusal does this class look for the reason, so a mistake in the wording can
 * never let anybody in.
 */
final class RoleTrustManager extends X509ExtendedTrustManager {
  private static final X509Certificate[] NONE = {};

  /** A certificate, two intermediates, the root: each costs the check of a signature. */
  private static final int MAX_CHAIN = 4;

  /** Finds the root under which a peer's chain is checked. */
  @FunctionalInterface
  interface Roots {
    Root of(X509Certificate[] chain) throws CertificateException;
  }

  /** A root, and the JDK's trust manager for it. */
  record Root(X509Certificate certificate, X509ExtendedTrustManager pkix) {
    static Root of(X509Certificate certificate) {
      try {
        return new Root(certificate, pkixUnder(certificate));
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("this Java cannot check certificates", e);
      }
    }
  }

  private final Roots roots;
  private final CertificateRole expected;
  private final TlsProvider provider;

  RoleTrustManager(Roots roots, CertificateRole expected, TlsProvider provider) {
    this.roots = roots;
    this.expected = expected;
    this.provider = provider;
  }

  /** One root, whatever the peer shows. */
  static Roots only(X509Certificate certificate) {
    Root root = Root.of(certificate);
    return chain -> root;
  }

  /** The root that ends the peer's chain, if it has an acceptable fingerprint. */
  static Roots pinned(Predicate<String> fingerprint) {
    return chain -> {
      X509Certificate last = chain[chain.length - 1];
      if (!fingerprint.test(Certificates.fingerprint(last))) {
        throw new PeerRefusedException(
            Reason.OTHER_AUTHORITY,
            "is not under the root that the invitation names: the line is mistyped, or this is"
                + " another server, or a proxy that opens TLS. The secret was not sent");
      }
      return Root.of(last);
    };
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(CertificateRole.SITE, chain, pkix -> pkix.checkClientTrusted(chain, authType, engine));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(
        CertificateRole.COORDINATOR,
        chain,
        pkix -> {
          // PKIX skips the host check when the engine does not ask for it: then nothing may pass.
          if (!"HTTPS".equals(engine.getSSLParameters().getEndpointIdentificationAlgorithm())) {
            throw new CertificateException("the check of the host name is off");
          }
          pkix.checkServerTrusted(chain, authType, engine);
        });
  }

  /** No hint of the authority: a client sends what it has, and the refusal can say what it was. */
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return NONE;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw withoutEngine();
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw withoutEngine();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    throw withoutEngine();
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    throw withoutEngine();
  }

  private static CertificateException withoutEngine() {
    return new CertificateException("cannot be checked without the TLS engine it came through");
  }

  @FunctionalInterface
  private interface PathCheck {
    void run(X509ExtendedTrustManager pkix) throws CertificateException;
  }

  private void check(CertificateRole role, X509Certificate[] chain, PathCheck path)
      throws CertificateException {
    try {
      if (role != expected) {
        throw new PeerRefusedException(
            Reason.WRONG_ROLE,
            "is a " + role.title() + "'s, where only a " + expected.title() + " may connect");
      }
      if (chain.length > MAX_CHAIN) {
        throw new PeerRefusedException(
            Reason.INVALID,
            "comes in a chain of %d, of at most %d".formatted(chain.length, MAX_CHAIN));
      }
      Root root = roots.of(chain);
      try {
        path.run(root.pkix());
      } catch (CertificateException refusal) {
        throw diagnosed(root.certificate(), chain, refusal);
      }
      PeerIdentity.calling(chain[0], expected);
      // The JDK overlooks an intermediate's extended key usage, which binds the issuer to sites.
      if (!Arrays.stream(chain).allMatch(expected::isAllowedBy)) {
        throw new PeerRefusedException(
            Reason.WRONG_ROLE,
            "was issued by an intermediate that may not issue a " + expected.title() + "'s");
      }
    } catch (PeerRefusedException refused) {
      if (provider == TlsProvider.OPENSSL) {
        // Without a code BoringSSL tells the peer "internal_error", which sends people astray.
        throw new OpenSslCertificateException(
            refused.getMessage(), refused, refused.reason().verificationCode());
      }
      throw refused;
    }
  }

  /** PKIX has said no; find the plainest true reason. The order is from the outside in. */
  private PeerRefusedException diagnosed(
      X509Certificate root, X509Certificate[] chain, CertificateException refusal) {
    X509Certificate leaf = chain[0];
    if (!TlsMaterial.leadsTo(root, List.of(chain))) {
      return new PeerRefusedException(
          Reason.OTHER_AUTHORITY,
          "was issued by another authority than the one in ca.pem (issuer "
              + OneLine.of(leaf.getIssuerX500Principal().getName())
              + ")",
          refusal);
    }
    try {
      // PKIX looks at the system's clock, so its reason is sought there too.
      PeerIdentity.requireInDate(leaf, Clock.systemUTC().instant());
      expected.require(leaf);
    } catch (PeerRefusedException reason) {
      return reason;
    }
    if (expected == CertificateRole.COORDINATOR) {
      return new PeerRefusedException(
          Reason.OTHER_HOST,
          "is for another host: "
              + OneLine.of(refusal)
              + " (`tributary certs issue --coordinator --host NAME` adds a name to it)",
          refusal);
    }
    return new PeerRefusedException(
        Reason.INVALID, "is not valid: " + OneLine.of(refusal), refusal);
  }

  private static X509ExtendedTrustManager pkixUnder(X509Certificate root)
      throws GeneralSecurityException {
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    try {
      trusted.load(null, null);
    } catch (IOException e) {
      throw new GeneralSecurityException("an empty key store cannot be made", e);
    }
    trusted.setCertificateEntry("root", root);
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(trusted);
    for (TrustManager manager : factory.getTrustManagers()) {
      if (manager instanceof X509ExtendedTrustManager extended) {
        return extended;
      }
    }
    throw new GeneralSecurityException("this Java has no PKIX trust manager");
  }
}
