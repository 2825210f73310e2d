package io.tributary.training.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.store.Json;
import io.tributary.training.ModelEngines;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.hub.Snapshot;
import io.tributary.training.peft.AdapterMerge;
import io.tributary.training.pretrained.SafetensorsWriter;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AdapterBaseTest {
  private static final String QUERY = "base_model.model.model.layers.0.self_attn.q_proj";
  @TempDir Path directory;

  private JobSpec job(String from, String more) {
    return JobFiles.fromYaml(
        "{name: a, rounds: 1, model: {from: %s, context-length: 4}%s}".formatted(from, more),
        directory,
        "job.yaml");
  }

  private static float[] logits(JobSpec job, float[] weights) {
    TokenBatch batch = TokenBatch.of(job.model().textConfig(), 1);
    int[] tokens = {5, 1, 8, 3};
    IntStream.range(0, tokens.length).forEach(i -> batch.setInput(0, i, tokens[i]));
    try (LanguageModelEngine engine = ModelEngines.open(job.model().textConfig(), 1, false)) {
      return engine.logits(weights, batch);
    }
  }

  private static float[] firstLogits(JobSpec job) {
    return logits(job, InitialWeights.create(job.modelConfig().layout(), 0));
  }

  private Path adapter(String base, String keys, String module, int width) throws IOException {
    Path adapter = Files.createDirectories(directory.resolve("adapter"));
    ObjectNode config =
        Json.MAPPER
            .createObjectNode()
            .put("peft_type", "LORA")
            .put("base_model_name_or_path", base);
    config.setAll((ObjectNode) Json.MAPPER.readTree("{" + keys + "}"));
    Files.writeString(adapter.resolve("adapter_config.json"), config.toString());
    new SafetensorsWriter()
        .floats(module + ".lora_A.weight", List.of(1, width), new float[width])
        .floats(module + ".lora_B.weight", List.of(width, 1), new float[width])
        .write(adapter.resolve("adapter_model.safetensors"));
    return adapter;
  }

  @Test
  @Tag("slow")
  @Timeout(300)
  @Tag("heavy")
  void aJobStartsWithTheLogitsOfPeft() throws Exception {
    String python = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
    assumeTrue(python != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with PEFT");
    TinyCheckpoints.write("llama", directory.resolve("tiny"));
    Process peft =
        new ProcessBuilder(python, "src/test/python/adapter_oracle.py", directory.toString())
            .redirectErrorStream(true)
            .start();
    String said = new String(peft.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(peft.waitFor()).as("%s", said).isZero();
    JsonNode cases = Json.MAPPER.readTree(directory.resolve("logits.json").toFile());
    assertThat(cases).hasSize(12);
    cases.forEachEntry((name, expected) ->
        assertThat(
                firstLogits(
                    job(name, name.equals("classes") ? ", data: {classes: [x, y, z]}" : "")))
            .as(name)
            .containsExactly(Json.MAPPER.convertValue(expected, float[].class), within(1e-4f)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"llama", "gpt2", "bert"})
  @Tag("slow")
  void aJobGoesOnFromOurOwnAdapterAndSoDoesTheNext(String family) throws IOException {
    TinyCheckpoints.write(family, directory.resolve("base"));
    JobSpec job = job("base", family.equals("bert") ? ", data: {classes: [good, bad]}" : "");
    assertThat(AdapterMerge.made(job.model().base())).isFalse();
    for (String name : List.of("first", "second")) {
      float[] trained = TinyCheckpoints.shaken(job.modelConfig().layout(), name.length());
      ModelExport.plan(
              ModelDescription.of("a", 1, "0".repeat(64), job.modelConfig())
                  .naming(job.data().classes()),
              ModelExport.Format.PEFT,
              WeightType.F32,
              directory)
          .write(trained, directory.resolve(name));
      JobSpec next = job(name, "");
      assertThat(firstLogits(next)).containsExactly(logits(job, trained), within(1e-4f));
      assertThat(next.data().classes()).isEqualTo(job.data().classes());
      assertThat(AdapterMerge.made(next.model().base())).isTrue();
      job = next;
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "peft_type|\"PREFIX_TUNING\"",
        "init_lora_weights|\"pissa\"",
        "layer_replication|[[0,1]]",
        "alora_invocation_tokens|[1]",
        "of_tomorrow|true",
        "task_type|\"QUESTION_ANS\"",
        "alpha_pattern|{\"(a+)+\":2}",
        "base_model_name_or_path|\"adapter\"",
        "base_model_name_or_path|\"./no/where\"",
        "base_model_name_or_path|null"
      })
  void whatCannotBeMergedIsRefusedByItsKey(String key, String value) throws IOException {
    adapter("./base", "\"" + key + "\":" + value, QUERY, 16);
    assertThatThrownBy(() -> job("adapter", ""))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(key);
  }

  @Test
  void theAdapterOfAnotherModelIsRefusedByItsTensor() throws IOException {
    TinyCheckpoints.write("llama", directory.resolve("base"));
    adapter("base", "", QUERY, 17);
    assertThatThrownBy(() -> job("adapter", ""))
        .hasMessageContaining("q_proj.lora_A.weight has shape [1, 17] but the base needs [1, 16]");
    Path adapter = adapter("base", "", QUERY.replace('0', '9'), 16);
    assertThatThrownBy(() -> job("adapter", ""))
        .hasMessageContaining("layers.9.self_attn.q_proj.weight is not in the base");
    Files.move(adapter.resolve("adapter_model.safetensors"), adapter.resolve("adapter_model.bin"));
    assertThatThrownBy(() -> job("adapter", ""))
        .hasMessageContaining("adapter_model.bin: is neither a zip file nor a pickle");
  }

  @Test
  void anAdapterFromTheHubReachesNoLocalModel() throws IOException {
    Path local = TinyCheckpoints.write("llama", directory.resolve("private"));
    Path adapter = adapter(local.toString(), "", QUERY, 16);
    assertThatThrownBy(() ->
            JobFiles.fromUntrustedYaml(
                "{name: a, rounds: 1, model: {from: '%s'}}".formatted(adapter), "form", () -> 2))
        .hasMessageContaining("no name on the Hugging Face hub");
    Path fetched = Files.move(adapter, directory.resolve("fetched"));
    AdapterBase.Fetcher hub = (name, revision) -> new Snapshot(name, "a".repeat(40), fetched);
    assertThatThrownBy(() -> new AdapterBase(fetched, List.of(), hub))
        .hasMessageContaining("must have its base on the hub");
    Path onTop = adapter("acme/adapter", "", QUERY, 16);
    assertThatThrownBy(() -> new AdapterBase(onTop, List.of(directory), hub))
        .hasMessageContaining("must have its base on the hub");
  }
}
