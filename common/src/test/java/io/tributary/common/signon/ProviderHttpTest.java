package io.tributary.common.signon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.system.Proxies;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Timeout(60)
class ProviderHttpTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  private final ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  private final String address = "http://127.0.0.1:" + server.getLocalPort();
  private final CompletableFuture<String> asked = new CompletableFuture<>();

  ProviderHttpTest() throws IOException {}

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  /** Answers one request: the beginning, and then the piece again and again. */
  private void serve(String beginning, String piece) {
    Daemons.start(
        "server",
        () -> {
          try (Socket socket = server.accept()) {
            BufferedReader in =
                new BufferedReader(
                    new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            asked.complete(in.lines().takeWhile(line -> !line.isEmpty()).toList().get(0));
            socket.getOutputStream().write(beginning.getBytes(StandardCharsets.UTF_8));
            while (!piece.isEmpty()) {
              socket.getOutputStream().write(piece.getBytes(StandardCharsets.UTF_8));
              LockSupport.parkNanos(20_000_000); // the pace of a slow server
            }
          } catch (IOException e) {
            asked.completeExceptionally(e);
          }
        });
  }

  private static HTTPResponse get(
      String url, Map<String, String> environment, List<X509Certificate> roots, Duration limit)
      throws IOException {
    return new ProviderHttp(new Proxies(environment), roots, limit)
        .send(new HTTPRequest(HTTPRequest.Method.GET, URI.create(url)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"HTTP/1.1 200 OK\r\nX: ", "HTTP/1.1 200 OK\r\nContent-Length: 99999\r\n\r\n"})
  void anAnswerThatDripsIsCutOff(String beginning) {
    serve(beginning, "x");
    assertThatThrownBy(() -> get(address, Map.of(), List.of(), Duration.ofSeconds(1)))
        .hasMessage("no answer within 1 s");
  }

  @Test
  void anEndlessAnswerIsCutOff() {
    serve("HTTP/1.1 200 OK\r\n\r\n", "x".repeat(1 << 17));
    assertThatThrownBy(() -> get(address, Map.of(), List.of(), LONG))
        .hasMessage("its answer has more than 524288 bytes");
  }

  @Test
  void aRedirectIsNotFollowed() throws IOException {
    serve("HTTP/1.1 307 Moved\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n", "");
    assertThat(get(address, Map.of(), List.of(), LONG).getStatusCode()).isEqualTo(307);
  }

  @Test
  void theProxyOfTheEnvironmentIsAsked() {
    serve("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n", "");
    assertThatThrownBy(
            () -> get("https://id.invalid/", Map.of("HTTPS_PROXY", address), List.of(), LONG))
        .hasMessageContainingAll("proxy", "403");
    assertThat(asked).isCompletedWithValue("CONNECT id.invalid:443 HTTP/1.1");
  }

  @Test
  void aCertificateNeedsTheStatedRootAndTheHostsName() throws Exception {
    CertificateBuilder authority =
        new CertificateBuilder().ecp256().subject("CN=root").setIsCertificateAuthority(true);
    X509Bundle root = authority.buildSelfSigned();
    X509Bundle own =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=provider")
            .addSanIpAddress("127.0.0.1")
            .buildIssuedBy(root);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(own.toKeyManagerFactory().getKeyManagers(), null, null);
    HttpsServer provider =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    provider.setHttpsConfigurator(new HttpsConfigurator(tls));
    provider.createContext("/", exchange -> FakeProvider.send(exchange, 200, 7));
    provider.start();
    try {
      String url = "https://127.0.0.1:" + provider.getAddress().getPort() + "/";
      List<X509Certificate> roots = List.of(root.getCertificate());
      assertThat(get(url, Map.of(), roots, LONG).getBody()).isEqualTo("7");
      assertThatThrownBy(() -> get(url.replace("127.0.0.1", "localhost"), Map.of(), roots, LONG))
          .hasMessageContaining("localhost");
      for (List<X509Certificate> others :
          List.of(
              List.<X509Certificate>of(), List.of(authority.buildSelfSigned().getCertificate()))) {
        assertThatThrownBy(() -> get(url, Map.of(), others, LONG))
            .hasMessageContaining("admin.sign-on.ca");
      }
    } finally {
      provider.stop(0);
    }
  }
}
