package io.tributary.common.system;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.common.config.OneLine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.NullMarked;

/** The authorities for ordinary HTTPS: to an ingress, a sign-on provider or a model hub. */
@NullMarked
public final class TrustedRoots {

  /** Where Linux systems keep their trusted CAs. The Java in our archives does not read them. */
  private static final List<String> SYSTEM_BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem");

  private TrustedRoots() {}

  /**
   * The authorities that Java or the operating system trusts, and those in {@code SSL_CERT_FILE}.
   * That only adds, because a site may have set it for another program.
   */
  public static List<X509Certificate> ofSystem(Map<String, String> environment) {
    List<X509Certificate> all = new ArrayList<>(ofJava());
    if (System.getProperty("javax.net.ssl.trustStore") != null) {
      return Collections.unmodifiableList(all); // a stated choice
    }
    all.addAll(inFirstReadable(SYSTEM_BUNDLES.stream()));
    all.addAll(inFirstReadable(Stream.ofNullable(environment.get("SSL_CERT_FILE"))));
    return all.stream().distinct().toList();
  }

  private static List<X509Certificate> inFirstReadable(Stream<String> files) {
    return files
        .map(Path::of)
        .filter(file ->
            Files.isRegularFile(file) && Files.isReadable(file) && file.toFile().length() > 0)
        .findFirst()
        .map(CaBundle::read)
        .orElse(List.of());
  }

  private static List<X509Certificate> ofJava() {
    try {
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init((KeyStore) null);
      return List.of(((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers());
    } catch (GeneralSecurityException e) {
      throw failed("Java's trust store cannot be read (" + OneLine.of(e) + ")", e);
    }
  }

  /** The authorities in a file that a setting names as the only ones to trust. */
  public static List<X509Certificate> ofFile(Path file) {
    List<X509Certificate> roots = CaBundle.read(file);
    if (roots.isEmpty()) {
      throw failed(file + " holds no readable certificate: it must be PEM (BEGIN CERTIFICATE)");
    }
    return roots;
  }

  /** Makes sockets that trust only these roots. */
  public static SSLSocketFactory socketFactory(List<X509Certificate> roots) {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate root : roots) {
        store.setCertificateEntry("root " + store.size(), root);
      }
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("this Java cannot make TLS connections", e);
    }
  }
}
