package io.tributary.training.backend.nd4j;

import static io.tributary.training.backend.BackendCases.CLASSES;
import static io.tributary.training.backend.BackendCases.FULL;
import static io.tributary.training.backend.BackendCases.LORA;
import static io.tributary.training.backend.BackendCases.batch;
import static io.tributary.training.backend.BackendCases.difference;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.backend.BackendCases;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.Tensor;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.finetune.FineTunedDecoder;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.finetune.KeptActivations;
import io.tributary.training.pretrained.FamilyCheckpoints;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.nd4j.linalg.factory.Nd4j;

/** The ND4J back end computes what the CPU's does, which other tests hold against transformers. */
@Tag("slow")
class BackendContractTest {
  private static final double ROUNDING = 2e-5;

  @TempDir static Path directory;
  private static BackendCases cases;

  @BeforeAll
  static void writeCheckpoints() throws IOException {
    cases = new BackendCases(directory);
  }

  private static void assertAgrees(
      TransformerConfig config, Nd4jBackend backend, Set<String> called, TokenBatch... batches) {
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    String name = "%s, %s, %s".formatted(config.base(), config.head().kind(), config.tuning());
    try (FineTuningEngine cpu = new FineTuningEngine(config, BackendKind.CPU, Precision.FLOAT32);
        FineTuningEngine nd4j = new FineTuningEngine(config, backend, KeptActivations.ALL)) {
      for (TokenBatch batch : batches) {
        float[] expected = new float[weights.length];
        float[] found = new float[weights.length];
        double loss = cpu.lossAndGradient(weights, batch, expected);
        assertThat(nd4j.lossAndGradient(weights, batch, found))
            .as(name)
            .isCloseTo(loss, within(ROUNDING * (1 + loss)));
        // Some gradients are zero but for rounding, as that of the keys' bias.
        double floor =
            0.01
                * Math.sqrt(
                    IntStream.range(0, found.length)
                        .mapToDouble(i -> Math.pow(expected[i], 2))
                        .sum());
        for (TensorSpec tensor : config.layout().tensors()) {
          assertThat(difference(found, expected, (int) tensor.offset(), (int) tensor.end(), floor))
              .as("%s of %s", tensor.name(), name)
              .isLessThan(10 * ROUNDING);
        }
        assertThat(difference(nd4j.logits(weights, batch), cpu.logits(weights, batch)))
            .as(name)
            .isLessThan(ROUNDING);
      }
      called.addAll(backend.ops.kernels.called());
    }
  }

  @Test
  void everyFamilyHeadAndTuningAgreesAndCallsOnlyTheOperationsThatAreCheckedForCuda()
      throws IOException {
    Set<String> called = new TreeSet<>();
    for (String family : BackendCases.families()) {
      for (TransformerConfig config : cases.all(family)) {
        assertAgrees(config, new Nd4jBackend(config, true), called, batch(config, 35, 1, 7));
      }
    }
    assertThat(called)
        .as("lab/cuda/operations.tsv must list them, and lab/cuda/check-operations must pass")
        .containsExactlyInAnyOrderElementsOf(
            Files.readAllLines(Path.of("../lab/cuda/operations.tsv")).stream()
                .filter(line -> !line.startsWith("#") && !line.contains("HALF")) // only on a GPU
                .map(line -> line.substring(0, line.indexOf('\t', line.indexOf('\t') + 1)))
                .toList());
  }

  /** A GPU has none of oneDNN's operations: it shares the generic ones' checks and shapes. */
  @Test
  void oddBatchesAndSmallChunksAgreeWithAndWithoutOneDnn() {
    boolean before = Nd4j.getEnvironment().helpersAllowed();
    try {
      for (boolean helpers : new boolean[] {false, true}) {
        Nd4j.getEnvironment().allowHelpers(helpers);
        for (TransformerConfig config :
            List.of(
                cases.model("qwen3", LORA, ""),
                cases.model("qwen2", FULL, ""),
                cases.model("gemma3_text", LORA, ""),
                cases.model("roberta", LORA, CLASSES),
                cases.model("bert", FULL, ", objective: regression"))) {
          assertAgrees(
              config,
              new Nd4jBackend(config, true, device -> TensorCores.NONE, /* maxTemporary= */ 300),
              new TreeSet<>(),
              batch(config, 1),
              batch(config, 32, 32),
              batch(config, 2, 70, 9));
        }
      }
    } finally {
      Nd4j.getEnvironment().allowHelpers(before);
    }
  }

  @Test
  void severalMicroBatchesAgreeAlsoWhenOneLongTextMeetsManyShortOnes() {
    int[] lengths = IntStream.range(0, 60).map(i -> i % 29 == 0 ? 150 : 1 + i % 7).toArray();
    for (TransformerConfig config :
        List.of(cases.model("llama", LORA, ""), cases.model("distilbert", LORA, CLASSES))) {
      assertAgrees(config, new Nd4jBackend(config, true), new TreeSet<>(), batch(config, lengths));
    }
  }

  @Test
  void logitsInTheThousandsGiveTheCpusFiniteLoss() {
    for (String head : List.of(CLASSES, ", objective: multi-label" + CLASSES)) {
      TransformerConfig config = cases.model("gpt2", "{kind: head-only}", head);
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      for (int i = 0; i < weights.length; i++) {
        weights[i] *= 3_000;
      }
      TokenBatch batch = batch(config, 5, 6, 7, 8);
      try (FineTuningEngine cpu = new FineTuningEngine(config, BackendKind.CPU, Precision.FLOAT32);
          FineTuningEngine nd4j =
              new FineTuningEngine(config, BackendKind.ND4J, Precision.FLOAT32)) {
        float[] expected = new float[weights.length];
        float[] found = new float[weights.length];
        double loss = cpu.lossAndGradient(weights, batch, expected);
        assertThat(loss).isGreaterThan(200);
        assertThat(nd4j.lossAndGradient(weights, batch, found)).isCloseTo(loss, within(loss / 1e4));
        assertThat(difference(found, expected)).isLessThan(1e-3);
      }
    }
  }

  @Test
  void scoresOnTheDeviceAreThoseOfTheLogitsAndOfEqualOnesTheFirstIsTheAnswer() {
    Random random = new Random(4);
    int[] targets = random.ints(77, 0, 5).toArray();
    float[] values = new float[5 * targets.length];
    for (int i = 0; i < values.length; i++) {
      values[i] = 500 + random.nextInt(3);
    }
    try (Nd4jBackend backend = new Nd4jBackend(cases.model("llama", LORA, ""), false)) {
      Tensor logits = backend.scratch("logits", targets.length, 5);
      backend.write(values, logits);
      List<Boolean> seen = new ArrayList<>();

      backend.score(
          logits,
          targets,
          (row, loss, right) -> {
            List<Double> odds =
                IntStream.range(0, 5).mapToObj(i -> Math.exp(values[5 * row + i])).toList();
            assertThat(loss)
                .isCloseTo(
                    Math.log(odds.stream().reduce(0.0, Double::sum) / odds.get(targets[row])),
                    within(ROUNDING));
            assertThat(right).isEqualTo(odds.indexOf(Collections.max(odds)) == targets[row]);
            seen.add(right);
          });

      assertThat(seen).hasSameSizeAs(targets).contains(true, false);
    }
  }

  /** DP-SGD rests on this: a record's gradient must not depend on the records before it. */
  @Test
  void whatAnEngineDidBeforeChangesNoBit() {
    for (TransformerConfig config :
        List.of(cases.model("qwen3", LORA, ""), cases.model("bert", FULL, CLASSES))) {
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      float[] spoilt = new float[weights.length];
      Arrays.fill(spoilt, Float.NaN);
      try (FineTuningEngine engine =
          new FineTuningEngine(config, BackendKind.ND4J, Precision.FLOAT32)) {
        float[] first = new float[weights.length];
        float[] again = new float[weights.length];
        double loss = engine.lossAndGradient(weights, batch(config, 7, 1, 40), first);
        assertThat(engine.lossAndGradient(spoilt, batch(config, 150, 100), again)).isNaN();
        assertThat(engine.lossAndGradient(weights, batch(config, 7, 1, 40), again)).isEqualTo(loss);
        assertThat(again).isEqualTo(first);
      }
    }
  }

  @Test
  void generationAgreesBeyondTheContextAndThroughBeams() {
    for (String family : FamilyCheckpoints.DECODERS) {
      TransformerConfig config = cases.model(family, family.equals("llama") ? FULL : LORA, "");
      float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
      SplittableRandom random = new SplittableRandom(1);
      int[][] prompts =
          IntStream.of(157, 1, 30)
              .mapToObj(length -> random.ints(length, 0, 256).toArray())
              .toArray(int[][]::new);
      try (DecodingEngine cpu = new FineTunedDecoder(config, weights, 3, true, BackendKind.CPU);
          DecodingEngine nd4j = new FineTunedDecoder(config, weights, 3, true, BackendKind.ND4J)) {
        assertThat(difference(nd4j.prefill(prompts), cpu.prefill(prompts))).isLessThan(ROUNDING);
        for (int step = 0; step < 12; step++) {
          if (step > 8) {
            nd4j.reorder(new int[] {2, 0, 1});
            cpu.reorder(new int[] {2, 0, 1});
          }
          int[] tokens = random.ints(3, 0, 256).toArray();
          assertThat(difference(nd4j.step(tokens), cpu.step(tokens))).isLessThan(ROUNDING);
        }
      }
    }
  }
}
