package io.tributary.common.wire;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.tributary.common.tls.PemFiles;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;

/** A reverse proxy on loopback that ends TLS 1.2, and edits the head of each request. */
final class TlsEndingProxy implements AutoCloseable {
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final ServerSocket listening;
  private final Path ca;
  volatile UnaryOperator<String> edit = forwarding("192.0.2.1");

  TlsEndingProxy(int upstreamPort, Path directory, UnaryOperator<CertificateBuilder> change)
      throws Exception {
    CertificateBuilder builder = new CertificateBuilder().ecp256();
    X509Bundle root =
        builder.copy().subject("CN=Organisation").setIsCertificateAuthority(true).buildSelfSigned();
    X509Bundle own =
        change.apply(builder.subject("CN=proxy").addSanDnsName("localhost")).buildIssuedBy(root);
    ca = Files.createTempFile(directory, "ca", ".pem");
    Files.write(ca, PemFiles.pem(List.of(root.getCertificate())));
    SSLContext tls = SSLContext.getInstance("TLSv1.2");
    tls.init(own.toKeyManagerFactory().getKeyManagers(), null, null);
    listening =
        tls.getServerSocketFactory().createServerSocket(0, 50, InetAddress.getLoopbackAddress());
    ((SSLServerSocket) listening).setEnabledProtocols(new String[] {"TLSv1.2"});
    start(() -> {
      while (true) {
        Socket site = listening.accept();
        start(() -> carry(site, upstreamPort));
      }
    });
  }

  /** Adds a line of X-Forwarded-For to a request. */
  static UnaryOperator<String> forwarding(String addresses) {
    return head -> head.replace("\r\n\r\n", "\r\nX-Forwarded-For: " + addresses + "\r\n\r\n");
  }

  static String head(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException(head.toString());
      }
      head.append((char) next);
    }
    return head.toString();
  }

  Route route() {
    return Route.to("https://localhost:" + listening.getLocalPort() + "/fed").trusting(ca);
  }

  private long carry(Socket site, int upstreamPort) throws IOException {
    try (site;
        Socket upstream = new Socket(InetAddress.getLoopbackAddress(), upstreamPort)) {
      upstream
          .getOutputStream()
          .write(edit.apply(head(site.getInputStream())).getBytes(ISO_8859_1));
      start(() -> {
        try (upstream) {
          return site.getInputStream().transferTo(upstream.getOutputStream());
        }
      });
      return upstream.getInputStream().transferTo(site.getOutputStream());
    }
  }

  private void start(Callable<Long> untilASocketCloses) {
    var unused = threads.submit(untilASocketCloses);
  }

  @Override
  public void close() throws IOException {
    listening.close();
    threads.shutdownNow();
  }
}
