package io.tributary.common.tls;

import static io.tributary.common.config.UserErrorException.failed;

import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.system.TrustedRoots;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * The ordinary HTTPS from a site to a reverse proxy. It proves only the proxy. The connection of
 * {@link TlsContexts} runs inside it, and relies on nothing here.
 */
public final class OuterTls {

  private static final Pattern OTHER_HOST =
      Pattern.compile("No (subject alternative|name matching)");

  private static SslContext ofSystem; // guarded by the class

  private OuterTls() {}

  /**
   * Makes a context that checks the proxy's certificate and host name.
   *
   * @param ca a PEM file with the only authorities to trust; null for those of Java and the system
   * @throws UserErrorException when the file is unusable
   */
  public static SslContext context(Path ca) {
    return ca == null ? ofSystem() : trusting(TrustedRoots.ofFile(ca));
  }

  private static synchronized SslContext ofSystem() {
    if (ofSystem == null) {
      ofSystem = trusting(TrustedRoots.ofSystem(System.getenv()));
    }
    return ofSystem;
  }

  private static SslContext trusting(List<X509Certificate> authorities) {
    try {
      return SslContextBuilder.forClient()
          .sslProvider(TlsProvider.preferred().netty())
          .protocols("TLSv1.3", "TLSv1.2")
          .endpointIdentificationAlgorithm("HTTPS")
          .trustManager(authorities.stream().distinct().toList())
          .build();
    } catch (SSLException e) {
      throw failed("the trusted authorities cannot be used (" + OneLine.of(e) + ")", e);
    }
  }

  /**
   * Says what went wrong, as the rest of a sentence whose subject is the ingress. The CA may be
   * null.
   */
  public static String explain(Throwable failure, String host, Path ca) {
    List<Throwable> causes = TlsFailure.causes(failure);
    if (includes(
        causes, CertificateExpiredException.class, CertificateNotYetValidException.class)) {
      return "is refused: its certificate has expired or is not valid yet; check this machine's"
          + " clock, or tell the proxy's operator";
    } else if (causes.stream().anyMatch(cause -> OTHER_HOST.matcher(cause.toString()).find())) {
      return "is refused: its certificate is not for %s; check the URL, or tell the proxy's operator"
          .formatted(host);
    } else if (includes(causes, CertificateException.class) && ca != null) {
      return "is refused: its certificate is not from a trusted authority. Only those in %s count: ask the proxy's operator for its CA, and whether the proxy sends its intermediates"
          .formatted(ca);
    } else if (includes(causes, CertificateException.class)) {
      return "is refused: its certificate is not from a trusted authority. Name your organisation's"
          + " CA by --https-ca FILE, or by coordinator.https-ca in the site's file. For the"
          + " coordinator's own port, leave out https://";
    } else if (includes(causes, NotSslRecordException.class)
        || OneLine.of(failure).contains("WRONG_VERSION_NUMBER")) {
      return "does not speak TLS: the URL must name the reverse proxy's HTTPS port";
    }
    return "gave no HTTPS connection (%s): it must offer TLS 1.2 or 1.3, and demand no client certificate"
        .formatted(OneLine.of(causes.get(causes.size() - 1)));
  }

  private static boolean includes(List<Throwable> causes, Class<?>... types) {
    return Stream.of(types).anyMatch(type -> causes.stream().anyMatch(type::isInstance));
  }
}
