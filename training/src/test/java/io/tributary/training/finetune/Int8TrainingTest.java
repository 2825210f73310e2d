package io.tributary.training.finetune;

import static io.tributary.training.backend.BackendCases.CLASSES;
import static io.tributary.training.backend.BackendCases.FULL;
import static io.tributary.training.backend.BackendCases.LORA;
import static io.tributary.training.backend.BackendCases.batch;
import static io.tributary.training.backend.BackendCases.difference;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.runtime.MemoryLimits;
import io.tributary.training.backend.BackendCases;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.cpu.CpuBackend;
import io.tributary.training.backend.cpu.Processor;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.kernels.Simd;
import io.tributary.training.pretrained.TinyCheckpoints;
import io.tributary.training.pretrained.formats.StoredTypes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.bytedeco.javacpp.Pointer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class Int8TrainingTest {
  @TempDir static Path directory;
  private static BackendCases cases;

  @BeforeAll
  static void writeCheckpoints() throws IOException {
    assumeTrue(Processor.hasOneDnn(), "int8 needs oneDNN");
    cases = new BackendCases(directory);
  }

  private static float[] gradient(FineTuningEngine engine, float[] weights, TokenBatch batch) {
    float[] gradient = new float[weights.length];
    assertThat(engine.lossAndGradient(weights, batch, gradient)).isPositive();
    return gradient;
  }

  @Test
  void onlyGradientsThroughFrozenBlocksAreRoundedAndLittleMemoryChangesNoBit() {
    for (String family : BackendCases.families()) {
      for (String tuning : List.of(LORA, FULL, "{kind: head-only}")) {
        TransformerConfig model =
            cases.model(family, tuning, family.equals("granite") ? "" : CLASSES);
        float[] weights = TinyCheckpoints.shaken(model.layout(), 5);
        TokenBatch batch = batch(model, 35, 1, 7);
        try (FineTuningEngine exact =
                new FineTuningEngine(model, BackendKind.CPU, Precision.FLOAT32);
            FineTuningEngine int8 = new FineTuningEngine(model, BackendKind.CPU, Precision.INT8);
            FineTuningEngine cramped =
                new FineTuningEngine(
                    model,
                    CpuBackend.forTraining(model, Precision.INT8),
                    KeptActivations.BLOCK_INPUTS)) {
          float[] rounded = gradient(int8, weights, batch);

          double difference = difference(rounded, gradient(exact, weights, batch));
          assertThat(difference > 0).as(family + tuning).isEqualTo(tuning.equals(LORA));
          assertThat(difference).as(family).isLessThan(0.3); // a cosine above 0.95
          assertThat(gradient(cramped, weights, batch)).isEqualTo(rounded);
          assertThat(int8.logits(weights, batch)).isEqualTo(exact.logits(weights, batch));
          assertThat(int8.vectors(weights, batch, model.width()))
              .containsExactlyElementsOf(exact.vectors(weights, batch, model.width()));
        }
      }
    }
  }

  /** As narrow as a model can be for which {@code auto} takes int8. */
  private static TransformerConfig wide(String tuning) throws IOException {
    Path files = directory.resolve("wide");
    if (Files.notExists(files)) {
      TransformerConfig base = new TransformerConfig(256, 256, 4, 4, 1024, 160);
      ModelExport.plan("wide", base, ModelExport.Format.SAFETENSORS, WeightType.F32, files)
          .write(InitialWeights.create(base.layout(), 1), files);
    }
    return cases.model(files, tuning, "");
  }

  private static float[] gradient(TransformerConfig model, Precision precision) {
    try (FineTuningEngine engine = new FineTuningEngine(model, BackendKind.CPU, precision)) {
      return gradient(engine, TinyCheckpoints.shaken(model.layout(), 5), batch(model, 9));
    }
  }

  @Test
  void autoTakesInt8ForLoraOnAWideModelAndSaysSoButNotInAJobFromBeforeInt8() throws IOException {
    assumeTrue(Simd.available(), "auto takes int8 only with the vector kernels");
    TransformerConfig wide = wide(LORA);
    TransformerConfig narrow = cases.model("bert", LORA, CLASSES);

    assertThat(gradient(wide, Precision.AUTO))
        .isNotEqualTo(gradient(wide, Precision.AUTO_WITHOUT_INT8));
    assertThat(Processor.describe(Precision.AUTO, wide)).contains("int8");
    assertThat(Processor.describe(Precision.AUTO_WITHOUT_INT8, wide)).doesNotContain("int8");
    assertThat(Processor.describe(Precision.AUTO, wide(FULL))).doesNotContain("int8");
    assertThat(Processor.describe(Precision.AUTO, narrow)).endsWith(", float32");
    assertThat(gradient(narrow, Precision.AUTO)).isEqualTo(gradient(narrow, Precision.FLOAT32));
  }

  @Test
  void theEstimateCoversTheInt8CopyAndAModelThatJustFitsGoesWithoutIt() throws IOException {
    TransformerConfig model = wide(LORA);
    MemoryNeed plain = MemoryNeed.of(model, StoredTypes.of(model), MemoryNeed.Engine.DL4J, 0);
    MemoryNeed roomy = plain.withInt8Copy(model, Precision.INT8, 1);
    long fitted = plain.sharedBytes() + plain.nativeBytes();
    MemoryLimits tight = new MemoryLimits(1L << 32, 1L << 30, fitted);

    assertThat(roomy.sharedBytes() - plain.sharedBytes()).isEqualTo(4 * 12 * 256 * 256);
    assertThat(plain.objection(1, tight)).isEmpty();
    assertThat(plain.withInt8Copy(model, Precision.INT8, 1, tight)).isEqualTo(plain);
    assertThat(
            bytesOfAStep(model, () -> new FineTuningEngine(model, BackendKind.CPU, Precision.INT8)))
        .isBetween(roomy.sharedBytes(), roomy.sharedBytes() + roomy.nativeBytes());
    assertThat(
            bytesOfAStep(
                model,
                () ->
                    new FineTuningEngine(
                        model, CpuBackend.forTraining(model, Precision.INT8), KeptActivations.ALL)))
        .isLessThan(fitted);
  }

  private static long bytesOfAStep(TransformerConfig model, Supplier<FineTuningEngine> open) {
    long before = Pointer.totalBytes();
    try (FineTuningEngine engine = open.get()) {
      gradient(engine, TinyCheckpoints.shaken(model.layout(), 5), batch(model, 150, 150, 150, 62));
      return Pointer.totalBytes() - before;
    }
  }

  private static float[] packedGradient(
      TransformerConfig model, Precision precision, int place, int... lengths) {
    List<float[]> gradients = new ArrayList<>();
    try (FineTuningEngine engine = new FineTuningEngine(model, BackendKind.CPU, precision)) {
      PackedRecords records =
          engine.packedRecords(TinyCheckpoints.shaken(model.layout(), 5)).orElseThrow();
      for (int length : lengths) {
        assertThat(records.offer(batch(model, length), each -> gradients.add(each.clone())))
            .isTrue();
      }
      records.flush(each -> gradients.add(each.clone()));
    }
    return gradients.get(place);
  }

  @Test
  void aRecordsGradientForDpSgdDoesNotDependOnItsBatchToTheLastBit() {
    for (TransformerConfig model :
        List.of(cases.model("qwen3", LORA, ""), cases.model("bert", LORA, CLASSES))) {
      assertThat(packedGradient(model, Precision.INT8, 0, 13))
          .isEqualTo(packedGradient(model, Precision.INT8, 0, 13, 64, 2))
          .isEqualTo(packedGradient(model, Precision.INT8, 3, 1, 50, 7, 13, 33))
          .isNotEqualTo(packedGradient(model, Precision.FLOAT32, 0, 13));
    }
  }
}
