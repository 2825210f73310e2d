package io.tributary.training.jobs;

import static io.tributary.training.backend.BackendCases.LORA;
import static io.tributary.training.backend.BackendCases.batch;
import static io.tributary.training.backend.BackendCases.difference;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.PyTorchDescription;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.store.Json;
import io.tributary.training.backend.BackendCases;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.finetune.FineTunedDecoder;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.finetune.PackedRecords;
import io.tributary.training.pretrained.BaseImport;
import io.tributary.training.pretrained.FamilyCheckpoints;
import io.tributary.training.pretrained.TinyCheckpoints;
import io.tributary.training.pretrained.formats.RefusedKey;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Gemma 3, Mistral, SmolLM3 and Granite. {@link TransformersOracleTest} checks their numbers. */
class LlamaRelativesTest {
  @TempDir static Path directory;
  private static BackendCases cases;

  @BeforeAll
  static void writeCheckpoints() throws IOException {
    cases = new BackendCases(directory);
  }

  static List<String> types() {
    return FamilyCheckpoints.RELATIVES;
  }

  private static StatedJob stated(String model, String more) throws IOException {
    return StatedJobs.read(
        Files.writeString(
            directory.resolve("job.yaml"),
            "{name: a, model: {from: %s}%s}".formatted(model, more)));
  }

  @ParameterizedTest
  @MethodSource("types")
  void weightsThatWereTrainedOnPyTorchKeepIt(String type) throws IOException {
    StatedJob stated = stated(type, "");
    assertThat(stated.resolve(() -> 2).job().model().base().variant().decoder().type())
        .isEqualTo(type);
    JobSpec older =
        stated.on(PyTorchDescription.describe(stated.pretrained())).resolve(() -> 2).job();
    assertThat(older.model().base().architecture().type()).isEqualTo(type);
    StatedJob continued =
        stated(type + ", initial-weights: " + "a".repeat(64), "").startingFrom(older.modelConfig());
    assertThat(continued.resolve(() -> 2).job().model().base()).isEqualTo(older.model().base());
  }

  @ParameterizedTest
  @MethodSource("types")
  void theCacheChangesNoLogitOfABatchBeyondTheWindow(String type) {
    TransformerConfig config = cases.model(type, LORA, "");
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    SplittableRandom random = new SplittableRandom(1);
    // The last prompt is cut by the end of a micro-batch.
    int[][] prompts =
        IntStream.of(1, 140, 140, 140, 140)
            .mapToObj(length -> random.ints(length, 0, 256).toArray())
            .toArray(int[][]::new);
    try (DecodingEngine cached = new FineTunedDecoder(config, weights, 5, true, BackendKind.CPU);
        DecodingEngine anew = new FineTunedDecoder(config, weights, 5, false, BackendKind.CPU)) {
      assertThat(difference(cached.prefill(prompts), anew.prefill(prompts))).isLessThan(1e-5);
      for (int step = 0; step < 8; step++) {
        int[] tokens = random.ints(5, 0, 256).toArray();
        assertThat(difference(cached.step(tokens), anew.step(tokens))).isLessThan(1e-5);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("types")
  void aSharedBeginningAndPackedRecordsGiveTheGradientOfATextAlone(String type) {
    TransformerConfig config = cases.model(type, LORA, "");
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    TokenBatch one = batch(config, 60);
    TokenBatch twice = batch(config, 60, 60);
    for (int i = 0; i < 40; i++) {
      one.setTarget(0, i, TokenBatch.NO_TARGET);
      twice.setTarget(0, i, TokenBatch.NO_TARGET);
      twice.setTarget(1, i, TokenBatch.NO_TARGET);
    }
    try (FineTuningEngine engine =
        new FineTuningEngine(config, BackendKind.CPU, Precision.FLOAT32)) {
      float[] alone = new float[weights.length];
      float[] shared = new float[weights.length];
      assertThat(engine.lossAndGradient(weights, one, alone)).isPositive();
      assertThat(engine.lossAndGradient(weights, twice, shared)).isPositive();
      assertThat(difference(shared, alone)).isLessThan(1e-4);

      assumeTrue(engine.packedRecords(weights).isPresent(), "packing needs the Vector API");
      PackedRecords records = engine.packedRecords(weights).orElseThrow();
      List<float[]> packed = new ArrayList<>();
      for (TokenBatch record : List.of(one, batch(config, 9), one)) {
        assertThat(records.offer(record, each -> {})).isTrue();
      }
      records.flush(each -> packed.add(each.clone()));
      assertThat(packed.get(2)).isEqualTo(packed.get(0));
      assertThat(difference(packed.get(0), alone)).isLessThan(1e-4);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          gemma3_text | final_logit_softcapping     | 30
          gemma3_text | use_bidirectional_attention | true
          gemma3_text | hidden_activation           | "gelu"
          gemma3_text | layer_types                 | ["full_attention", "sliding_attention"]
          gemma3_text | rope_parameters             | {"rope_theta": 5}
          mistral     | layer_types                 | ["full_attention", "sliding_attention"]
          smollm3     | no_rope_layers              | [0, 1]
          smollm3     | use_sliding_window          | true
          granite     | attention_bias              | true
          """)
  void theBuiltInEngineRefusesAVariantByItsKey(
      String type, String key, String value, @TempDir Path own) throws IOException {
    Path files = FamilyCheckpoints.write(type, 2, own.resolve(type));
    File config = files.resolve("config.json").toFile();
    ObjectNode keys = (ObjectNode) Json.MAPPER.readTree(config);
    Json.MAPPER.writeValue(config, keys.set(key, Json.MAPPER.readTree(value)));
    assertThatThrownBy(() -> BaseImport.requireSupported(files))
        .hasMessageContaining(key + " is")
        .hasCauseInstanceOf(RefusedKey.class);
  }

  @Test
  void aHeadThatTransformersLacksIsRefused() {
    assertThatThrownBy(
            () -> BaseImport.of(directory.resolve("granite"), "a", null, List.of("a", "b")))
        .hasMessageContaining("a head classification on it is not supported");
  }

  @Test
  void aGgufFilePromisesNothingThatLlamaCppComputesOtherwise() throws IOException {
    assertThatThrownBy(() -> gguf("smollm3")).hasMessageContaining("every 2 layers");
    // The key, the type of its value, and the window of 6.
    assertThat(gguf("mistral")).contains("llama.context_length\4\0\0\0\6\0\0\0");
  }

  private static String gguf(String type) throws IOException {
    TransformerConfig config = cases.model(type, LORA, "");
    Path file = directory.resolve(type + ".gguf");
    ModelExport.plan(type, config, ModelExport.Format.GGUF, WeightType.F16, directory)
        .write(TinyCheckpoints.shaken(config.layout(), 5), file);
    return Files.readString(file, StandardCharsets.ISO_8859_1);
  }
}
