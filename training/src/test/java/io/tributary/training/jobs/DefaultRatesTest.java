package io.tributary.training.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.ExplainedYaml;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.ToDoubleFunction;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DefaultRatesTest {
  private static final String PRIVATE = "privacy: {protect: record, epsilon: 8, delta: 1.0e-5}";

  @TempDir static Path directory;

  @BeforeAll
  static void writeBases() throws IOException {
    write("large", 16, WeightType.F32, tensor -> 0.19);
    write("small", 16, WeightType.F32, tensor -> 0.02);
    write("wide", 768, WeightType.F16, tensor -> 0.19);
  }

  /** Writes a GPT-2 in which all values of a tensor have one size, and random signs. */
  private static void write(
      String name, int width, WeightType type, ToDoubleFunction<TensorSpec> sizes)
      throws IOException {
    TransformerConfig config =
        new TransformerConfig(256, width, 2, 4, 24, 160)
            .edit()
            .head(HeadRules.languageModel(HeadRules.Kind.CAUSAL_LM, false))
            .build();
    float[] weights =
        new float
            [Math.toIntExact(config.layout().tensors().stream().mapToLong(TensorSpec::size).sum())];
    SplittableRandom random = new SplittableRandom(1);
    for (TensorSpec tensor : config.layout().tensors()) {
      float size = (float) sizes.applyAsDouble(tensor);
      for (int i = 0; i < tensor.size(); i++) {
        weights[Math.toIntExact(tensor.offset() + i)] = random.nextBoolean() ? size : -size;
      }
    }
    Path base = directory.resolve(name);
    ModelExport.plan(name, config, ModelExport.Format.SAFETENSORS, type, base).write(weights, base);
  }

  private static StatedJob stated(String base, String model, String keys) throws IOException {
    return StatedJobs.read(
        Files.writeString(
            directory.resolve("job.yaml"),
            "{name: a, model: {from: %s, %s}, %s}".formatted(base, model, keys)));
  }

  private static JobSpec job(StatedJob stated) {
    return stated.resolve(() -> 3).job();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "''; ''; 0.0015; 0.0002; 0.0003; 0.00004",
        "''; schedule: plain; 0.002; 0.002; 0.0004; 0.0004",
        "''; local: {optimizer: sgd}; 0.3; 0.3; 0.06; 0.06",
        "tuning: {kind: full}; ''; 0.00005; 0.00005; 0.00001; 0.00001",
        "tuning: {kind: head-only}; ''; 0.00005; 0.00005; 0.00001; 0.00001",
        "tuning: {kind: bias-only}; ''; 0.002; 0.002; 0.002; 0.002",
        "tuning: {kind: full}; " + PRIVATE + "; 0.00005; 0.00005; 0.00001; 0.00001",
        "''; " + PRIVATE + "; 0.014; 0.0042; 0.0015; 0.00046",
        "''; server: {optimizer: momentum}, " + PRIVATE + "; 0.02; 0.004; 0.0022; 0.00044",
        "''; local: {steps: 10}, " + PRIVATE + "; 0.003; 0.003; 0.00033; 0.00033"
      })
  void smallWeightsLowerEveryRateOfMatricesAndTheWidthLowersNone(
      String model, String keys, double first, double last, double lowFirst, double lowLast)
      throws IOException {
    assertThat(rates("large", model, keys)).containsExactly(first, last);
    assertThat(rates("wide", model, keys)).containsExactly(first, last);
    assertThat(rates("small", model, keys)).containsExactly(lowFirst, lowLast);
  }

  private static List<Double> rates(String base, String model, String keys) throws IOException {
    LocalTraining local = job(stated(base, model, keys)).local();
    return List.of(local.learningRate(), local.finalLearningRate());
  }

  @Test
  void theSizeIsThatOfMostMatricesWhateverTheVectorsAndEmbeddingsHold() throws IOException {
    SplittableRandom random = new SplittableRandom(7);
    for (int i = 0; i < 8; i++) {
      double size = random.nextInt(10, 100) / (random.nextBoolean() ? 1e3 : 1e4);
      write(
          "random" + i,
          4 * random.nextInt(1, 40),
          random.nextBoolean() ? WeightType.F32 : WeightType.F16,
          tensor ->
              tensor.shape().size() == 2 && !tensor.name().contains("embedding")
                  ? size
                  : random.nextDouble(0, 20));

      assertThat(Objects.requireNonNull(stated("random" + i, "", "").pretrained()).weightSize())
          .isEqualTo(size);
    }
  }

  @Test
  void aBaseOfZerosKeepsTheFullRate() throws IOException {
    write("zeros", 16, WeightType.F32, tensor -> 0);

    assertThat(job(stated("zeros", "", "")).local().learningRate()).isEqualTo(0.0015);
  }

  @Test
  void aStatedRateStaysAndOnlyItsEndFollowsTheBase() throws IOException {
    LocalTraining local =
        job(stated("small", "", "schedule: balanced, local: {learning-rate: 0.001}")).local();

    assertThat(local.learningRate()).isEqualTo(0.001);
    assertThat(local.finalLearningRate()).isEqualTo(0.00004);
  }

  @Test
  void thePrintedJobGivesTheReason() throws IOException {
    StatedJob stated = stated("small", "", "");

    assertThat(ExplainedYaml.of(stated, job(stated)))
        .containsPattern(" learning-rate: .*# .*0.2 times 0.0015, .* small .size 0.02, below 0.1");
  }

  @Test
  void storedKeysGiveTheirRateAgainAlsoIfTheyLackTheSize() throws IOException {
    StatedJob stated = stated("small", "", "");
    assertThat(job(StatedJob.fromJson(stated.toJson(), "stored"))).isEqualTo(job(stated));

    assertThat(withoutSize(stated).learningRate()).isEqualTo(0.0015);
    // 0.014 · (576 / 768)², as release 0.5.0 had it
    assertThat(withoutSize(stated("wide", "", PRIVATE)).learningRate()).isEqualTo(0.0079);
  }

  private static LocalTraining withoutSize(StatedJob stated) {
    String json =
        stated.toJson().replaceFirst("\"weight-size\"\\s*:[^,}]*", "\"weight-size\":null");
    return job(StatedJob.fromJson(json, "stored")).local();
  }

  @Test
  void theBaselinesOfAPrivateJobTrainAtTheRateOfAPlainOne() throws IOException {
    LocalTraining local = SmallSteps.of(job(stated("small", "", PRIVATE))).local();

    assertThat(local.learningRate()).isEqualTo(0.0003);
    assertThat(local.finalLearningRate()).isEqualTo(0.00004);
  }
}
