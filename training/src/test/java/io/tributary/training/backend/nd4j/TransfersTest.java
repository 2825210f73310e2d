package io.tributary.training.backend.nd4j;

import static io.tributary.training.backend.BackendCases.CLASSES;
import static io.tributary.training.backend.BackendCases.FULL;
import static io.tributary.training.backend.BackendCases.LORA;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.BackendCases;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.finetune.KeptActivations;
import io.tributary.training.pretrained.FamilyCheckpoints;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What would cross the bus of a GPU. The module rules in {@code lab} see to it that no class but
 * {@link Transfers} can read or write an array's values, so that it counts them all.
 */
@Tag("slow")
class TransfersTest {
  @TempDir Path directory;

  private record Counts(long transfers, long operations) {}

  /** Of the second step: the first uploads the constants too. */
  private static Counts ofStep(TransformerConfig config, KeptActivations kept) {
    Nd4jBackend backend = new Nd4jBackend(config, true);
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    TokenBatch batch = BackendCases.batch(config, 40, 3, 17);
    try (FineTuningEngine engine = new FineTuningEngine(config, backend, kept)) {
      assertThat(engine.lossAndGradient(weights, batch, new float[weights.length])).isPositive();
      Counts before = new Counts(backend.transfers.count(), backend.ops.kernels.count());
      assertThat(engine.lossAndGradient(weights, batch, new float[weights.length])).isPositive();
      return new Counts(
          backend.transfers.count() - before.transfers,
          backend.ops.kernels.count() - before.operations);
    }
  }

  @Test
  void aStepHasAsFewTransfersWithEightLayersAsWithTwo() throws IOException {
    BackendCases cases = new BackendCases(directory);
    for (String family : List.of("qwen3", "bert")) {
      Path shallow = FamilyCheckpoints.write(family, 2, directory.resolve(family + 2));
      Path deep = FamilyCheckpoints.write(family, 8, directory.resolve(family + 8));
      String head = family.equals("bert") ? CLASSES : "";
      for (String tuning : List.of(LORA, FULL)) {
        Counts few = ofStep(cases.model(shallow, tuning, head), KeptActivations.ALL);
        assertThat(few.transfers).isBetween(4L, 20L);
        for (KeptActivations kept : List.of(KeptActivations.ALL, KeptActivations.BLOCK_INPUTS)) {
          Counts many = ofStep(cases.model(deep, tuning, head), kept);
          assertThat(many.operations).isGreaterThan(3 * few.operations);
          assertThat(many.transfers)
              .as("%s, %s, %s", family, tuning, kept)
              .isEqualTo(few.transfers);
        }
      }
    }
  }
}
