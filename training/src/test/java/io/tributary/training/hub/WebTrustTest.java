package io.tributary.training.hub;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(60)
class WebTrustTest {
  @TempDir Path directory;

  @Test
  void aDownloadTrustsTheSystemsAuthoritiesAndNoOthersAndChecksTheHostsName() throws Exception {
    CertificateBuilder authority =
        new CertificateBuilder().ecp256().subject("CN=hospital").setIsCertificateAuthority(true);
    X509Bundle root = authority.buildSelfSigned();
    HttpsServer mirror =
        serve(
            new CertificateBuilder()
                .ecp256()
                .subject("CN=mirror")
                .addSanIpAddress("127.0.0.1")
                .buildIssuedBy(root));
    try {
      int port = mirror.getAddress().getPort();
      assertThat(read("127.0.0.1:" + port, trusting(root))).isEqualTo("weights");
      assertThatThrownBy(() -> read("localhost:" + port, trusting(root)))
          .hasMessageContainingAll("not trusted", "matching localhost");
      for (Map<String, String> others :
          List.of(
              Map.<String, String>of(),
              Map.of("SSL_CERT_FILE", ""),
              trusting(authority.buildSelfSigned()))) {
        assertThatThrownBy(() -> read("127.0.0.1:" + port, others))
            .hasMessageContainingAll("not trusted", "SSL_CERT_FILE");
      }
    } finally {
      mirror.stop(0);
    }
  }

  private Map<String, String> trusting(X509Bundle root) throws IOException {
    return Map.of(
        "SSL_CERT_FILE",
        Files.writeString(
                directory.resolve("bundle.pem"),
                "# Bundles have comments.\n" + root.getCertificatePEM() + "\n# The end\n")
            .toString());
  }

  private static String read(String address, Map<String, String> environment) throws IOException {
    return new String(
        new Web(environment)
            .read(URI.create("https://" + address + "/"), 100, Duration.ofSeconds(30)),
        UTF_8);
  }

  private static HttpsServer serve(X509Bundle certificate) throws Exception {
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(certificate.toKeyManagerFactory().getKeyManagers(), null, null);
    HttpsServer server =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write("weights".getBytes(UTF_8));
          }
        });
    server.start();
    return server;
  }
}
