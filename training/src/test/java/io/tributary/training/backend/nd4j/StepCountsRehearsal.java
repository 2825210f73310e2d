package io.tributary.training.backend.nd4j;

import static io.tributary.training.backend.BackendCases.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.finetune.FineTunedDecoder;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.finetune.KeptActivations;
import io.tributary.training.finetune.MemoryNeed;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.formats.StoredTypes;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Counts what the real SmolLM2-135M, from the hub, asks of a GPU. */
class StepCountsRehearsal {
  private static TransformerConfig model;
  private static float[] weights;

  @BeforeAll
  static void fetch() {
    model =
        (TransformerConfig)
            JobFiles.fromYaml(
                    "{name: a, rounds: 1, model: {from: HuggingFaceTB/SmolLM2-135M-Instruct, context-length: 256}}",
                    Path.of(""),
                    "the job")
                .modelConfig();
    weights = new float[model.layout().parameterCount()];
    StandIn.skipArithmetic();
  }

  @AfterAll
  static void reset() {
    StandIn.reset();
  }

  private static TokenBatch texts(int count, int length) {
    TokenBatch batch = TokenBatch.of(model, count);
    for (int i = 0; i < count; i++) {
      batch.setWindow(i, new Random(i).ints(length + 1L, 0, model.vocabularySize()).toArray());
    }
    return batch;
  }

  /** The first step also allocates, so this counts the second. */
  private static Map<StandIn, Long> step(FineTuningEngine engine, TokenBatch batch) {
    Runnable step =
        () -> {
          double unused = engine.lossAndGradient(weights, batch, new float[weights.length]);
        };
    step.run();
    return StandIn.count(step);
  }

  private static void print(String gpu, Map<StandIn, Long> counts) {
    double percent = 100.0 / counts.get(StandIn.OPERATIONS);
    System.out.printf(
        Locale.ROOT,
        "A LoRA step of SmolLM2-135M with 2,048 tokens, as on %s: %,d cuBLAS calls, %,d other kernels, %,d synchronisations, %,d uploads;"
            + " %.1f %% of the matmuls' operations in 16 bits, including %.1f %% that cuBLAS rounds itself%n",
        gpu,
        counts.get(StandIn.CUBLAS_CALLS),
        counts.get(StandIn.LAUNCHES),
        counts.get(StandIn.SYNCHRONISATIONS),
        counts.get(StandIn.UPLOADS),
        percent * counts.get(StandIn.OPERATIONS_IN_16_BITS),
        percent * counts.get(StandIn.OPERATIONS_ROUNDED_BY_CUBLAS));
  }

  private static void assertLean(Map<StandIn, Long> counts, long idleBytes) {
    assertThat(counts.get(StandIn.WIDENED_VALUES))
        .as("only the embedded tokens")
        .isEqualTo(2048L * model.width());
    assertThat(counts.get(StandIn.ALLOCATIONS)).isZero();
    assertThat(counts.get(StandIn.UPLOADS)).isLessThan(model.layers());
    MemoryNeed need =
        MemoryNeed.of(model, StoredTypes.of(model), MemoryNeed.Engine.ND4J_GPU, Long.MAX_VALUE);
    long estimate = need.sharedBytes() + need.nativeBytes();
    assertThat(StandIn.DEVICE_BYTES.get() - idleBytes).isBetween(estimate / 2, estimate);
  }

  @Test
  void byDefaultTheBaseIsNotWidenedAttentionIsBatchedAndScoresStayOnTheDevice() {
    long idle = StandIn.DEVICE_BYTES.get();
    try (FineTuningEngine engine =
        new FineTuningEngine(model, BackendKind.ofProcess(), Precision.AUTO)) {
      Map<StandIn, Long> counts = step(engine, texts(8, 256));
      print("an A100", counts);
      assertLean(counts, idle);

      assertThat(step(engine, texts(64, 32)).get(StandIn.CUBLAS_CALLS))
          .isEqualTo(counts.get(StandIn.CUBLAS_CALLS));
      assertThat(
              StandIn.count(() -> engine.score(weights, texts(8, 256), (slot, loss, right) -> {})))
          .containsEntry(StandIn.DOWNLOADED_BYTES, 2048L * 3 * Float.BYTES);
      assertThat(
              StandIn.count(
                  () -> engine.logitsAtTargets(weights, texts(1, 3), (logits, slot) -> {})))
          .containsEntry(StandIn.DOWNLOADED_BYTES, 3L * model.vocabularySize() * Float.BYTES);
    }
  }

  private static long waitsToAnswer(int prompts) {
    try (FineTunedDecoder decoder = new FineTunedDecoder(model, weights, prompts, true)) {
      int[][] texts = new int[prompts][];
      Arrays.setAll(
          texts, i -> new Random(i).ints(20L + i % 9, 0, model.vocabularySize()).toArray());
      Runnable answer =
          () -> {
            decoder.prefill(texts);
            for (int step = 0; step < 4; step++) {
              decoder.step(new int[prompts]);
            }
          };
      answer.run();
      long waits = StandIn.count(answer).get(StandIn.SYNCHRONISATIONS);
      System.out.printf(
          Locale.ROOT, "Five tokens for %d prompts: %,d synchronisations%n", prompts, waits);
      return waits;
    }
  }

  @Test
  void manyPromptsWaitForTheDeviceAboutAsOftenAsOne() {
    assertThat(waitsToAnswer(64)).isLessThan(2 * waitsToAnswer(1));
  }

  @Test
  void withFloat16TheBaseIsNotWidenedEither() {
    long idle = StandIn.DEVICE_BYTES.get();
    Nd4jBackend backend =
        new Nd4jBackend(model, true, device -> TensorCores.FLOAT16, Nd4jBackend.MAX_TEMPORARY);
    try (FineTuningEngine engine = new FineTuningEngine(model, backend, KeptActivations.ALL)) {
      Map<StandIn, Long> counts = step(engine, texts(8, 256));
      print("a T4", counts);
      assertLean(counts, idle);
    }
  }
}
