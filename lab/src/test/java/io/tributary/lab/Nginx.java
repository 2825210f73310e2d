package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.Validity;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.simulation.LoopbackPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Debian's nginx on loopback, with the guide's configuration and a CA of its own. */
final class Nginx implements AutoCloseable {
  private static final Path PROGRAM = Path.of("/usr/sbin/nginx");

  /** What a distribution's nginx.conf provides, here for any user and in one process. */
  @SuppressWarnings("InlineFormatString")
  private static final String AROUND =
      """
      daemon off; master_process off; pid pid; error_log log info;
      events {}
      http {
        access_log off;
        client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp;
        uwsgi_temp_path temp; scgi_temp_path temp;
        %s
      }
      """;

  final int port = LoopbackPort.free();
  final int coordinatorPort = LoopbackPort.free();
  private final Path directory;
  private Process process;

  Nginx(Path directory) throws IOException {
    assumeTrue(Files.isExecutable(PROGRAM), "nginx is not installed");
    this.directory = directory;
    new CertificateAuthority(directory, Clock.systemUTC(), Validity.DEFAULT)
        .init(HostNames.LOCAL, false);
  }

  /** The guide's block of code in this language. */
  static String printed(String language) throws IOException {
    Matcher block =
        Pattern.compile("(?s)```" + language + "\n(.*?)```")
            .matcher(Files.readString(Path.of("../docs/how-to/ingress.md")));
    assertThat(block.find()).isTrue();
    return block.group(1);
  }

  Path ca() {
    return directory.resolve(CertificateFiles.ROOT);
  }

  /** The guide's server, with only its ports and paths replaced. */
  String server() throws IOException {
    return printed("nginx")
        .replace("listen 443", "listen 127.0.0.1:" + port)
        .replace(":7446", ":" + coordinatorPort)
        .replace("/etc/ssl/fed/chain.pem", CertificateFiles.COORDINATOR)
        .replace("/etc/ssl/fed/key.pem", CertificateFiles.COORDINATOR_KEY);
  }

  /** Returns when it listens. A running one is killed first, with all its connections. */
  void start(String http) throws IOException, InterruptedException {
    close();
    Path pid = directory.resolve("pid");
    Files.deleteIfExists(pid);
    Path file = Files.writeString(directory.resolve("nginx.conf"), AROUND.formatted(http));
    process =
        new ProcessBuilder(PROGRAM.toString(), "-e", "log", "-p", directory + "/", "-c", "" + file)
            .redirectErrorStream(true)
            .start();
    while (!Files.exists(pid)) {
      assertThat(process.waitFor(10, TimeUnit.MILLISECONDS)).as("it ended: %s", log()).isFalse();
    }
  }

  String log() throws IOException {
    Path log = directory.resolve("log");
    return Files.exists(log) ? Files.readString(log) : "";
  }

  @Override
  public void close() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }
}
