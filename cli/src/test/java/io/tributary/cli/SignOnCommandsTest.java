package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.cli.progress.PageLink;
import io.tributary.common.config.SignOnConfig;
import io.tributary.common.config.UserErrorException;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.simulation.LoopbackPort;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The commands of a coordinator that takes only single sign-on, while its provider is down. */
@Tag("slow")
@Timeout(120)
class SignOnCommandsTest extends ExampleFederation {
  private static final String CONFIG = " --config ~coordinator.yaml";
  private static final String SECRET = "hush-hush";
  private static final String URL = "https://fed.invalid/";

  @Test
  void commandsWorkButMakeNoLinkAndCopyNoSecret() throws Exception {
    run(0, "certs init --dir ~pki");
    run(0, "certs issue --dir ~pki --operator ada");
    Files.writeString(directory.resolve("secret"), SECRET);
    Files.writeString(
        directory.resolve("coordinator.yaml"),
        """
        listen: {host: 127.0.0.1, port: 0}
        home: home
        tls: {directory: pki}
        admin:
          port: 0
          sign-on:
            issuer: https://127.0.0.1:%d
            url: %s
            client: '007'
            secret-file: secret
            ca: pki/ca.pem
            groups: {/heart.team: {role: operator, studies: [heart, '2027']}, no: {role: viewer}}
            links: false
        """
            .formatted(LoopbackPort.free(), URL));
    serve();

    run(0, "job list" + CONFIG);
    for (String whom :
        new String[] {
          CONFIG,
          CONFIG + " --view-only",
          CONFIG + " --person ada",
          " --identity ~pki/people/ada --coordinator localhost:" + coordinator.port()
        }) {
      assertThat(run(UserErrorException.Kind.REFUSED.exitCode(), "coordinator page" + whom))
          .contains("takes no links", URL);
    }
    StringWriter told = new StringWriter();
    PageLink.tell(new PrintWriter(told), coordinator.home(), false);
    assertThat(told.toString().strip()).endsWith(URL);

    assertThat(run(0, "coordinator start --print-config" + CONFIG))
        .contains("session-minutes: 480")
        .doesNotContain(SECRET);
    run(0, "coordinator backup" + CONFIG + " --out ~backup");
    try (Stream<Path> files = Files.walk(directory.resolve("backup"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        assertThat(file).content(StandardCharsets.ISO_8859_1).doesNotContain(SECRET);
      }
    }
    SignOnConfig copied = signOn("backup/coordinator.yaml");
    assertThat(copied)
        .usingRecursiveComparison()
        .ignoringFields("ca")
        .isEqualTo(signOn("coordinator.yaml"));
    assertThat(Path.of(copied.ca()))
        .startsWith(directory.resolve("backup"))
        .hasSameBinaryContentAs(directory.resolve("pki/ca.pem"));
  }

  private SignOnConfig signOn(String file) {
    return CoordinatorConfig.read(directory.resolve(file)).admin().signOn();
  }
}
