package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.SiteConfig;
import io.tributary.client.data.DataSource;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.simulation.LoopbackPort;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A site with texts in columns joins without naming them. */
@Timeout(120)
@Tag("slow")
class JoinTextsTest {
  @Test
  void theColumnsOfPlainTextsAndTheThreadsAreWrittenDown(@TempDir Path directory) throws Exception {
    Workspace here = new Workspace(directory);
    here.writeReviews("reviews.csv", "film");
    here.run(0, "certs init --dir ~pki");
    int port = LoopbackPort.free();
    Path config =
        here.write(
            "coordinator.yaml",
            "{home: home, admin: {port: 0}, listen: {host: 127.0.0.1, port: %d}, tls: {directory: pki}}"
                .formatted(port));
    CoordinatorServer coordinator = CoordinatorServer.start(CoordinatorConfig.read(config));
    try (coordinator) {
      String line =
          here.run(0, "certs invite --dir ~pki --site north --address 127.0.0.1:" + port)
              .lines()
              .filter(each -> each.startsWith("tributary://"))
              .findFirst()
              .orElseThrow();
      String join =
          "client join " + line + " --data ~reviews.csv --dir ~north --proxy none --no-start";
      assertThat(here.run(2, join + " --threads 0")).contains("threads is 0");
      assertThat(here.run(0, join + " --threads 3 --header-line 1"))
          .contains("data.text: text and data.label: label", "40 texts");
      assertThat(here.run(0, join)).contains("40 texts");
      assertThat(here.run(3, join + " --threads 2")).contains("training.threads", "is 3");
    }
    SiteConfig site = SiteConfig.read(directory.resolve("north/client.yaml"));
    assertThat(site.training().threads()).isEqualTo(3);
    DataSource written = site.data();
    assertThat(written.headerLine()).isEqualTo(1);
    assertThat(written.text()).containsExactly("text");
    assertThat(written.label()).isEqualTo("label");
  }
}
