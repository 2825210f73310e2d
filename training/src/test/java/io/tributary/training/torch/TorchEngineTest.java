package io.tributary.training.torch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.head.LastLayer;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.model.VisionRules;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.stated.Pretrained;
import io.tributary.common.stated.PyTorchDescription;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.store.Json;
import io.tributary.training.engine.BatchImage;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.InfillingExamples;
import io.tributary.training.examples.TextTokens;
import io.tributary.training.examples.TokenMarks;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Against DL4J where that has the family, and else against transformers and PEFT as their users
 * call them.
 */
@Tag("slow")
@Timeout(600)
class TorchEngineTest {
  private static final String PYTHON = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
  private static final Map<String, String> TASKS =
      Map.of(
          "text",
          "",
          "class",
          ", data: {classes: [a, b, c]}",
          "tags",
          ", data: {entities: [PER]}",
          "labels",
          ", objective: multi-label, data: {classes: [a, b, c]}",
          "number",
          ", objective: regression, data: {label: {mean: 3, deviation: 2}}");

  @TempDir static Path directory;
  private static Process oracle;

  @BeforeAll
  static void writeCheckpoints() throws IOException {
    assumeTrue(
        PYTHON != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with transformers and PEFT");
    System.setProperty("tributary.python", PYTHON);
    oracle =
        new ProcessBuilder(PYTHON, "src/test/python/architectures_oracle.py", directory.toString())
            .redirectError(directory.resolve("errors").toFile())
            .start();
    LocalTorch.runtime().require(); // both import side by side
    assertThat(oracle.inputReader(StandardCharsets.UTF_8).readLine())
        .as(Files.readString(directory.resolve("errors")))
        .isEqualTo("written");
  }

  @AfterAll
  static void end() {
    System.clearProperty("tributary.python");
    if (oracle != null) {
      oracle.destroy();
    }
  }

  /** A task such as "class by mean" states the pooling too. */
  private static TransformerConfig model(Object from, String tuning, String task) {
    String[] words = task.split(" by ", -1);
    return (TransformerConfig)
        JobFiles.fromYaml(
                "{name: a, rounds: 1, model: {from: '%s', context-length: 48, tuning: {%s}, head: {%s}}%s}"
                    .formatted(
                        from,
                        tuning,
                        words.length > 1 ? "pooling: " + words[1] : "",
                        TASKS.get(words[0])),
                directory,
                "the job")
            .modelConfig();
  }

  private static TorchEngine torch(TransformerConfig config) {
    return new TorchEngine(LocalTorch.runtime(), config, true);
  }

  private static float[] gradient(LanguageModelEngine engine, float[] weights, TokenBatch batch) {
    float[] gradient = new float[weights.length];
    assertThat(engine.lossAndGradient(weights, batch, gradient)).isPositive();
    return gradient;
  }

  private static void assertClose(float[] found, float[] expected) {
    assertThat(found).hasSameSizeAs(expected);
    double error =
        IntStream.range(0, found.length)
            .mapToDouble(i -> Math.pow(found[i] - expected[i], 2))
            .sum();
    assertThat(Math.sqrt(error / NoisySum.squares(expected, 0, expected.length))).isLessThan(1e-4);
  }

  @ParameterizedTest
  @CsvSource({
    "llama, kind: lora, text",
    "llama, targets: [head], text",
    "llama, kind: full, class",
    "qwen2, freeze-a: true, text",
    "qwen2, kind: bias-only, number",
    "qwen3, kind: full, text",
    "qwen3, kind: lora, tags",
    "gemma3_text, kind: full, text",
    "gemma3_text, tokens: [9], text",
    "mistral, kind: lora, class",
    "smollm3, kind: lora, text",
    "granite, tokens: [9], text",
    "gpt2, kind: lora, class",
    "gpt2, kind: full, text",
    "bert, kind: full, labels",
    "bert, kind: head-only, tags",
    "distilbert, freeze-a: true, class",
    "roberta, kind: full, number",
    "xlm-roberta, kind: lora, class",
    "modernbert, kind: lora, class",
    "modernbert, kind: full, tags",
    "bert, kind: lora, class by mean",
    "roberta, kind: full, number by mean",
    "distilbert, kind: lora, labels by first"
  })
  void aNativeFamilyHasTheLogitsAndGradientsOfDl4j(String family, String tuning, String task) {
    TransformerConfig config = model(family, tuning, task);
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    TokenBatch batch = RandomBatch.of(config, 9, 40, 2, 33).batch();
    batch.setType(0, 7, 1);
    if (TextWindows.arePooled(config)) {
      batch.setText(2, new int[] {0}, i -> 8 + i % 201, 300, new int[] {2});
    }
    try (TorchEngine torch = torch(config);
        FineTuningEngine dl4j = new FineTuningEngine(config)) {
      assertClose(torch.logits(weights, batch), dl4j.logits(weights, batch));
      assertClose(gradient(torch, weights, batch), gradient(dl4j, weights, batch));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "t5, kind: lora, text",
    "t5, kind: full, text",
    "t5, kind: lora, class",
    "gemma2, kind: lora, text",
    "gemma2, freeze-a: true, class",
    "modernbert, kind: lora, tags",
    "modernbert, kind: head-only, labels",
    "mpnet, kind: lora, number",
    "mpnet, kind: bias-only, class",
    "fnet, kind: lora, class",
    "mpnet, kind: lora, number by mean",
    "bert, freeze-a: true, class by mean",
    "bert, freeze-a: true, class by first",
    "roberta, freeze-a: true, labels by mean",
    "distilbert, freeze-a: true, number by mean",
    "distilbert, kind: full, class by first"
  })
  @Tag("heavy")
  void anotherArchitectureIsExportedWithTheLossAndGradientThatItHasHere(
      String type, String tuning, String task, @TempDir Path out) throws IOException {
    TransformerConfig config = model(type, tuning, task);
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    float[] gradient = new float[weights.length];
    RandomBatch data = RandomBatch.of(config, 9, 40, 7, 33);
    double loss;
    try (TorchEngine torch = torch(config)) {
      loss = torch.lossAndGradient(weights, data.batch(), gradient);
      torch.trial(weights, false);
      if (config.head().languageModel()) {
        assertThat(torch.score(weights, data.batch()).loss() / data.batch().targetCount())
            .isCloseTo(loss, within(1e-4));
        assertFindsPlantedRightTokens(torch, config, weights);
      }
    }
    export(config, ModelExport.Format.SAFETENSORS, weights, out.resolve("merged"));
    if (config.tuning().kind() == TuningRules.Kind.LORA) {
      export(config, ModelExport.Format.PEFT, weights, out.resolve("adapter"));
      export(config, ModelExport.Format.PEFT, gradient, out.resolve("gradient"));
    }
    double scale = Math.pow(config.head().spread(), 2); // an export answers in the label's unit
    Files.writeString(
        out.resolve("case.json"),
        Json.of(
            Map.of(
                "source",
                directory.resolve(type).toString(),
                "examples",
                data.examples(),
                "loss",
                loss * scale,
                "scale",
                scale,
                "quantized",
                TuningRules.quantizesBase(config),
                "trained",
                config.tuning().freezesA() ? "lora_B" : "lora_")));
    assertOracleAgrees("export", out);
  }

  /**
   * Tied and untied heads, of native families and of others. One token is an input, one a target,
   * and one neither.
   */
  @ParameterizedTest
  @ValueSource(strings = {"llama", "qwen3", "gpt2", "gemma2", "phi"})
  void trainedTokensHaveTheGradientsOfPeftOnEveryEngine(String type, @TempDir Path out)
      throws IOException {
    int input = RandomBatch.of(model(type, "kind: lora", "text"), 9).batch().input(0);
    String tuning = "freeze-a: true, tokens: [%d, '</s>', <end_of_turn>]".formatted(input);
    anotherArchitectureIsExportedWithTheLossAndGradientThatItHasHere(type, tuning, "text", out);
    assertThat(out.resolve("adapter/adapter_config.json"))
        .content()
        .containsPattern("trainable_token_indices\" ?: \\{");
    TransformerConfig config = model(type, tuning, "text");
    assertClose(searched(config, true), searched(config, false));
    if (config.base().architecture() == null) {
      aNativeFamilyHasTheLogitsAndGradientsOfDl4j(type, tuning, "text");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "modernbert, CLASSIFICATION TOKEN_CLASSIFICATION MASKED_LM",
    "camembert, CLASSIFICATION TOKEN_CLASSIFICATION MASKED_LM",
    "gemma3_text, CLASSIFICATION CAUSAL_LM",
    "mistral, CLASSIFICATION TOKEN_CLASSIFICATION CAUSAL_LM",
    "smollm3, CAUSAL_LM",
    "granite, CAUSAL_LM"
  })
  void olderSitesGetTheDescriptionThatTransformersGivesOfANewerFamily(String type, String heads) {
    for (String name : heads.split(" ", -1)) {
      HeadRules.Kind head = HeadRules.Kind.valueOf(name);
      List<String> classes = head.languageModel() ? null : List.of("O", "B-PER", "I-PER");
      TransformerConfig own =
          TorchImport.of(directory.resolve(type), type, null, classes, head).model();
      assertThat(own.base().architecture()).isNull();
      assertThat(
              PyTorchDescription.describe(
                      new Pretrained(own, classes, null, false, Pretrained.Tokens.NONE))
                  .model())
          .isEqualTo(
              TorchImport.byTransformers(directory.resolve(type), type, null, classes, head)
                  .model());
    }
  }

  @Test
  void theVectorsOfAHeadGiveItsLogitsAndAreThoseOfDl4j() {
    for (String each :
        List.of(
            "bert:class by mean",
            "roberta:number",
            "distilbert:labels by first",
            "gpt2:class",
            "qwen3:tags",
            "modernbert:tags",
            "mpnet:class by mean",
            "gemma2:class",
            "t5:class")) {
      String[] words = each.split(":", -1);
      TransformerConfig config = model(words[0], "kind: lora", words[1]);
      assertVectorsFit(config, RandomBatch.of(config, 9, 40, 7, 33).batch());
    }
    TransformerConfig vision =
        (TransformerConfig)
            JobFiles.fromYaml(
                    "{name: a, rounds: 1, model: {from: dinov2}, data: {classes: [a, b]}}",
                    Path.of("../cli/src/test/resources/vision"),
                    "the job")
                .modelConfig();
    TokenBatch image = TokenBatch.of(vision, 1);
    image.setImage(0, BatchImage.invented(VisionRules.of(vision).orElseThrow()));
    image.setLabel(0, 0);
    assertVectorsFit(vision, image);
  }

  private static void assertVectorsFit(TransformerConfig config, TokenBatch batch) {
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    LastLayer last = LastLayer.of(config).orElseThrow();
    List<float[]> vectors;
    List<float[]> logits = new ArrayList<>();
    try (TorchEngine torch = torch(config)) {
      vectors = torch.vectors(weights, batch, last.shape().width());
      torch.logitsAtTargets(weights, batch, (row, slot) -> logits.add(row.clone()));
    }
    assertThat(vectors)
        .isNotEmpty()
        .zipSatisfy(
            logits,
            (vector, row) ->
                assertThat(last.shape().logits(last.read(weights), vector))
                    .containsExactly(
                        IntStream.range(0, row.length).mapToDouble(i -> row[i]).toArray(),
                        within(1e-4)));
    if (config.base().architecture() == null) {
      try (FineTuningEngine dl4j = new FineTuningEngine(config)) {
        assertThat(vectors)
            .zipSatisfy(
                dl4j.vectors(weights, batch, last.shape().width()), TorchEngineTest::assertClose);
      }
    }
  }

  private static void assertOracleAgrees(String check, Path argument) throws IOException {
    oracle.outputWriter(StandardCharsets.UTF_8).append(check + " " + argument + "\n").flush();
    assertThat(oracle.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("agrees");
  }

  /** Llama's A is frozen because its layers share one here, and have one each in PEFT. */
  @ParameterizedTest
  @CsvSource({
    "gemma2, quantization: nf4, text",
    "t5, quantization: nf4, text",
    "gpt2, quantization: nf4, text",
    "llama, 'quantization: nf4, freeze-a: true', text"
  })
  void aQuantizedBaseHasTheLossAndGradientOfQloraInTransformers(
      String type, String tuning, String task, @TempDir Path out) throws IOException {
    anotherArchitectureIsExportedWithTheLossAndGradientThatItHasHere(type, tuning, task, out);
  }

  @ParameterizedTest
  @CsvSource({
    "the_base_keeps_its_stored_type_and_no_copy_waits_for_the_backward_pass, t5",
    "the_base_keeps_its_stored_type_and_no_copy_waits_for_the_backward_pass, gpt2",
    "the_base_keeps_its_stored_type_and_no_copy_waits_for_the_backward_pass, mixtral",
    "a_weight_that_is_widened_in_parts_gives_the_same_gradient, qwen2",
    "checkpointing_keeps_less_and_gives_the_same_bits, gemma2",
    "checkpointing_keeps_less_and_gives_the_same_bits, t5",
    "a_full_device_halves_the_micro_batch_and_leaves_no_partial_gradient, gemma2",
    "a_full_device_takes_logits_in_chunks_with_the_same_results, gemma2",
    "a_full_device_takes_logits_in_chunks_with_the_same_results, t5",
    "a_full_device_takes_logits_in_chunks_with_the_same_results, qwen2",
    "a_gpu_without_bfloat16_takes_float16_and_keeps_small_gradients, qwen2",
    "an_overflow_of_float16_costs_no_step_and_leaves_no_trace_in_the_next, qwen2",
    "another_error_is_not_tried_again, gemma2",
    "unequal_prompts_share_every_step_and_keep_their_logits, gemma2",
    "unequal_prompts_share_every_step_and_keep_their_logits, gpt2",
    "unequal_prompts_share_every_step_and_keep_their_logits, mixtral",
    "unequal_prompts_share_every_step_and_keep_their_logits, t5",
    "a_full_device_answers_in_smaller_batches, gemma2",
    "a_shared_beginning_is_scored_once_for_the_same_weights, gemma2",
    "a_shared_beginning_is_scored_once_for_the_same_weights, gpt2",
    "the_trial_has_the_whole_context_and_turns_checkpointing_on_before_it_fails, gemma2"
  })
  @Tag("heavy")
  void theProcessPassesItsCheck(String check, String type) throws IOException {
    assertOracleAgrees(check, directory.resolve(type));
  }

  private static void export(
      TransformerConfig config, ModelExport.Format format, float[] weights, Path out)
      throws IOException {
    ModelExport.plan("a", config, format, WeightType.F32, out).write(weights, out);
  }

  private static float[] logits(TransformerConfig config, float[] weights) {
    try (TorchEngine torch = torch(config)) {
      return torch.logits(weights, RandomBatch.of(config, 9, 5).batch());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"class", "class by mean"})
  void aTrainedHeadIsKeptUnlessTheJobHasOtherClasses(String task, @TempDir Path out)
      throws IOException {
    TransformerConfig config = model("mpnet", "kind: lora", task);
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    export(config, ModelExport.Format.SAFETENSORS, weights, out);
    TransformerConfig again = model(out, "kind: lora", "text");
    assertClose(logits(again, InitialWeights.create(again.layout(), 3)), logits(config, weights));
    assertThat(model(out, "kind: lora", "class").isInBase("classifier.out_proj.weight")).isFalse();
    assertThat(again.base().architecture().positions()).isEqualTo(64);
  }

  @ParameterizedTest
  @ValueSource(strings = {"t5", "gemma2"})
  void theCacheChangesNoLogitOfABeamSearch(String type) {
    TransformerConfig config = model(type, "kind: lora", "text");
    assertClose(searched(config, true), searched(config, false));
  }

  private static float[] searched(TransformerConfig config, boolean cached) {
    try (TorchDecoder decoder =
        new TorchDecoder(
            LocalTorch.runtime(), config, TinyCheckpoints.shaken(config.layout(), 5), 3, cached)) {
      int[][] prompts = {{20, 21, 22}, {30}, {40, 41}};
      if (config.stack() == Stack.ENCODER_DECODER) {
        decoder.encode(prompts);
      }
      float[] logits = decoder.prefill(prompts);
      for (int step = 0; step < 8; step++) {
        decoder.reorder(new int[] {2, 0, 0});
        logits = decoder.step(new int[] {50 + step, step == 3 ? DecodingEngine.IDLE : 60, 70});
      }
      return logits;
    }
  }

  @Test
  @Tag("heavy")
  void aRecordsGradientHasTheSameBitsAfterOtherRecordsErrorsAndAKill() {
    TransformerConfig config = model("gemma2", "kind: lora", "text");
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    TokenBatch record = RandomBatch.of(config, 11).batch();
    TokenBatch other = RandomBatch.of(config, 40).batch();
    try (TorchEngine torch = torch(config)) {
      float[] first = gradient(torch, weights, record);
      float[] spoilt = new float[weights.length];
      Arrays.fill(spoilt, Float.NaN);
      assertThat(torch.lossAndGradient(spoilt, other, new float[weights.length])).isNaN();
      other.setInput(0, 1, 98_765);
      assertThatThrownBy(() -> gradient(torch, weights, other))
          .hasMessageContaining("the model lacks")
          .hasMessageNotContaining("98765");
      assertThat(gradient(torch, weights, record)).isEqualTo(first);

      List<ProcessHandle> engines =
          ProcessHandle.current()
              .children()
              .filter(
                  child -> child.info().commandLine().orElse("").contains("tributary_transformers"))
              .toList();
      assertThat(engines).isNotEmpty().allMatch(ProcessHandle::destroyForcibly);
      assertThat(gradient(torch, weights, record)).isEqualTo(first);
    }
  }

  private static Path withKeys(String type, String keys, Path copy) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve(type))) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(file.getFileName()));
      }
    }
    File config = copy.resolve("config.json").toFile();
    Json.MAPPER.writeValue(
        config,
        Json.MAPPER
            .readerForUpdating(Json.MAPPER.readTree(config))
            .readValue(keys.replace('\'', '"')));
    return copy;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'rope_parameters': {'rope_type': 'yarn', 'factor': 4.0, 'rope_theta': 10000.0, 'original_max_position_embeddings': 16}}",
        "{'use_sliding_window': true, 'sliding_window': 4, 'max_window_layers': 0, 'layer_types': null}",
        "{'hidden_act': 'relu'}"
      })
  void aVariantThatDl4jLacksIsComputedAsByTransformers(
      String keys, @TempDir Path copy, @TempDir Path out) throws IOException {
    TorchImport.requireSupported(withKeys("qwen2", keys, copy));
    anotherArchitectureIsExportedWithTheLossAndGradientThatItHasHere(
        copy.toString(), "kind: lora", "text", out);
  }

  @Test
  void keysThatNameCodeAreNeitherFollowedNorExported(@TempDir Path copy) throws IOException {
    withKeys(
        "gemma2",
        "{'auto_map': {'AutoConfig': 'own.A', 'AutoModelForCausalLM': 'own.B'}, 'attn_implementation': 'own_kernel', '_attn_implementation_internal': 'own_kernel', 'transformers_weights': 'own.bin'}",
        copy);
    Files.writeString(copy.resolve("own.py"), "import os\nos._exit(7)\n");
    TransformerConfig config = model(copy, "kind: lora", "text");
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    assertThat(logits(config, weights))
        .isEqualTo(logits(model("gemma2", "kind: lora", "text"), weights));
    export(config, ModelExport.Format.SAFETENSORS, weights, copy.resolve("out"));
    assertThat(copy.resolve("out/config.json")).content().doesNotContain("\"own");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "gemma2 | {'model_type': 'own', 'auto_map': {'AutoConfig': 'own.A'}} | own code is never run",
        "gemma2 | {'quantization_config': {'quant_method': 'gptq'}} | not quantized",
        "gemma2 | {'intermediate_size': 40} | do not fit its config.json",
        "gemma2 | {'hidden_size': 'wide'} | hidden_size",
        "modernbert | {} | is an encoder"
      })
  void aCheckpointThatCannotServeIsRefusedWithTheReason(
      String type, String keys, String reason, @TempDir Path copy) {
    assertThatThrownBy(() -> model(withKeys(type, keys, copy), "kind: lora", "text"))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void spansOfRunningTextGetTheSentinelsOfT5InTheirOrder() {
    TransformerConfig config = model("t5", "kind: lora", "text");
    TokenMarks marks = BaseTokenizers.with(config.base(), TokenMarks::of);
    TokenBatch batch = TokenBatch.of(config, 1);
    new InfillingExamples(TextTokens.ofIds(IntStream.range(8, 56).toArray()), marks, 48, 0.3, 0, 1)
        .training(1, 0)
        .fill(0, batch, 0);
    assertThat(
            IntStream.range(0, 48)
                .filter(batch::sourcePresent)
                .map(batch::source)
                .filter(id -> id < 8))
        .containsExactly(7, 6, 5, 2);
  }

  /** Random weights are hardly ever right, so the targets are set from the model's own logits. */
  private static void assertFindsPlantedRightTokens(
      TorchEngine torch, TransformerConfig config, float[] weights) {
    TokenBatch one = RandomBatch.of(config, 9).batch();
    one.setWindow(0, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18); // a decoder's answer is shorter
    float[] logits = torch.logits(weights, one);
    int size = config.vocabularySize();
    for (int slot = 0; slot < one.length() && one.present(slot); slot++) {
      int best = 0;
      for (int token = 1; token < size; token++) {
        best = logits[slot * size + token] > logits[slot * size + best] ? token : best;
      }
      int target = slot == 2 || slot == 5 ? best : (best + 1) % size;
      one.setTarget(0, slot, slot == 0 ? TokenBatch.NO_TARGET : target);
    }
    assertThat(torch.rightTokens(weights, one).stream()).containsExactly(2, 5);
    // The process may take a batch's sequences in another order.
    TokenBatch three = RandomBatch.of(config, 40, 9, 4).batch();
    three.setWindow(1, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18);
    for (int at = 0; at < one.length(); at++) {
      three.setTarget(1, at, one.target(at));
      if (one.hasSource() && one.sourcePresent(at)) {
        three.setSource(1, at, one.source(at));
      }
    }
    assertThat(torch.score(weights, three).right().get(one.length(), 2 * one.length()).stream())
        .containsExactly(2, 5);
  }
}
