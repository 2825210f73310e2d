package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The demo as a user starts it: small, and interrupted. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("slow")
class DemoIT {
  private static final Path DISTRIBUTION = Path.of(System.getProperty("tributary.dist"));
  private static final Path LAUNCHER = DISTRIBUTION.resolve("bin/tributary");

  @TempDir Path directory;
  private boolean small = true;

  private Process demo(Path output, String... options) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(LAUNCHER.toString());
    command.addAll(List.of("demo", "shakespeare"));
    command.addAll(List.of(options));
    ProcessBuilder builder = new ProcessBuilder(command);
    if (small) {
      String job = Files.readString(DISTRIBUTION.resolve("examples/jobs/shakespeare.yaml"));
      assertThat(job).contains("epochs: 1", "held-out-share: 0.1", "rejoin-grace-millis: 4000");
      Path other = directory.resolve("distribution");
      Files.writeString(
          Files.createDirectories(other.resolve("examples/jobs")).resolve("shakespeare.yaml"),
          // The round waits for the killed site, however slowly that starts.
          job.replace("epochs: 1", "steps: 40")
              .replace("held-out-share: 0.1", "held-out-share: 0.02")
              .replace("grace-millis: 4000", "grace-millis: 170000"));
      Files.createSymbolicLink(
          Files.createDirectory(other.resolve("bin")).resolve("tributary"), LAUNCHER);
      builder
          .environment()
          .merge("TRIBUTARY_JAVA_OPTS", " -Dtributary.dist=" + other, String::concat);
    }
    return builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
  }

  @Test
  @Tag("measures")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc to measure memory")
  @SuppressWarnings("JUnitMethodInvoked")
  void soItDoesWithTheJobAsItIsShipped() throws Exception {
    small = false;
    endsWithOneJsonObjectAndASiteKilledAndBack();
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc to measure memory")
  @Tag("heavy")
  void endsWithOneJsonObjectAndASiteKilledAndBack() throws Exception {
    Path output = directory.resolve("out");
    Path home = directory.resolve("home");
    int sites = small ? 3 : 4;
    Process process =
        demo(
            output,
            "--sites",
            String.valueOf(sites),
            "--rounds",
            "2",
            "--no-baseline",
            "--home",
            home.toString(),
            "--output",
            "json");
    assertThat(process.waitFor(15, TimeUnit.MINUTES)).isTrue();
    List<String> lines = Files.readAllLines(output, StandardCharsets.UTF_8);
    assertThat(process.exitValue()).as(String.join("\n", lines)).isZero();
    JsonNode json = new ObjectMapper().readTree(lines.get(lines.size() - 1));
    assertThat(json.path("rounds").asInt()).isEqualTo(2);
    assertThat(json.path("sitesStarted").asInt()).isEqualTo(sites);
    assertThat(json.path("sitesKilled").asInt()).isEqualTo(1);
    assertThat(json.path("sitesRejoined").asInt()).isEqualTo(1);
    assertThat(json.path("heldOutLossFinal").asDouble())
        .isLessThan(json.path("heldOutLossInitial").asDouble() - 2);
    assertThat(json.path("modelDigest").asText()).matches("[0-9a-f]{64}");
    assertThat(json.path("bytesUp").asLong()).isPositive();
    assertThat(json.path("bytesDown").asLong()).isPositive();
    assertThat(json.path("seconds").asDouble()).isPositive();
    assertThat(json.path("roundOverheadSecondsMedian").isNumber()).isTrue();
    long peak = json.path("coordinatorPeakResidentBytes").asLong();
    assertThat(peak).isPositive();
    System.out.printf(
        "BENCHMARK the Shakespeare demo with %d sites: the coordinator's peak memory is %d MB%n",
        sites, peak / 1_000_000);
    // The model directory that it names works.
    assertThat(generate(json.path("modelDirectory").asText())).startsWith("To be");
  }

  private String generate(String models) throws Exception {
    Path output = directory.resolve("generated");
    Process process =
        new ProcessBuilder(
                LAUNCHER.toString(),
                "generate",
                "--model",
                models,
                "--prompt",
                "To be",
                "--max-bytes",
                "20")
            .redirectOutput(output.toFile())
            .start();
    assertThat(process.waitFor(5, TimeUnit.MINUTES)).isTrue();
    assertThat(process.exitValue()).isZero();
    return new String(Files.readAllBytes(output), StandardCharsets.ISO_8859_1);
  }

  @Test
  @Tag("heavy")
  void anInterruptLeavesNoProcessAndNoTemporaryFilesBehind() throws Exception {
    Path output = directory.resolve("out");
    Process process = demo(output, "--sites", "3", "--no-kill", "--no-baseline");
    // Wait until the first round shows that all processes are at work.
    while (process.isAlive() && !Files.readString(output).contains("\n    0 ")) {
      TimeUnit.MILLISECONDS.sleep(50); // polling another process's output; nothing to wait on
    }
    List<ProcessHandle> children = process.descendants().toList();
    assertThat(children).as(Files.readString(output)).hasSize(4);
    process.destroy();
    assertThat(process.waitFor(120, TimeUnit.SECONDS)).isTrue();
    for (ProcessHandle child : children) {
      child.onExit().get(120, TimeUnit.SECONDS);
    }
    String home =
        Files.readString(output)
            .lines()
            .filter(line -> line.startsWith("Files and logs: "))
            .map(line -> line.substring("Files and logs: ".length()))
            .findFirst()
            .orElseThrow();
    assertThat(Path.of(home)).doesNotExist();
  }
}
