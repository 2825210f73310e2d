package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class BenchFinetuneIT {
  @TempDir Path directory;

  private List<String> bench(int exitCode, String options) throws Exception {
    List<String> words = new ArrayList<>(List.of("sh", "run", "bench", "finetune"));
    words.addAll(List.of(options.split(" ", -1)));
    Path log = directory.resolve("log");
    int ended =
        new ProcessBuilder(words)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start()
            .waitFor();
    assertThat(ended).as(Files.readString(log)).isEqualTo(exitCode);
    return Files.readAllLines(log);
  }

  @Test
  @Tag("heavy")
  void bothSidesLearnTheSameFromTheSameBatches() throws Exception {
    String python = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
    assumeTrue(
        python != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with transformers and PEFT");
    Path texts =
        Files.writeString(
            directory.resolve("texts.csv"),
            IntStream.range(0, 100)
                .mapToObj(i -> "lovely %s,good\nawful %s,bad\n".formatted(i, i))
                .collect(Collectors.joining("", "text,label\n", "")));
    List<String> lines =
        bench(
            0,
            "--workloads texts --threads 1 --turns 1 --precision int8 --eager-only --output json --python %s --texts %s"
                .formatted(python, texts));
    JsonNode rows = Json.MAPPER.readTree(lines.get(lines.size() - 1)).get("texts");
    JsonNode both = rows.at("/float32/1");
    assertThat(rows.at("/int8/1/peer")).isEqualTo(both.get("peer"));
    assertThat(rows.at("/int8/1/ours/loss").asDouble())
        .isPositive()
        .isCloseTo(both.at("/peer/loss").asDouble(), within(0.1));
    assertThat(both.at("/peer/name").asText()).contains("PyTorch 2", "PEFT");
    assertThat(both.at("/ours/loss").asDouble())
        .isPositive()
        .isLessThan(0.8 * Math.log(2))
        .isCloseTo(both.at("/peer/loss").asDouble(), within(0.001));
    // Ten batches of 16 texts, each of two words between two marks.
    assertThat(both.at("/ours/tokensPerSecond").asDouble() * both.at("/ours/seconds/0").asDouble())
        .isCloseTo(10 * 16 * 4, within(1e-6));
  }

  @Test
  void withoutThePeerItSaysWhatToInstall() throws Exception {
    assertThat(bench(1, "--python false")).anyMatch(line -> line.contains("pip install -r"));
  }
}
