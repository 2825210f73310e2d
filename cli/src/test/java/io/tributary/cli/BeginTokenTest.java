package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.sources.JobCorpus;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.Split;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.Json;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Plain text for a model whose tokenizer adds a begin token. In a window, ^ begins and $ ends. */
@Tag("slow")
class BeginTokenTest {
  private static final String JOB =
      "{name: a, rounds: 1, model: {from: tiny, context-length: 8}, local: {steps: 1}%s}";
  private static final String WITHOUT = ", data: {begin-token: false}";

  @TempDir Path directory;
  private Workspace work;

  @BeforeEach
  void writeModelAndTexts() throws IOException {
    work = new Workspace(directory);
    Path file = TinyChatModel.write(directory.resolve("tiny"), null).resolve("tokenizer.json");
    ObjectNode tokenizer = Json.MAPPER.readValue(file.toFile(), ObjectNode.class);
    tokenizer.set(
        "post_processor",
        Json.MAPPER.readTree(
            """
            {"type": "Sequence", "processors": [{"type": "TemplateProcessing",
             "single": [{"SpecialToken": {"id": "<open>", "type_id": 0}}, {"Sequence": {"id": "A", "type_id": 0}}],
             "pair": [{"Sequence": {"id": "A", "type_id": 0}}, {"Sequence": {"id": "B", "type_id": 0}}],
             "special_tokens": {"<open>": {"id": "<open>", "ids": [256], "tokens": ["<open>"]}}}]}
            """));
    Files.writeString(file, tokenizer.toString());
    work.write("sites/east.jsonl", "{\"text\": \"abcdefghijk\"}\n".repeat(20));
  }

  private List<String> windows(String keys) {
    JobSpec job = JobFiles.fromYaml(JOB.formatted(keys), directory, "job");
    SiteData data =
        JobCorpus.read(
            job,
            DataSource.of(directory.resolve("sites/east.jsonl").toString()),
            null,
            warning -> {});
    ExampleSource source = ((Split.OfSequences) Datasets.of(job, data).split()).examples();
    List<String> windows = new ArrayList<>();
    for (Examples examples : List.of(source.training(1, 0), source.heldOut())) {
      for (int i = 0; i < examples.count(); i++) {
        TokenBatch batch = new TokenBatch(1, 8);
        examples.fill(i, batch, 0);
        windows.add(
            IntStream.range(0, 8)
                .filter(batch::present)
                .map(batch::input)
                .mapToObj(id ->
                    switch (id) {
                      case 256 -> "^";
                      case 258 -> "$";
                      default -> Character.toString(id);
                    })
                .collect(Collectors.joining()));
      }
    }
    return windows;
  }

  @Test
  void everyWindowAndEveryTextWithinOneHasIt() {
    assertThat(windows(""))
        .hasSizeGreaterThan(20)
        .allMatch(window ->
            window.startsWith("^") && "^abcdefghijk$".repeat(2).contains(window.substring(1)));
    assertThat(windows(WITHOUT))
        .hasSizeGreaterThan(20)
        .allMatch("abcdefghijk$".repeat(2)::contains);
  }

  @Test
  void evaluatePredictsTheFirstTokenOfEachTextToo() throws IOException {
    assertThat(
            work.json("evaluate --model ~tiny --data ~sites/east.jsonl").get("predictions").asInt())
        .isEqualTo(20 * 11);
  }

  @Test
  void aRunThatBeganWithoutItGoesOnWithoutIt() throws IOException {
    String simulate = "simulate --job ~job.yaml --data ~sites --workers 1 --out ~run";
    work.write("job.yaml", JOB.formatted(WITHOUT));
    work.run(0, simulate);
    work.run(0, simulate);
    work.write("job.yaml", JOB.formatted(""));
    assertThat(work.run(3, simulate)).contains("holds another simulation", "data.begin-token");
    assertThat(directory.resolve("run/simulation.json")).content().doesNotContain("begin-token");
  }
}
