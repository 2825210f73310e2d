package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Json;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.StatedJobs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a fine-tuning job would otherwise learn or drop in silence. */
class FineTuningDataTest {
  private static final String SIMULATE =
      "simulate --job ~job.yaml --data ~sites --workers 1 --out ~";
  private static final String PRIVATE = ", privacy: {protect: record, epsilon: 8.0, delta: 1.0e-5}";
  private static final String CUT = "1 of 31 conversations are cut off at 2048 tokens";
  private static final int CLOSE = 257;

  @TempDir Path directory;
  private Workspace work;

  @BeforeEach
  void writeModel() throws IOException {
    work = new Workspace(directory);
    Path config =
        TinyChatModel.write(directory.resolve("tiny"), TinyChatModel.TEMPLATE)
            .resolve("config.json");
    Files.writeString(
        config,
        Json.MAPPER
            .readValue(config.toFile(), ObjectNode.class)
            .put("max_position_embeddings", 4096)
            .toString());
  }

  private void conversations(String moreInEast) throws IOException {
    String rows =
        "prompt,completion,label\n"
            + IntStream.range(0, 30)
                .mapToObj(i -> "q" + i + ",ok,true\n")
                .collect(Collectors.joining());
    work.write("sites/east.csv", rows + moreInEast);
    work.write("sites/west.csv", rows);
  }

  private Path job(String model, String more) throws IOException {
    return work.write(
        "job.yaml",
        "{name: a, rounds: 1, model: {%s}, local: {steps: 2, batch-size: 2}%s}"
            .formatted(model, more));
  }

  private JsonNode modelOf(String run) throws IOException {
    return Json.MAPPER
        .readTree(directory.resolve(run + "/simulation.json").toFile())
        .at("/job/model");
  }

  @Test
  void aSimulationShowsEveryWarningOfClientData() throws IOException {
    conversations("q1,ok,true\nq2,never,false\n , ,true\n" + "long ".repeat(20) + ",ok,true\n");
    job("from: tiny, context-length: 32", "");
    work.write(
        "site.yaml",
        "{coordinator: {host: 127.0.0.1, port: 1}, home: home, data: sites/east.csv, tls: {certificate: a, key: b, ca: c}}");
    List<String> warnings =
        work.json("client data --config ~site.yaml --job ~job.yaml")
            .path("problems")
            .findValuesAsText("message");
    assertThat(warnings).hasSize(6);
    assertThat(work.run(0, SIMULATE + "run"))
        .contains(warnings)
        .contains("warning: east: 1 of 33")
        .doesNotContain("warning: west");
  }

  @Test
  @Tag("slow")
  void theContextFollowsTheDataUnlessTheSitesAreLikeRealOnesOrTheJobIsPrivate() throws IOException {
    conversations("long ".repeat(120) + ",ok,true\n");
    job("from: tiny", "");
    assertThat(work.run(0, SIMULATE + "whole")).doesNotContain("cut off", "context-length");
    job("from: tiny", PRIVATE);
    assertThat(work.run(0, SIMULATE + "whole-private")).doesNotContain("cut off");
    conversations("long ".repeat(420) + ",ok,true\n");
    job("from: tiny", "");
    assertThat(work.run(0, SIMULATE + "real")).contains("set model.context-length: 4096", CUT);
    assertThat(work.run(0, SIMULATE + "run --policy none"))
        .contains("model.context-length: 4096")
        .doesNotContain("cut off");
    assertThat(work.run(0, SIMULATE + "run --policy none")).contains("completed");
    assertThat(modelOf("run").path("context-length").asInt()).isEqualTo(4096);
    job("from: tiny", ", privacy: {protect: none}");
    assertThat(work.run(0, SIMULATE + "stated --policy none"))
        .contains("model.context-length: 4096");
    job("from: tiny", PRIVATE);
    assertThat(work.run(0, SIMULATE + "private --policy none")).contains(CUT);
  }

  @Test
  @Tag("slow")
  void aSimulationThatBeganWithTheShortContextGoesOnWithIt() throws IOException {
    conversations("long ".repeat(120) + ",ok,true\n");
    job("from: tiny, context-length: 256", "");
    work.run(0, SIMULATE + "run");
    Path home = directory.resolve("run/coordinator");
    new StoredPlans(home)
        .keepStated(
            AdminClient.orHome(home).job("a").job().runId(),
            StatedJobs.read(job("from: tiny", "")));
    assertThat(work.run(0, SIMULATE + "run")).contains("cut off at 256 tokens");
  }

  /** Gives the end of a turn the row of the spare last token. */
  private void unlearnTheEndOfATurn() throws IOException {
    Path file = directory.resolve("tiny/model.safetensors");
    byte[] bytes = Files.readAllBytes(file);
    int header = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt();
    int first =
        Long.BYTES
            + header
            + Json.MAPPER
                .readTree(bytes, Long.BYTES, header)
                .at("/model.embed_tokens.weight/data_offsets/0")
                .asInt();
    int row = 32 * Float.BYTES;
    System.arraycopy(bytes, first + 259 * row, bytes, first + CLOSE * row, row);
    Files.write(file, bytes);
  }

  @Test
  @Tag("slow")
  void onlyWithItsRowTrainedDoesAModelLearnATokenThatHasATwin() throws IOException {
    conversations("");
    unlearnTheEndOfATurn();
    String job =
        "{name: a, rounds: 1, model: {from: tiny, tuning: {%s}}, local: {steps: 80, learning-rate: 0.02}}";
    work.write("job.yaml", job.formatted(""));
    double trained = work.json(SIMULATE + "run").path("finalLoss").asDouble();
    work.write("job.yaml", job.formatted("tokens: []"));
    double frozen = work.json(SIMULATE + "frozen").path("finalLoss").asDouble();
    assertThat(modelOf("run").at("/tuning/tokens")).hasToString("[" + CLOSE + "]");
    // With a twin, one of the three targets has a probability of a half at most.
    assertThat(frozen - trained).isGreaterThan(0.9 * Math.log(2) / 3);
  }

  @Test
  @Tag("slow")
  void dpSgdTrainsTheRowsToo() throws IOException {
    conversations("");
    unlearnTheEndOfATurn();
    String job =
        "{name: a, rounds: 1, model: {from: tiny, tuning: {%s}}, local: {steps: 80, learning-rate: 0.02}, privacy: {protect: record, epsilon: 100, delta: 1.0e-5}}";
    work.write("job.yaml", job.formatted(""));
    work.run(0, SIMULATE + "run");
    assertThat(modelOf("run").at("/tuning/tokens")).hasToString("[" + CLOSE + "]");
    work.write("job.yaml", job.formatted("tokens: []"));
    work.run(0, SIMULATE + "frozen");
    String evaluate = "evaluate --data ~sites --model ~";
    assertThat(work.json(evaluate + "run").path("loss").asDouble())
        .as("noise alone would raise the loss")
        .isLessThan(work.json(evaluate + "frozen").path("loss").asDouble() - Math.log(2) / 6);
  }

  @Test
  void learnedTokensStayFrozenAndBadChoicesAreRefused() throws IOException {
    assertThat(JobFiles.read(job("from: tiny", "")).model().tuning().tokens()).isNull();
    Map.of(
            "tokens: [<end>]",
            "not among the added tokens",
            "tokens: [260]",
            "259",
            "tokens: 3",
            "must be a list",
            "kind: full, tokens: [3]",
            "lora")
        .forEach((tuning, reason) ->
            assertThatThrownBy(() -> JobFiles.read(job("from: tiny, tuning: {" + tuning + "}", "")))
                .isInstanceOf(UserErrorException.class)
                .hasMessageContaining(reason));
  }

  @Test
  @Tag("slow")
  void aSecondJobKeepsTheHeadInAnotherCaseAndOrderAndItsAdapterSaysWhichBaseItNeeds()
      throws IOException {
    work.writeReviews("sites/east.csv", "soup");
    work.writeReviews("sites/west.csv", "tea");
    job("from: tiny", ", data: {classes: [GOOD, BAD]}");
    double loss = work.json(SIMULATE + "first").path("finalLoss").asDouble();
    assertThat(JobFiles.read(job("from: first", ", data: {classes: [BAD, GOOD]}")).data().classes())
        .containsExactly("BAD", "GOOD");
    assertThat(JobFiles.read(job("from: first", ", data: {classes: [bad, good]}")).data().classes())
        .containsExactly("good", "bad");
    assertThat(work.json(SIMULATE + "second").path("initialLoss").asDouble())
        .isCloseTo(loss, within(1e-4));
    assertThat(work.run(0, "model export --model ~second --format peft --out ~adapter"))
        .doesNotContain("--model first");

    // Adapters of another rank need the first job's merged model as their base.
    job("from: first, tuning: {kind: lora, rank: 3}", "");
    work.json(SIMULATE + "third");
    assertThat(work.run(0, "model export --model ~third --format peft --out ~other"))
        .contains("--model first --format safetensors");
  }

  @Test
  void anAnswerWithLossFalseIsNoTargetAndUnreadKeysAreNamed() throws IOException {
    work.write(
        "chats.jsonl",
        IntStream.range(0, 15)
            .mapToObj(i ->
                """
                {"messages": [{"role": "user", "content": "q%d", "name": null}, {"role": "assistant", "content": "wrong", "loss": false}, \
                {"role": "user", "content": "again"}, {"role": "assistant", "content": "right", "loss": true, "loss_scale": 0}]}
                """
                    .formatted(i))
            .collect(Collectors.joining()));
    job("from: tiny", "");
    work.write(
        "site.yaml",
        "{coordinator: {host: 127.0.0.1, port: 1}, home: home, data: chats.jsonl, tls: {certificate: a, key: b, ca: c}}");
    assertThat(work.run(0, "client data --config ~site.yaml --job ~job.yaml"))
        .contains("[[right", "in 15 rows, a message has keys that are not read: loss_scale.")
        .doesNotContain("[[wrong");
  }
}
