package io.tributary.training.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.runtime.MemoryLimits;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.cpu.CpuBackend;
import io.tributary.training.backend.cpu.CpuBackends;
import io.tributary.training.backend.nd4j.Nd4jBackend;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.kernels.Simd;
import io.tributary.training.pretrained.PretrainedImport;
import io.tributary.training.pretrained.PretrainedModel;
import io.tributary.training.pretrained.TinyCheckpoints;
import io.tributary.training.pretrained.checkpoint.ImportOptions;
import io.tributary.training.pretrained.formats.StoredTypes;
import io.tributary.training.samediff.SameDiffDecoder;
import io.tributary.training.samediff.SameDiffEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.IntStream;
import org.bytedeco.javacpp.Pointer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FineTuningEngineTest {
  private static final String CLASSES = ", data: {classes: [a, b, c]}";

  /** The tokens of the sequence of length 9. */
  private static final String TOKENS =
      "{tokens: %s}".formatted(new SplittableRandom(9).ints(10, 0, 256).boxed().toList());

  @TempDir static Path directory;

  @BeforeAll
  static void writeCheckpoints() throws IOException {
    for (String family : List.of("bert", "gpt2", "llama")) {
      TinyCheckpoints.write(family, directory.resolve(family));
    }
  }

  private static TransformerConfig model(Object from, String tuning, String data) {
    return (TransformerConfig)
        JobFiles.fromYaml(
                "{name: a, rounds: 1, model: {from: '%s', context-length: 150, tuning: %s}%s}"
                    .formatted(from, tuning, data),
                directory,
                "the job")
            .modelConfig();
  }

  private static List<TransformerConfig> allKinds() {
    return List.of(
        model("llama", "{kind: lora}", ""),
        model("llama", "{kind: lora, targets: [head]}", ""),
        model("llama", TOKENS, ""),
        model("gpt2", TOKENS, ""),
        model("llama", "{kind: full}", CLASSES),
        model("llama", "{kind: head-only}", ""),
        model("gpt2", "{kind: lora}", CLASSES),
        model("gpt2", "{kind: full}", ""),
        model("gpt2", "{kind: bias-only}", ""),
        model("bert", "{kind: lora}", CLASSES),
        model("bert", "{kind: full}", CLASSES),
        model("bert", "{kind: lora}, head: {pooling: mean}", CLASSES),
        model("bert", "{kind: bias-only}, head: {pooling: first}", CLASSES),
        model("bert", "{kind: head-only}", CLASSES));
  }

  /** A sequence's tokens follow from its length. */
  private static TokenBatch batch(TransformerConfig config, int... lengths) {
    TokenBatch batch = TokenBatch.of(config, lengths.length);
    for (int s = 0; s < lengths.length; s++) {
      int[] tokens = new SplittableRandom(lengths[s]).ints(lengths[s] + 1L, 0, 256).toArray();
      if (config.head().languageModel()) {
        batch.setWindow(s, tokens);
      } else if (lengths[s] > 0) {
        for (int i = 0; i < lengths[s]; i++) {
          batch.setInput(s, i, tokens[i]);
        }
        batch.setLabel(s, lengths[s] % 3);
      }
    }
    return batch;
  }

  private static float[] gradient(LanguageModelEngine engine, float[] weights, TokenBatch batch) {
    float[] gradient = new float[weights.length];
    assertThat(engine.lossAndGradient(weights, batch, gradient)).isPositive();
    return gradient;
  }

  private static double norm(float[] values) {
    return Math.sqrt(
        IntStream.range(0, values.length).mapToDouble(i -> Math.pow(values[i], 2)).sum());
  }

  private static void assertClose(float[] found, float[] expected, double bound) {
    assertThat(found.length).isEqualTo(expected.length);
    assertThat(
            IntStream.range(0, found.length)
                .mapToDouble(i -> Math.abs(found[i] - expected[i]))
                .max()
                .orElseThrow())
        .isLessThan(bound);
  }

  @Test
  @Tag("slow")
  void packedMicroBatchesGiveTheGradientOfSameDiffOnThePaddedBatch() {
    for (String family : List.of("gpt2", "llama")) {
      TransformerConfig config = model(family, "{kind: full}", "");
      PretrainedModel whole =
          PretrainedImport.read(
              directory.resolve(family), new ImportOptions(null, null, null, 150, false, 0));
      TokenBatch batch = batch(config, 150, 1, 0, 70, 129, 140, 130);
      try (FineTuningEngine ours = new FineTuningEngine(config);
          SameDiffEngine graph = new SameDiffEngine(whole.config(), 7, true)) {
        assertClose(
            gradient(ours, InitialWeights.create(config.layout(), 0), batch),
            gradient(graph, whole.weights(), batch),
            1e-6);
      }
    }
  }

  @Test
  @Tag("slow")
  void everyTensorsGradientIsTheSlopeOfTheLoss() {
    for (TransformerConfig config : allKinds()) {
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      TokenBatch batch = batch(config, 9, 1, 5);
      try (FineTuningEngine engine = new FineTuningEngine(config)) {
        float[] gradient = gradient(engine, weights, batch);
        for (TensorSpec tensor : config.layout().tensors()) {
          double[] direction = new SplittableRandom(3).doubles(tensor.size(), -1, 1).toArray();
          int first = (int) tensor.offset();
          DoubleUnaryOperator loss =
              step -> {
                float[] moved = weights.clone();
                for (int i = 0; i < direction.length; i++) {
                  moved[first + i] += (float) (step * direction[i]);
                }
                return engine.lossAndGradient(moved, batch, new float[moved.length]);
              };
          double slope = (loss.applyAsDouble(1e-3) - loss.applyAsDouble(-1e-3)) / 2e-3;
          assertThat(
                  IntStream.range(0, direction.length)
                      .mapToDouble(i -> direction[i] * gradient[first + i])
                      .sum())
              .as("%s of %s", tensor.name(), config.base())
              .isCloseTo(slope, within(1e-3 + 0.01 * Math.abs(slope)));
        }
      }
    }
  }

  @Test
  @Tag("slow")
  void whatAnEngineDidBeforeChangesNoBit() {
    for (TransformerConfig config : allKinds()) {
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      float[] spoilt = weights.clone();
      Arrays.fill(spoilt, Float.NaN);
      try (FineTuningEngine engine = new FineTuningEngine(config)) {
        float[] first = gradient(engine, weights, batch(config, 7, 1, 65));
        assertThat(
                engine.lossAndGradient(spoilt, batch(config, 150, 100), new float[weights.length]))
            .isNaN();
        assertThat(gradient(engine, weights, batch(config, 7, 1, 65))).isEqualTo(first);
      }
    }
  }

  @Test
  void severalThreadsAgreeWithOneThread() {
    for (TransformerConfig config :
        List.of(
            model("llama", "{kind: lora}", ""),
            model("gpt2", "{kind: full}", ""),
            model("bert", "{kind: lora}", CLASSES))) {
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      TokenBatch batch = batch(config, 150, 106, 1);
      try (FineTuningEngine blas = new FineTuningEngine(config)) {
        float[] expected = gradient(blas, weights, batch);
        ComputeThreads.borrowOnThisThread(() -> 3);
        assertThat(gradient(blas, weights, batch)).as("with idle cores").isEqualTo(expected);
        ComputeThreads.borrowOnThisThread(() -> 1);
        ComputeThreads.use(3);
        assertClose(gradient(blas, weights, batch), expected, 1e-4);
      } finally {
        ComputeThreads.use(1);
      }
    }
  }

  @Test
  @Tag("slow")
  void aMergedExportAnswersAsTheTunedModelDidWithItsTrainedHead(@TempDir Path exports)
      throws IOException {
    for (TransformerConfig config : allKinds()) {
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      Path out = Files.createTempDirectory(exports, "merged");
      ModelExport.plan("a", config, ModelExport.Format.SAFETENSORS, WeightType.F32, out)
          .write(weights, out);
      TransformerConfig again = model(out, "{kind: lora}", "");
      try (FineTuningEngine tuned = new FineTuningEngine(config);
          FineTuningEngine merged = new FineTuningEngine(again)) {
        assertClose(
            merged.logits(InitialWeights.create(again.layout(), 0), batch(again, 20, 4)),
            tuned.logits(weights, batch(config, 20, 4)),
            1e-4);
      }
    }
  }

  @Test
  @Tag("slow")
  void generationEqualsThatOfTheMergedModelBeyondTheContextAndThroughBeams(@TempDir Path exports)
      throws IOException {
    for (String family : List.of("gpt2", "llama")) {
      TransformerConfig config = model(family, TOKENS, "");
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      ModelExport.plan("a", config, ModelExport.Format.SAFETENSORS, WeightType.F32, exports)
          .write(weights, exports.resolve(family));
      PretrainedModel merged =
          PretrainedImport.read(exports.resolve(family), ImportOptions.DEFAULTS);
      SplittableRandom random = new SplittableRandom(1);
      int[][] prompts =
          IntStream.of(155, 1, 140)
              .mapToObj(length -> random.ints(length, 0, 256).toArray())
              .toArray(int[][]::new);
      try (DecodingEngine ours = new FineTunedDecoder(config, weights, 3, true);
          DecodingEngine graph = new SameDiffDecoder(merged.config(), merged.weights(), 3)) {
        assertClose(ours.prefill(prompts), graph.prefill(prompts), 1e-3);
        for (int step = 0; step < 80; step++) {
          if (step > 70) {
            ours.reorder(new int[] {2, 0, 0});
            graph.reorder(new int[] {2, 0, 0});
          }
          int[] tokens = random.ints(3, 0, 256).toArray();
          assertClose(ours.step(tokens), graph.step(tokens), 1e-3);
        }
      }
    }
  }

  @Test
  @Tag("slow")
  void promptsWithACommonBeginningGetTheLogitsOfAnEngineWithoutACache() {
    TransformerConfig config = model("llama", TOKENS, "");
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    SplittableRandom random = new SplittableRandom(1);
    int[] first = random.ints(30, 0, 256).toArray();
    int[] forked = first.clone();
    forked[12] ^= 1;
    int[][] prompts = {
      first, first, Arrays.copyOf(first, 9), Arrays.copyOf(first, 40), forked, {7}
    };
    int count = prompts.length;
    for (BackendKind kind : BackendKind.values()) {
      try (DecodingEngine sharing = new FineTunedDecoder(config, weights, count, true, kind);
          DecodingEngine plain = new FineTunedDecoder(config, weights, count, false, kind)) {
        assertClose(sharing.prefill(prompts), plain.prefill(prompts), 1e-3);
        for (int step = 0; step < 3; step++) {
          int[] tokens = random.ints(count, 0, 256).toArray();
          assertClose(sharing.step(tokens), plain.step(tokens), 1e-3);
        }
      }
    }
  }

  @Test
  @Tag("slow")
  void theDefaultPathAndBfloat16AgreeWithOpenBlas() {
    assumeFalse(BackendKind.builtForCuda());
    for (TransformerConfig config : allKinds()) {
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      TokenBatch batch = batch(config, 70, 1, 9);
      try (FineTuningEngine plain =
              new FineTuningEngine(config, CpuBackends.withOpenBlas(config), KeptActivations.ALL);
          FineTuningEngine tuned = new FineTuningEngine(config);
          FineTuningEngine rounding =
              new FineTuningEngine(config, BackendKind.CPU, Precision.BFLOAT16)) {
        float[] expected = gradient(tuned, weights, batch);
        assertClose(gradient(plain, weights, batch), expected, 1e-4);
        float[] rounded = gradient(rounding, weights, batch);
        assertClose(rounded, expected, 0.02 * norm(expected));
        assertThat(rounded).isNotEqualTo(expected).isEqualTo(gradient(rounding, weights, batch));
      }
    }
  }

  /** Texts that begin with the same 12 tokens, and have three targets near their end. */
  private static TokenBatch prompted(TransformerConfig config, int... lengths) {
    TokenBatch batch = TokenBatch.of(config, lengths.length);
    for (int s = 0; s < lengths.length; s++) {
      for (int i = 0; i < lengths[s]; i++) {
        batch.setInput(s, i, i < 12 ? i : i + lengths[s]);
      }
      for (int i = lengths[s] - 5; i < lengths[s] - 2; i++) {
        batch.setTarget(s, i, i);
      }
    }
    return batch;
  }

  @Test
  void aSharedBeginningGivesTheMeanOfTheGradientsAlone() {
    for (TransformerConfig config :
        List.of(model("llama", "{kind: lora}", ""), model("gpt2", "{kind: full}", ""))) {
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      int[] lengths = {30, 90, 11, 20};
      TokenBatch batch = prompted(config, lengths);
      assertThat(
              MicroBatch.of(new StepSizes(config, BackendKind.CPU), batch, true).get(0).sequences)
          .extracting(Sequence::firstPosition)
          .containsExactly(0, 12, 6, 12);
      try (FineTuningEngine engine = new FineTuningEngine(config)) {
        float[] mean = new float[weights.length];
        for (int length : lengths) {
          float[] alone = gradient(engine, weights, prompted(config, length));
          IntStream.range(0, mean.length).forEach(i -> mean[i] += 0.25f * alone[i]);
        }
        assertClose(gradient(engine, weights, batch), mean, 1e-5);
      }
    }
  }

  private static List<float[]> packed(
      PackedRecords records, TransformerConfig config, int... lengths) {
    List<float[]> all = new ArrayList<>();
    Consumer<float[]> keep = each -> all.add(each.clone());
    TokenBatch broken = batch(config, 3);
    broken.setInput(0, 1, 999);
    for (int length : lengths) {
      assertThat(records.offer(batch(config, length), keep)).isTrue();
      assertThatThrownBy(() -> records.offer(broken, keep)).hasMessageContaining("999");
    }
    records.flush(keep);
    return all;
  }

  @Test
  @Tag("slow")
  void aPackedRecordsGradientHasTheSameBitsWhoeverElseIsThere() {
    assumeTrue(Simd.available());
    int[] lengths = {1, 64, 7, 63, 62, 2, 61, 60, 59, 58, 57, 56, 5};
    for (TransformerConfig config :
        List.of(
            model("llama", "{kind: lora}", ""),
            model("llama", "{kind: lora, targets: [head]}", ""),
            model("gpt2", "{kind: lora, freeze-a: true}", CLASSES),
            model("bert", "{kind: lora}, head: {pooling: mean}", CLASSES),
            model("bert", "{kind: lora}", CLASSES))) {
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      try (FineTuningEngine engine = new FineTuningEngine(config)) {
        ComputeThreads.useInJava(2);
        PackedRecords records = engine.packedRecords(weights).orElseThrow();
        List<float[]> together = packed(records, config, lengths);
        float[] spoilt = weights.clone();
        Arrays.fill(spoilt, Float.NaN);
        assertThat(packed(engine.packedRecords(spoilt).orElseThrow(), config, 64, 9)).hasSize(2);
        for (int i = 0; i < lengths.length; i++) {
          assertThat(together.get(i)).isEqualTo(packed(records, config, lengths[i]).get(0));
          assertClose(together.get(i), gradient(engine, weights, batch(config, lengths[i])), 1e-3);
        }
        assertThat(records.offer(batch(config, 65), each -> {})).isFalse();
      } finally {
        ComputeThreads.useInJava(1);
      }
    }
  }

  @Test
  @Tag("slow")
  void trainedTokensAgreeOnBothBackEndsAndAreNeverPackedForDpSgd() {
    int first = new SplittableRandom(9).ints(1, 0, 256).sum();
    for (TransformerConfig config :
        List.of(
            model("llama", TOKENS, ""),
            model("gpt2", TOKENS, ""),
            model("gpt2", "{tokens: [" + first + "]}", ""))) {
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      try (FineTuningEngine cpu = new FineTuningEngine(config, BackendKind.CPU, Precision.FLOAT32);
          FineTuningEngine nd4j =
              new FineTuningEngine(
                  config, new Nd4jBackend(config, true), KeptActivations.BLOCK_INPUTS);
          DecodingEngine onCpu = new FineTunedDecoder(config, weights, 1, true, BackendKind.CPU);
          DecodingEngine onNd4j =
              new FineTunedDecoder(config, weights, 1, true, BackendKind.ND4J)) {
        for (TokenBatch batch : List.of(batch(config, 9, 70), batch(config, 1))) {
          assertClose(gradient(nd4j, weights, batch), gradient(cpu, weights, batch), 1e-4);
        }
        int[][] prompt = {{first, 3}};
        assertClose(onNd4j.prefill(prompt), onCpu.prefill(prompt), 1e-4);
        assertClose(onNd4j.step(new int[] {first}), onCpu.step(new int[] {first}), 1e-4);
        assertThat(cpu.packedRecords(weights)).isEmpty();
      }
    }
  }

  private static Workspace workspace(TransformerConfig config) {
    return new Workspace(config, CpuBackend.forGeneration(config, /* int8= */ false));
  }

  @Test
  void jobsOnOneBaseShareItsWeights() {
    try (Workspace one = workspace(model("gpt2", "{kind: lora}", ""));
        Workspace other = workspace(model("gpt2", "{kind: bias-only}", CLASSES))) {
      assertThat(one.weight(ModelTensors.TOKEN_EMBEDDING).value())
          .isNotNull()
          .isSameAs(other.weight(ModelTensors.TOKEN_EMBEDDING).value());
    }
  }

  @Test
  void sizesThatAreNotTheBasesAreRefused() {
    TransformerConfig other = model("gpt2", "{kind: lora}", "").edit().heads(2).build();
    assertThatThrownBy(() -> new FineTuningEngine(other))
        .hasMessageContaining("not those of the base model gpt2");
  }

  @Test
  @Tag("slow")
  void theEstimateCoversTheMemoryThatALargeBatchTakes() {
    for (TransformerConfig config : allKinds()) {
      MemoryNeed need = MemoryNeed.of(config, StoredTypes.of(config), MemoryNeed.Engine.DL4J, 0);
      Backend backend = CpuBackend.forTraining(config, Precision.FLOAT32);
      long before = Pointer.totalBytes();
      try (FineTuningEngine engine = new FineTuningEngine(config, backend, KeptActivations.ALL)) {
        assertThat(
                gradient(
                    engine,
                    TinyCheckpoints.shaken(config.layout(), 5),
                    batch(config, 150, 106, 150, 150, 150, 150)))
            .isNotEmpty();
        assertThat(Pointer.totalBytes() - before)
            .isLessThan(need.sharedBytes() + need.nativeBytes());
      }
    }
  }

  @Test
  void whatCannotFitIsRefusedWithTheNeedAndTheLimit() {
    MemoryNeed need =
        new MemoryNeed(
            "it", 500L << 20, 300L << 20, 50L << 20, MemoryNeed.Engine.DL4J, Long.MAX_VALUE);
    long gib = 1L << 30;
    need.require(1, new MemoryLimits(2 * gib, gib, gib));
    assertThatThrownBy(() -> need.require(1, new MemoryLimits(gib, gib, gib)))
        .hasMessageContaining(
            "needs 1201 MiB of memory but this machine or container has 1024 MiB");
    assertThatThrownBy(() -> need.require(2, new MemoryLimits(2 * gib, gib, gib)))
        .hasMessageContainingAll("1101 MiB", "-Dorg.bytedeco.javacpp.maxbytes", "--workers");
  }

  @Test
  void theExponentialIsWithinRoundingOfJavas() {
    double[] xs = new SplittableRandom(1).doubles(20_000, -20, 20).map(x -> (float) x).toArray();
    float[] values = new float[xs.length];
    for (int i = 0; i < xs.length; i++) {
      values[i] = (float) xs[i];
    }
    Simd.KERNELS.exp(values, 0, 1, values.length);
    assertThat(
            IntStream.range(0, xs.length)
                .mapToDouble(i -> Math.abs(values[i] / Math.exp(xs[i]) - 1))
                .max()
                .orElseThrow())
        .isLessThan(1e-5);
  }

  @Test
  @Tag("slow")
  void aRecordsVectorHasTheSameBitsWhoeverElseIsThere() {
    for (TransformerConfig config :
        List.of(
            model("gpt2", "{kind: head-only}", CLASSES),
            model("bert", "{kind: head-only}, head: {pooling: mean}", CLASSES),
            model("bert", "{kind: head-only}", CLASSES),
            model("bert", "{kind: full}", CLASSES),
            model("bert", "{kind: lora}", CLASSES))) {
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      List<TokenBatch> texts =
          IntStream.of(1, 64, 7, 65, 63, 62, 2, 61, 60, 59, 58, 57, 56, 55, 5)
              .mapToObj(length -> batch(config, length))
              .toList();
      try (FineTuningEngine engine = new FineTuningEngine(config)) {
        ComputeThreads.useInJava(2);
        List<float[]> together = engine.vectorsApart(weights, texts, config.width());
        for (int i = 0; i < texts.size(); i++) {
          assertThat(together.get(i))
              .isEqualTo(
                  engine.vectorsApart(weights, texts.subList(i, i + 1), config.width()).get(0));
          assertClose(
              together.get(i), engine.vectors(weights, texts.get(i), config.width()).get(0), 1e-3);
        }
      } finally {
        ComputeThreads.useInJava(1);
      }
    }
  }
}
