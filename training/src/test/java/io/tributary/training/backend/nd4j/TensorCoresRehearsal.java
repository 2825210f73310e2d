package io.tributary.training.backend.nd4j;

import static io.tributary.training.backend.BackendCases.CLASSES;
import static io.tributary.training.backend.BackendCases.FULL;
import static io.tributary.training.backend.BackendCases.LORA;
import static io.tributary.training.backend.BackendCases.batch;
import static io.tributary.training.backend.BackendCases.difference;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.BackendCases;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.Matmul;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Transpose;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.finetune.KeptActivations;
import io.tributary.training.pretrained.FamilyCheckpoints;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TensorCoresRehearsal {
  @TempDir static Path directory;
  private static BackendCases cases;

  @BeforeAll
  static void writeCheckpoints() throws IOException {
    cases = new BackendCases(directory);
  }

  @AfterEach
  void reset() {
    StandIn.reset();
  }

  /** Blocks of 300 values split every matrix. */
  @ParameterizedTest
  @CsvSource({"NONE, 1e-4", "BFLOAT16, 0.05", "FLOAT16, 0.005"})
  void gradientsAgreeWithTheCpusUpToTheRoundingOfTheirType(TensorCores cores, double tolerance) {
    for (String family : BackendCases.families()) {
      for (String tuning : List.of(LORA, FULL)) {
        TransformerConfig model =
            cases.model(family, tuning, FamilyCheckpoints.ENCODERS.contains(family) ? CLASSES : "");
        float[] weights = TinyCheckpoints.shaken(model.layout(), 5);
        float[] expected = new float[weights.length];
        float[] found = new float[weights.length];
        TokenBatch batch = batch(model, 35, 1, 7);
        try (FineTuningEngine cpu =
                new FineTuningEngine(model, BackendKind.CPU, Precision.FLOAT32);
            FineTuningEngine gpu =
                new FineTuningEngine(
                    model,
                    new Nd4jBackend(model, true, device -> cores, 300),
                    KeptActivations.ALL)) {
          double loss = cpu.lossAndGradient(weights, batch, expected);

          Map<StandIn, Long> counts =
              StandIn.count(() ->
                  assertThat(gpu.lossAndGradient(weights, batch, found))
                      .isCloseTo(loss, within(tolerance * loss)));

          assertThat(difference(found, expected)).as(family + tuning).isLessThan(tolerance);
          assertThat(counts.get(StandIn.OPERATIONS_IN_16_BITS) == 0)
              .isEqualTo(cores == TensorCores.NONE);
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(floats = {1e-15f, 1e-9f, 1, 1e7f, 1e20f})
  void float16NeitherOverflowsNorLosesSmallGradients(float size) {
    try (Nd4jBackend backend =
        new Nd4jBackend(cases.model("llama", LORA, ""), true, device -> TensorCores.FLOAT16, 300)) {
      Tensor input = backend.scratch("input", 2, 2);
      Tensor matrix = backend.scratch("matrix", 2, 1);
      Tensor output = backend.scratch("output", 2, 1);
      backend.write(new float[] {size, 2 * size, size / 1e6f, 0}, input);
      backend.write(new float[] {3, 4}, matrix);

      backend.linear(List.of(new Matmul(input, matrix, Transpose.NEITHER, 1)), null, output);

      float[] found = backend.transfers.download((Nd4jTensor) output);
      assertThat(found[0] / size).isCloseTo(11, within(0.01f));
      assertThat(found[1] / size * 1e6f).isCloseTo(3, within(0.01f));
    }
  }

  @Test
  void tensorCoresThatMiscomputeAreNotUsed() {
    assertThat(Nd4jBackend.describe(Precision.AUTO)).startsWith("bfloat16");
    assertThat(Nd4jBackend.describe(Precision.FLOAT32)).isEqualTo("float32");
    Device device = Device.open();
    StandIn.SPOIL_16_BITS.set(1);

    assertThat(TensorCoreTrial.run(device)).isEqualTo(TensorCores.NONE);
    device.close();
  }
}
