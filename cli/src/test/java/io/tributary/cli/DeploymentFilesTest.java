package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.marcnuri.helm.Helm;
import com.marcnuri.helm.TemplateCommand;
import io.tributary.common.config.ConfigReader;
import io.tributary.coordinator.CoordinatorConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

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
    assertThatThrownBy(chart().set("role", "client")::call)
        .hasMessageContaining("data.claim is missing");
    List<JsonNode> objects =
        objects(chart().set("role", "client").set("data.claim", "rows").set("data.path", "a.csv"));
    assertThat(objects).hasSize(1);
    String[] words =
        objects
            .get(0)
            .at("/spec/template/spec/containers/0/args")
            .valueStream()
            .map(JsonNode::asText)
            .toArray(String[]::new);
    assertThat(
            Main.commandLine(words)
                .parseArgs(words)
                .subcommand()
                .subcommand()
                .matchedOptionValue("--data", Path.of("")))
        .hasToString("/data/a.csv");
  }

  @Test
  void aUsersUnitNamesThisSitesFile() throws IOException {
    assertThat(JoinCommand.unit(FILES, Path.of("/my 100%/client.yaml"), false))
        .contains(
            "bin/tributary\" client start --config \"/my 100%%/client.yaml\"\n",
            "WantedBy=default.target")
        .doesNotContain("User=", "/var/lib");
  }
}
