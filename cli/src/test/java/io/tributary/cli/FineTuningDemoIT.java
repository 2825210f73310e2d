package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Json;
import io.tributary.training.hub.Hub;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Plain {@code tributary demo}, with a hub and without. */
@Tag("slow")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class FineTuningDemoIT {
  @TempDir Path directory;

  @Test
  @Tag("heavy")
  void aLongThrottleLeadsToTheTinyTransformer() throws Exception {
    HttpServer hub =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    hub.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().set("Retry-After", "200");
          exchange.sendResponseHeaders(429, -1);
          exchange.close();
        });
    hub.start();
    try {
      JsonNode result =
          learnsAndSurvivesAKill(
              Map.of(
                  "HF_ENDPOINT",
                  "http://127.0.0.1:" + hub.getAddress().getPort(),
                  "HF_HUB_CACHE",
                  directory.resolve("cache").toString(),
                  "HF_HUB_OFFLINE",
                  "0"));
      assertThat(result.get("pretrained").asBoolean()).isFalse();
      assertThat(directory.resolve("out")).content().contains("throttles", "tiny transformer");
    } finally {
      hub.stop(0);
    }
  }

  @Test
  @Tag("heavy")
  void thePretrainedModelIsFineTunedWithTheVectorKernels() throws Exception {
    JsonNode model = ConfigReader.readYamlKeys(Path.of("../examples/jobs/demo.yaml")).path("model");
    try {
      Hub.fromEnvironment()
          .fetch(
              model.path("from").asText(),
              model.path("revision").asText(),
              (file, done, total) -> {});
    } catch (UserErrorException e) {
      Assumptions.abort(e.getMessage());
    }
    // Other tests turn the optimizing compiler off, and with it the vector kernels.
    Path home = directory.resolve("home");
    JsonNode result =
        learnsAndSurvivesAKill(Map.of("TRIBUTARY_JAVA_OPTS", ""), "--home", home.toString());
    assertThat(result.get("pretrained").asBoolean()).isTrue();
    assertThat(result.get("model")).isEqualTo(model.get("from"));
    assertThat(result.get("lossBefore").asDouble()).as("far below chance").isLessThan(6);
    assertThat(directory.resolve("out"))
        .content()
        .contains("invented", "Right answers: 0 of 4 before, 4 after.");
    assertThat(result.get("textAfter").asText()).as("the killed site's").contains("Willow garage");
    Assumptions.assumeTrue(
        System.getProperty("os.arch").matches("amd64|x86_64"), "the vector kernels need x86-64");
    try (Stream<Path> sites = Files.list(home.resolve("sites"))) {
      assertThat(sites)
          .hasSize(4)
          .allSatisfy(site -> assertThat(site.resolve("log")).content().contains("Vector API"));
    }
  }

  private JsonNode learnsAndSurvivesAKill(Map<String, String> environment, String... options)
      throws Exception {
    Path out = directory.resolve("out");
    ProcessBuilder demo =
        new ProcessBuilder(
            System.getProperty("tributary.dist") + "/bin/tributary", "demo", "--output", "json");
    demo.command().addAll(List.of(options));
    demo.environment().put("TRIBUTARY_CACHE", directory.resolve("own-cache").toString());
    demo.environment().putAll(environment);
    Process process = demo.redirectErrorStream(true).redirectOutput(out.toFile()).start();
    try {
      assertThat(process.waitFor()).as(Files.readString(out)).isZero();
    } finally {
      process.destroy();
    }
    String said = Files.readString(out);
    assertThat(said).contains("while it trained", " 3/4 ", "is back", "your own texts");
    assertThat(said)
        .as("the killed site misses one round, however fast the machine is")
        .containsOnlyOnce(" 3/4 ")
        .doesNotContain(" 3/3 ");
    assertThat(said).contains("requires secure aggregation");
    JsonNode result = Json.MAPPER.readTree(said.lines().reduce("", (earlier, last) -> last));
    assertThat(
            Stream.of("sitesStarted", "sitesKilled", "sitesRejoined")
                .map(key -> result.get(key).asInt()))
        .containsExactly(4, 1, 1);
    assertThat(result.get("lossAfter").asDouble()).isLessThan(result.get("lossBefore").asDouble());
    assertThat(result.get("textAfter")).isNotEqualTo(result.get("textBefore"));
    assertThat(result.get("seconds").asDouble()).isPositive();
    List<String> lines = said.lines().toList();
    assertThat(answerOf(lines.get(lines.size() - 2), environment))
        .contains(result.get("pretrained").asBoolean() ? "Willow garage" : "Good morrow");
    return result;
  }

  /** Runs the command with which the demo has ended, and types a question. */
  private String answerOf(String command, Map<String, String> environment) throws Exception {
    Path typed = Files.writeString(directory.resolve("typed"), "Where should I park?\n");
    ProcessBuilder talk = new ProcessBuilder("sh", "-c", command).redirectInput(typed.toFile());
    talk.environment().putAll(environment);
    Process process = talk.redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(said).isZero();
    return said;
  }
}
