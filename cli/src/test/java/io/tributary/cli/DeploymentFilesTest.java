package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.marcnuri.helm.Helm;
import com.marcnuri.helm.TemplateCommand;
import io.tributary.cli.client.SystemdUnit;
import io.tributary.client.SiteConfig;
import io.tributary.common.config.ConfigReader;
import io.tributary.coordinator.CoordinatorConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Real Helm renders the chart, and this program understands what chart and unit would start. */
class DeploymentFilesTest {
  private static final Path FILES = Path.of("src/main/dist");

  private static TemplateCommand chart() {
    return new Helm(FILES.resolve("deploy/helm"))
        .template()
        .withName("fed")
        .set("image", "tributary:1")
        .set("secret", "keys");
  }

  private static List<JsonNode> objects(TemplateCommand chart) {
    return Stream.of(chart.call().split("(?m)^---$", -1))
        .filter(text -> text.contains("kind:"))
        .map(text -> read(text, JsonNode.class))
        .toList();
  }

  private static <T> T read(String yaml, Class<T> type) {
    return ConfigReader.readYamlText(yaml.getBytes(StandardCharsets.UTF_8), type, "chart");
  }

  @Test
  void aCoordinatorGetsItsFileAndOnePort() {
    List<JsonNode> objects = objects(chart().set("requirePostQuantum", true));
    assertThat(objects)
        .extracting(each -> each.path("kind").asText())
        .containsExactly("ConfigMap", "Service", "StatefulSet");
    CoordinatorConfig config =
        read(objects.get(0).at("/data/coordinator.yaml").asText(), CoordinatorConfig.class);
    assertThat(config.tls().requirePostQuantum()).isTrue();
    assertThat(objects.get(1).at("/spec/ports/0/targetPort").asInt())
        .isEqualTo(config.listen().port());
  }

  @Test
  void aClientJoinsAndHasNoPort() {
    assertThatThrownBy(chart().set("role", "client")::call).hasMessageContaining(" is missing");
    List<JsonNode> objects =
        objects(
            chart()
                .set("role", "client")
                .set("dataClaim", "rows")
                .set("client.data", "/data/a.csv")
                .set("client.coordinator.host", "fed")
                .set("client.coordinator.port", 443));
    assertThat(objects)
        .extracting(each -> each.path("kind").asText())
        .containsExactly("ConfigMap", "StatefulSet");
    assertThat(
            read(objects.get(0).at("/data/client.yaml").asText(), SiteConfig.class).data().path())
        .isEqualTo("/data/a.csv");
    String[] words =
        objects
            .get(1)
            .at("/spec/template/spec/containers/0/args/0")
            .asText()
            .replaceFirst("(?s).*exec tributary ", "")
            .strip()
            .split(" ", -1);
    assertThat(
            Main.commandLine(words).parseArgs(words).subcommand().subcommand().commandSpec().name())
        .isEqualTo("join");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
  void aUsersUnitNamesThisSitesFile() throws IOException {
    assertThat(SystemdUnit.unit(FILES, Path.of("/my 100%/client.yaml"), false))
        .contains(
            "bin/tributary\" client start --config \"/my 100%%/client.yaml\"\n",
            "WantedBy=default.target")
        .doesNotContain("User=", "/var/lib");
  }

  @Test
  void thePodHasWhatTheRestrictedStandardDemands() {
    JsonNode pod = objects(chart()).get(2).at("/spec/template/spec");
    assertThat(pod.at("/securityContext/seccompProfile/type").asText()).isEqualTo("RuntimeDefault");
    assertThat(pod.at("/securityContext/runAsNonRoot").asText()).isEqualTo("true");
    JsonNode container = pod.at("/containers/0/securityContext");
    assertThat(container.at("/allowPrivilegeEscalation").asText()).isEqualTo("false");
    assertThat(container.at("/capabilities/drop/0").asText()).isEqualTo("ALL");
  }
}
