package io.tributary.training.finetune;

import static io.tributary.training.backend.BackendCases.CLASSES;
import static io.tributary.training.backend.BackendCases.FULL;
import static io.tributary.training.backend.BackendCases.LORA;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.BackendCases;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.cpu.CpuBackend;
import io.tributary.training.backend.nd4j.Nd4jBackend;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.finetune.MemoryNeed.Engine;
import io.tributary.training.pretrained.FamilyCheckpoints;
import io.tributary.training.pretrained.TinyCheckpoints;
import io.tributary.training.pretrained.formats.StoredTypes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.bytedeco.javacpp.Pointer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("slow")
class GradientCheckpointingTest {
  @TempDir static Path directory;
  private static BackendCases cases;

  @BeforeAll
  static void writeCheckpoints() throws IOException {
    cases = new BackendCases(directory);
  }

  private static FineTuningEngine open(
      TransformerConfig config, BackendKind kind, KeptActivations kept) {
    Backend backend =
        kind == BackendKind.CPU
            ? CpuBackend.forTraining(config, Precision.FLOAT32)
            : new Nd4jBackend(config, true);
    return new FineTuningEngine(config, backend, kept);
  }

  private static float[] gradient(FineTuningEngine engine, float[] weights, TokenBatch batch) {
    float[] gradient = new float[weights.length];
    assertThat(engine.lossAndGradient(weights, batch, gradient)).isPositive();
    return gradient;
  }

  @ParameterizedTest
  @EnumSource(BackendKind.class)
  void recomputingChangesNoBitOfTheGradient(BackendKind kind) {
    for (String family : BackendCases.families()) {
      String head = FamilyCheckpoints.ENCODERS.contains(family) ? CLASSES : "";
      for (String tuning : List.of(LORA, FULL)) {
        TransformerConfig config = cases.model(family, tuning, head);
        float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
        TokenBatch batch = BackendCases.batch(config, 70, 1, 9, 9);
        try (FineTuningEngine keeping = open(config, kind, KeptActivations.ALL);
            FineTuningEngine recomputing = open(config, kind, KeptActivations.BLOCK_INPUTS)) {
          assertThat(gradient(recomputing, weights, batch))
              .as("%s, %s", family, tuning)
              .isEqualTo(gradient(keeping, weights, batch));
        }
      }
    }
  }

  @Test
  void packedRecordsOfDpSgdKeepTheirBitsToo() {
    TransformerConfig config = cases.model("qwen2", LORA, "");
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    List<float[]> all = new ArrayList<>();
    for (KeptActivations kept : List.of(KeptActivations.ALL, KeptActivations.BLOCK_INPUTS)) {
      try (FineTuningEngine engine = open(config, BackendKind.CPU, kept)) {
        if (engine.packedRecords(weights).isEmpty()) { // without the Vector API
          all.add(gradient(engine, weights, BackendCases.batch(config, 9)));
          continue;
        }
        PackedRecords records = engine.packedRecords(weights).orElseThrow();
        for (int length : new int[] {9, 40, 2}) {
          assertThat(records.offer(BackendCases.batch(config, length), each -> {})).isTrue();
        }
        records.flush(each -> all.add(each.clone()));
      }
    }
    assertThat(all.subList(all.size() / 2, all.size()).toArray(float[][]::new))
        .isNotEmpty()
        .isDeepEqualTo(all.subList(0, all.size() / 2).toArray(float[][]::new));
  }

  @Test
  void activationsAreRecomputedOnlyWhenTheyWouldNotFit() {
    TransformerConfig config = cases.model("llama", LORA, "");
    StoredTypes types = StoredTypes.of(config);
    long keeping = MemoryNeed.of(config, types, Engine.ND4J_GPU, Long.MAX_VALUE).gpuBytes();
    assertThat(MemoryNeed.keptActivations(config, types, Engine.ND4J_GPU, keeping))
        .isEqualTo(KeptActivations.ALL);
    assertThat(MemoryNeed.keptActivations(config, types, Engine.ND4J_GPU, keeping - 1))
        .isEqualTo(KeptActivations.BLOCK_INPUTS);
    MemoryNeed recomputing = MemoryNeed.of(config, types, Engine.ND4J_GPU, keeping - 1);
    assertThat(recomputing.objection()).isEmpty();
    assertThat(recomputing.recomputes(config, types)).isTrue();
    assertThat(recomputing.onGpuOf(recomputing.gpuBytes() - 1).objection().orElseThrow())
        .contains("the GPU has");
  }

  @Test
  void aDeepModelTakesLessThanHalfTheMemoryAndStaysWithinItsEstimate() throws IOException {
    TransformerConfig config =
        cases.model(
            FamilyCheckpoints.write("qwen3", 24, directory.resolve("deep")),
            "{kind: lora, rank: 1}",
            "");
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    TokenBatch batch = BackendCases.batch(config, 150, 149, 148, 60);
    List<Long> taken = new ArrayList<>();
    for (KeptActivations kept : List.of(KeptActivations.ALL, KeptActivations.BLOCK_INPUTS)) {
      try (FineTuningEngine engine = open(config, BackendKind.CPU, kept)) {
        long before = Pointer.totalBytes();
        gradient(engine, weights, batch);
        taken.add(Pointer.totalBytes() - before);
        assertThat(taken.get(taken.size() - 1))
            .isLessThan(
                new StepSizes(config, BackendKind.CPU).activationValues(kept) * Float.BYTES);
      }
    }
    assertThat(taken.get(1)).isLessThan(taken.get(0) / 2);
  }
}
