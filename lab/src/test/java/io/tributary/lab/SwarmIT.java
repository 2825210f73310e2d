package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.ServerRules;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * A small swarm as a user starts it: that it works and what comes out is right, not how fast. Its
 * own checks make it fail: every receipt is verified, and published models are recomputed.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("slow")
class SwarmIT {
  /** A leak is then reported where it is found; the swarm looks for it in its coordinator's log. */
  private static final String WATCH_EVERY_BUFFER =
      System.getenv().getOrDefault("TRIBUTARY_JAVA_OPTS", "")
          + " -Dio.netty.leakDetection.level=paranoid";

  private static final int CLIENTS = 4;
  private static final int ROUNDS = 2;

  @TempDir Path directory;

  private record Ran(int exitCode, List<String> lines) {
    String all() {
      return String.join("\n", lines);
    }

    JsonNode json() throws IOException {
      return new ObjectMapper().readTree(lines.get(lines.size() - 1));
    }
  }

  private Ran bench(String... words) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of("run").toAbsolutePath().toString());
    command.add("bench");
    command.addAll(List.of(words));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().put("TRIBUTARY_JAVA_OPTS", WATCH_EVERY_BUFFER);
    Path output = directory.resolve("out");
    Process process = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    assertThat(process.waitFor(9, TimeUnit.MINUTES)).isTrue();
    return new Ran(process.exitValue(), Files.readAllLines(output, StandardCharsets.UTF_8));
  }

  private Ran swarm(String... more) throws Exception {
    Path home = Files.createDirectories(directory.resolve("home"));
    List<String> words = new ArrayList<>();
    words.addAll(List.of("swarm", "--params", "20000", "--limit-seconds", "0.05"));
    words.addAll(List.of("--directory", home.toString(), "--output", "json"));
    words.add("--coordinator-java-opts=" + WATCH_EVERY_BUFFER);
    words.addAll(List.of(more));
    Ran ran = bench(words.toArray(String[]::new));
    try (Stream<Path> left = Files.list(home)) {
      assertThat(left).as("what is left of %s", ran.all()).isEmpty();
    }
    return ran;
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc to measure memory")
  void everyClientGetsItsReceiptsAndTheModelsAreTheWeightedMean() throws Exception {
    Ran ran = swarm("--clients", "" + CLIENTS, "--rounds", "" + ROUNDS, "--warmup-rounds", "1");
    assertThat(ran.exitCode()).as(ran.all()).isZero();
    assertThat(ran.all()).doesNotContain("LEAK");
    JsonNode json = ran.json();
    assertThat(json.path("clients").asInt()).isEqualTo(CLIENTS);
    assertThat(json.path("params").asLong()).isEqualTo(20_000);
    assertThat(json.path("rounds").asInt()).isEqualTo(ROUNDS);
    assertThat(json.path("rule").asText()).isEqualTo("weighted-mean");
    assertThat(json.path("receipts").asInt()).isEqualTo(CLIENTS * (ROUNDS + 1));
    assertThat(json.path("modelsChecked").asInt()).isEqualTo(ROUNDS + 1);
    for (String measure :
        new String[] {
          "roundSecondsMedian",
          "ingestMegabytesPerSecond",
          "wholeRoundMegabytesPerSecond",
          "egressMegabytesPerSecond",
          "coordinatorCpuSecondsPerGigabyte",
          "coordinatorPeakResidentBytes",
          "handshakesPerSecond",
          "tlsLoopbackMegabytesPerSecond",
          "tlsSha256LoopbackMegabytesPerSecond",
          "diskWriteFsyncMegabytesPerSecond",
          "ingestShareOfLimit"
        }) {
      assertThat(json.path(measure).asDouble()).as(measure).isFinite().isPositive();
    }
  }

  /**
   * What a rule computes is its own test's business; here, that a round of it goes through. Rules
   * and optimizers do not know each other, so each run tries one of both.
   */
  @TestFactory
  @Tag("heavy")
  Stream<DynamicTest> everyRuleAndEveryOptimizerCommitsARound() {
    List<String> rules = AggregationRules.names();
    List<String> optimizers = ServerRules.names();
    return IntStream.range(0, Math.max(rules.size(), optimizers.size()))
        .mapToObj(i -> commits(rules.get(i % rules.size()), optimizers.get(i % optimizers.size())));
  }

  private DynamicTest commits(String rule, String optimizer) {
    return DynamicTest.dynamicTest(
        rule + ", " + optimizer,
        () -> {
          // Five clients, so that krum may believe one of them hostile.
          Ran ran =
              swarm(
                  "--clients=5",
                  "--rounds=1",
                  "--warmup-rounds=0",
                  "--rule=" + rule,
                  "--optimizer=" + optimizer);
          assertThat(ran.exitCode()).as(ran.all()).isZero();
          assertThat(ran.all()).doesNotContain("LEAK");
          assertThat(ran.json().path("rule").asText()).isEqualTo(rule);
          assertThat(ran.json().path("optimizer").asText()).isEqualTo(optimizer);
          assertThat(ran.json().path("receipts").asInt()).isEqualTo(5);
        });
  }
}
