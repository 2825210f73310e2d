package io.tributary.training;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.privacy.NoisySum;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.BatchImage;
import io.tributary.training.engine.ClassWeights;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.frozen.FrozenHead;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.TinyCheckpoints;
import io.tributary.training.torch.LocalTorch;
import io.tributary.training.torch.TorchEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Class weights mean for texts and images what they mean for tables, on every engine. */
@Tag("slow")
class ClassWeightsTest {
  private static final String PYTHON = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
  private static final String SCRATCH =
      "preset: gpt-tiny, stack: encoder, head: {kind: classification}, width: 8, layers: 1,"
          + " heads: 2, feed-forward-width: 8, context-length: 8";
  private static final String CLASSES = "data: {classes: [z, a, m]}";
  private static final String WEIGHTED = ", class-weights: {z: 2, m: 4}";
  private static final int[] LABELS = {2, 0, 0, 1, 2};
  private static final int[] WEIGHTS = {4, 2, 2, 1, 4};

  @TempDir static Path directory;

  @BeforeAll
  static void writeCheckpoint() throws IOException {
    TinyCheckpoints.write("bert", directory.resolve("bert"));
  }

  @AfterAll
  static void forgetPython() {
    System.clearProperty("tributary.python");
  }

  /** Its one step of rate 1 subtracts the gradient. */
  private static JobSpec job(String model, String tuning, String keys, String weights) {
    String from =
        switch (model) {
          case "scratch" -> SCRATCH;
          case "images" ->
              "from: '" + Path.of("../cli/src/test/resources/vision/dinov2").toAbsolutePath() + "'";
          default -> "from: bert, context-length: 8";
        };
    return JobFiles.fromYaml(
        """
        {name: a, rounds: 1, round: {cohort: 1}, model: {%s, tuning: {kind: %s}}, %s,
         local: {optimizer: sgd, learning-rate: 1, weight-decay: 0, gradient-clipping-norm: 1.0e9,
                 batch-size: 16, epochs: 1%s}}
        """
            .formatted(from, tuning, keys, weights),
        directory,
        "the job");
  }

  private static TrainingEngine engine(String kind) {
    TrainingEngine engine = new TrainingEngine();
    if (kind.equals("PYTORCH")) {
      assumeTrue(PYTHON != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with transformers");
      System.setProperty("tributary.python", PYTHON);
      engine.computeWith((model, size, trains) ->
          new TorchEngine(LocalTorch.runtime(), (TransformerConfig) model, trains));
    } else {
      engine.computeWith((model, size, trains) ->
          ModelEngines.dl4j(model, size, trains, Precision.FLOAT32, BackendKind.valueOf(kind)));
    }
    return engine;
  }

  @ParameterizedTest
  @CsvSource({
    "scratch, full, CPU",
    "scratch, head-only, CPU",
    "texts, head-only, CPU",
    "texts, lora, CPU",
    "texts, full, CPU",
    "texts, lora, ND4J",
    "texts, lora, PYTORCH",
    "tags, lora, CPU",
    "tags, full, ND4J",
    "tags, lora, PYTORCH",
    "images, head-only, CPU",
    "images, lora, CPU",
    "images, full, ND4J",
    "images, head-only, PYTORCH",
    "images, full, PYTORCH"
  })
  void aWeightCountsAsSoManyCopiesOfARecordButNotInValidation(
      String model, String tuning, String kind) {
    boolean tags = model.equals("tags");
    String data = tags ? "data: {entities: [PER]}" : CLASSES;
    JobSpec plain = job(model, tuning, data, "");
    JobSpec weighted =
        job(model, tuning, data, tags ? ", class-weights: {O: 2, I-PER: 4}" : WEIGHTED);
    float[] start = TinyCheckpoints.shaken(plain.modelConfig().layout(), 5);
    Records once = new Records(plain, IntStream.range(0, 5));
    Records copies =
        new Records(
            plain,
            IntStream.range(0, 5).flatMap(i -> IntStream.generate(() -> i).limit(WEIGHTS[i])));
    double more = (double) copies.count() / once.count();
    try (TrainingEngine engine = engine(kind)) {
      TrainingResult found =
          engine
              .use(weighted)
              .train(start, once, weighted.local(), 1, 0, TrainingProgress.NONE, () -> {});
      TrainingResult expected =
          engine
              .use(plain)
              .train(start, copies, plain.local(), more, 0, TrainingProgress.NONE, () -> {});
      assertThat(found.meanLoss()).isCloseTo(more * expected.meanLoss(), within(1e-4));
      assertThat(distance(found.parameters(), expected.parameters()))
          .isLessThan(1e-4 * distance(start, expected.parameters()));
      if (!tags) {
        assertThat(engine.use(weighted).evaluate(start, once, done -> {}, () -> {}))
            .isEqualTo(engine.use(plain).evaluate(start, once, done -> {}, () -> {}));
      }
    }
  }

  private static double distance(float[] a, float[] b) {
    return Math.sqrt(IntStream.range(0, a.length).mapToDouble(i -> Math.pow(a[i] - b[i], 2)).sum());
  }

  @ParameterizedTest
  @CsvSource({
    "scratch, full, CPU",
    "scratch, head-only, CPU",
    "texts, lora, CPU",
    "texts, full, ND4J",
    "texts, lora, PYTORCH",
    "images, head-only, CPU",
    "images, lora, CPU"
  })
  void dpSgdMultipliesTheClippedGradientByTheShareOfTheGreatestWeight(
      String model, String tuning, String kind) {
    JobSpec plain = job(model, tuning, CLASSES, "");
    try (TrainingEngine engine = engine(kind)) {
      double[] expected = new double[plain.modelConfig().layout().trainableCount()];
      for (int record = 0; record < 5; record++) {
        double share = WEIGHTS[record] / 4.0;
        double[] alone = clipped(engine, plain, record);
        assertThat(Arrays.stream(alone).map(x -> x * x).sum()).isStrictlyBetween(0.0, 1.0);
        Arrays.setAll(expected, i -> expected[i] + share * alone[i]);
      }
      assertThat(clipped(engine, job(model, tuning, CLASSES, WEIGHTED), 0, 1, 2, 3, 4))
          .containsExactly(expected, within(1e-12));
    }
  }

  private static double[] clipped(TrainingEngine engine, JobSpec job, int... records) {
    float[] start = TinyCheckpoints.shaken(job.modelConfig().layout(), 5);
    RecordModel model = engine.use(job).byRecord(start, new Records(job, IntStream.range(0, 5)));
    NoisySum sum = new NoisySum(model.layout().trainableCount(), 1, 1);
    for (int record : records) {
      model.offerGradient(record, new SplittableRandom(0), sum);
    }
    model.flush(sum);
    return sum.exact();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "objective: multi-label, " + CLASSES + " | the objective is multi-label",
        "objective: regression | the objective is regression",
        "data: {classes: [z, a]} | names [m, z] but the classes are [z, a]",
        "data: {entities: [PER]}, privacy: {protect: record, epsilon: 3, delta: 1.0e-5} | many classes"
      })
  void weightsThatCannotActAreRefused(String keys, String reason) {
    assertThatThrownBy(() -> job("texts", "lora", keys, WEIGHTED))
        .hasMessageContainingAll("local.class-weights", reason);
  }

  @Test
  void theHeadOnCachedImagesTakesTheStepOfTheWholeModel() {
    JobSpec job = job("images", "head-only", CLASSES, WEIGHTED);
    TextModelConfig model = job.model().textConfig();
    float[] start = TinyCheckpoints.shaken(model.layout(), 5);
    Records images = new Records(job, IntStream.range(0, 5));
    TokenBatch batch = TokenBatch.of(model, 5);
    batch.setClassWeights(new ClassWeights(List.of(2.0, 1.0, 4.0)));
    IntStream.range(0, 5).forEach(i -> images.fill(i, batch, i));
    float[] gradient = new float[start.length];
    assertThat(FrozenHead.serves(model)).isTrue();
    try (LanguageModelEngine whole = ModelEngines.open(model, 5, true);
        TrainingEngine engine = new TrainingEngine().use(job)) {
      TrainingResult found =
          engine.train(start, images, job.local(), 1, 0, TrainingProgress.NONE, () -> {});
      assertThat(found.meanLoss())
          .isCloseTo(whole.lossAndGradient(start, batch, gradient), within(1e-5));
      assertThat(model.layout().trainableDelta(found.parameters(), start))
          .containsExactly(gradient, within(1e-5f));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "local: {} | 1",
        "local: {class-weights: {m: 9}} | Infinity",
        "local: {class-weights: {m: 9}}, privacy: {protect: record, epsilon: 3, delta: 1.0e-5} | Infinity",
        "local: {class-weights: {m: 9}, gradient-clipping-norm: 2} | 2"
      })
  void aPretrainedModelWithWeightsClipsItsBatchesOnlyIfTheJobSaysSo(String keys, double norm) {
    JobSpec job =
        JobFiles.fromYaml(
            "{name: a, rounds: 1, model: {from: bert}, %s, %s}".formatted(CLASSES, keys),
            directory,
            "the job");
    assertThat(JobSpec.fromJson(job.toJson()).local().gradientClippingNorm()).isEqualTo(norm);
  }

  /** Invented texts or images, each of which follows from its number. */
  private static final class Records implements ExampleSource, Examples, RecordExamples {
    private final TextModelConfig model;
    private final int[] numbers;

    Records(JobSpec job, IntStream numbers) {
      this.model = job.model().textConfig();
      this.numbers = numbers.toArray();
    }

    @Override
    public void fill(int index, TokenBatch batch, int sequence) {
      int number = numbers[index];
      SplittableRandom random = new SplittableRandom(number);
      if (VisionRules.of(model).isPresent()) {
        float[] pixels = new float[model.base().vision().size().values()];
        IntStream.range(0, pixels.length).forEach(i -> pixels[i] = random.nextFloat(-1, 1));
        batch.setImage(sequence, new BatchImage(() -> pixels, (long) number));
      } else {
        IntStream.range(0, 3 + number)
            .forEach(i -> batch.setInput(sequence, i, random.nextInt(256)));
      }
      if (model.head().perToken()) {
        batch.setTarget(sequence, 1, LABELS[number]);
        batch.setTarget(sequence, 2, LABELS[number]);
      } else {
        batch.setLabel(sequence, LABELS[number]);
      }
    }

    @Override
    public void fill(
        int index, boolean whole, RandomGenerator random, TokenBatch one, Runnable filled) {
      fill(index, one, 0);
      filled.run();
    }

    @Override
    public boolean isUsable(int index) {
      return true;
    }

    @Override
    public int count() {
      return numbers.length;
    }

    @Override
    public int contextLength() {
      return model.contextLength();
    }

    @Override
    public int trainingCount() {
      return count();
    }

    @Override
    public Examples training(long seed, int epoch) {
      return this;
    }

    @Override
    public Examples heldOut() {
      return this;
    }

    @Override
    public long heldOutTargets() {
      return count();
    }
  }
}
