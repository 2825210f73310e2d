package io.tributary.client.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskCancelledException;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.training.GpuCard;
import io.tributary.training.TrainingEngine;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The PyTorch engine against the site's own, which is the reference. */
@Tag("slow")
class TorchTrainerTest {
  private static final String PYTHON =
      System.getenv().getOrDefault("TRIBUTARY_TEST_PYTHON", "/usr/bin/python3");
  private static final String DEVICE = System.getenv().getOrDefault("TRIBUTARY_TEST_DEVICE", "cpu");
  private static final Path EXAMPLES = Path.of("..", "examples").toAbsolutePath().normalize();
  private static final SiteName NORTH = new SiteName("north");
  private static final String SMALL =
      "width: 16, layers: 2, heads: 4, feed-forward-width: 24, context-length: 48";
  private static final String PICTURES =
      "data: {image: {width: 12, height: 10, channels: 3}, label: {classes: [clear, spot]}}";
  private static final String MESSAGES = "data: {label: {classes: [visit, bill]}}";

  /** One step whose update is minus the gradient, with no rounding to speak of. */
  private static final String GRADIENT =
      "local: {optimizer: sgd, learning-rate: 10, weight-decay: 0, gradient-clipping-norm: none,"
          + " batch-size: 3, steps: 1}";

  private static final TaskControl UNWATCHED = watched(done -> {});
  private static final TrainingEngine ENGINE = new TrainingEngine();

  /** By their data. Each process takes seconds to start. */
  private static final Map<String, LocalTrainer> TORCH = new HashMap<>();

  private static Boolean installed;

  @TempDir static Path directory;

  @AfterAll
  static void close() {
    TORCH.values().forEach(LocalTrainer::close);
    ENGINE.close();
  }

  private static TaskControl watched(LongConsumer progress) {
    return new TaskControl() {
      @Override
      public void progress(long done, long total) {
        progress.accept(done);
      }

      @Override
      public void checkNotCancelled() {}
    };
  }

  private static JobSpec job(String... lines) {
    String text = String.join("\n", lines).replace("SMALL", SMALL);
    return JobSpec.fromYaml("name: both\nseed: 5\nrounds: 2\nround: {cohort: 1}\n" + text);
  }

  private static <T> T read(String yaml, Class<T> type) {
    return ConfigReader.readYamlText(yaml.getBytes(StandardCharsets.UTF_8), type, "the test");
  }

  private static String kindOfData(JobSpec job) {
    if (job.data().image() != null) {
      return "pictures";
    }
    return job.model().textConfig().head().languageModel() ? "text" : "labels";
  }

  private static ModelTrainer reference(JobSpec job) {
    String source =
        switch (kindOfData(job)) {
          case "pictures" ->
              "{path: %s/pictures/north, format: images, resize: {width: 12, height: 10}}";
          case "labels" -> "{path: %s/messages/north.csv, format: csv, text: text, label: topic}";
          default -> "{path: %s/../LICENSE}";
        };
    return new ModelTrainer(
        ENGINE, SiteData.read(read(source.formatted(EXAMPLES), DataSource.class), null));
  }

  private static void assumeInstalled() {
    if (installed == null) {
      try {
        installed = new ProcessBuilder(PYTHON, "-c", "import torch").start().waitFor() == 0;
      } catch (IOException | InterruptedException e) {
        installed = false;
      }
    }
    assumeTrue(installed, PYTHON + " has no PyTorch: name another in TRIBUTARY_TEST_PYTHON");
  }

  private static LocalTrainer open(JobSpec job, String more) {
    assumeInstalled();
    Path own = directory.resolve(kindOfData(job) + more.hashCode());
    return TorchTrainer.choose(rules(more), reference(job), 1, own);
  }

  private static EngineRules rules(String more) {
    String keys = "{kind: pytorch, python: %s, device: \"%s\"%s}".formatted(PYTHON, DEVICE, more);
    return read(keys, EngineRules.class);
  }

  private static LocalTrainer torch(JobSpec job) {
    return TORCH.computeIfAbsent(kindOfData(job), kind -> open(job, ""));
  }

  /** No tensor is all zeros or ones, or an error in its use would not show. */
  private static float[] weights(JobSpec job) {
    float[] weights = InitialWeights.create(job.modelConfig().layout(), 9);
    Random random = new Random(1);
    for (int i = 0; i < weights.length; i++) {
      weights[i] += (float) (0.03 * random.nextGaussian());
    }
    return weights;
  }

  private static LocalUpdate train(LocalTrainer trainer, JobSpec job) {
    return trainer.train(new TrainingTask(job, 1, NORTH, weights(job)), UNWATCHED);
  }

  /** The norm of the difference, as a share of the norm of what is expected. */
  private static double distance(float[] found, float[] expected, int from, int to) {
    double difference = 0;
    double norm = 0;
    for (int i = from; i < to; i++) {
      difference += Math.pow(found[i] - expected[i], 2);
      norm += Math.pow(expected[i], 2);
    }
    return Math.sqrt(difference / norm);
  }

  private static double distance(LocalUpdate found, LocalUpdate expected) {
    return distance(found.delta(), expected.delta(), 0, expected.delta().length);
  }

  private static void requireSameGradients(JobSpec job) {
    LocalUpdate found = train(torch(job), job);
    LocalUpdate expected = train(reference(job), job);
    int from = 0;
    double worst = 0;
    for (TensorSpec tensor : job.modelConfig().layout().trainableTensors()) {
      double distance = distance(found.delta(), expected.delta(), from, from + tensor.size());
      assertThat(distance).as(tensor.name()).isLessThan(1e-4);
      worst = Math.max(worst, distance);
      from += tensor.size();
    }
    System.out.println("largest relative difference of a tensor's gradient: " + worst);
    assertThat(found.delta()).hasSize(from);
    assertThat(found.exampleCount()).isEqualTo(expected.exampleCount());
    assertThat(found.metrics().keySet()).isEqualTo(expected.metrics().keySet());
    expected
        .metrics()
        .forEach(
            (name, value) -> assertThat(found.metrics().get(name)).isCloseTo(value, within(1e-4)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "model: {preset: shakespeare-tiny, SMALL} |",
        "model: {preset: llama-tiny, SMALL, position: {kind: rotary, scaling: ntk, factor: 2}} |",
        "model: {SMALL, head: {tied: false}, tuning: {kind: lora, rank: 2, targets: [head, attention.input, feedforward.output]}} |",
        "model: {preset: bert-minilm, SMALL, vocabulary-size: 260, tokenizer: bytes} |",
        "model: {SMALL, stack: encoder, norm: {place: after}, tuning: {kind: bias-only}} | "
            + MESSAGES,
        "model: {SMALL, stack: encoder, head: {kind: classification, pooling: first}, tuning: {kind: head-only}} | "
            + MESSAGES,
        "model: {SMALL, position: {kind: none}, attention: {kind: multi-query, tile-length: 16}, head: {kind: classification}} | "
            + MESSAGES,
        "model: {network: [{kind: convolution, width: 3}, {kind: tanh}, {kind: dropout, rate: 0.2}, {kind: pooling, size: 3},"
            + " {kind: flatten}, {kind: dense, width: 9}, {kind: layer-norm}, {kind: sigmoid}, {kind: dropout, rate: 0.3}]} | "
            + PICTURES,
      })
  void gradientsAndScoresAreThoseOfTheReference(String model, String data) {
    JobSpec job = job(model, data == null ? "" : data, GRADIENT);
    requireSameGradients(job);
    EvaluationTask task = new EvaluationTask(job, 1, weights(job));
    LocalEvaluation found = torch(job).evaluate(task, UNWATCHED);
    LocalEvaluation expected = reference(job).evaluate(task, UNWATCHED);
    assertThat(found.exampleCount()).isEqualTo(expected.exampleCount());
    assertThat(found.lossTotal() / expected.lossTotal()).isCloseTo(1, within(1e-5));
    assertThat(found.answers().counts()).isEqualTo(expected.answers().counts());
  }

  @Test
  @Tag("heavy")
  void gradientsOfEachPresetWithEachTuningAreThoseOfTheReference() {
    requireSameGradients(job("model: {preset: cnn}", PICTURES, GRADIENT));
    for (String preset : List.of("shakespeare-tiny", "llama-tiny", "bert-minilm")) {
      requireSameGradientsWithEachTuning(preset + ", SMALL, vocabulary-size: 260");
    }
  }

  @Tag("heavy")
  @ParameterizedTest
  @CsvSource({"shakespeare-tiny", "gpt-small", "llama-tiny", "bert-minilm"})
  void soTheyAreAtThePresetsOwnSize(String preset) {
    requireSameGradientsWithEachTuning(preset);
  }

  private static void requireSameGradientsWithEachTuning(String preset) {
    String model = "model: {preset: " + preset + ", tokenizer: bytes, ";
    for (String tuning :
        List.of(
            "tuning: {kind: full}",
            "tuning: {freeze-embeddings: true}",
            "tuning: {kind: lora, rank: 4}",
            "tuning: {kind: bias-only}, biases: true")) {
      requireSameGradients(job(model + tuning + "}", GRADIENT));
    }
    for (String kind : List.of("full", "head-only")) {
      requireSameGradients(
          job(
              model + "head: {kind: classification}, tuning: {kind: " + kind + "}}",
              MESSAGES,
              GRADIENT));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "model: {preset: llama-tiny, SMALL} | | batch-size: 7, epochs: 1, weight-decay: 0.5, learning-rate: 0.001",
        "model: {SMALL} | | batch-size: 1, steps: 300, optimizer: sgd, learning-rate: 0.01, gradient-clipping-norm: 0.5",
        "model: {preset: cnn, width: 8} | "
            + PICTURES
            + " | batch-size: 7, epochs: 2, optimizer: sgd, learning-rate: 0.003, class-weights: {spot: 3}",
        "model: {SMALL, stack: encoder, head: {kind: classification}} | "
            + MESSAGES
            + " | batch-size: 7, steps: 5, optimizer: sgd, learning-rate: 0.01, class-weights: {bill: 3}",
      })
  void aWholeTaskWithProximalTermAndCorrectionGivesTheSameUpdate(
      String model, String data, String local) {
    JobSpec job = job(model, data == null ? "" : data, "local: {proximal-mu: 0.5, " + local + "}");
    float[] correction = weights(job);
    for (int i = 0; i < correction.length; i++) {
      correction[i] /= 50;
    }
    float[] weights = weights(job);
    TrainingTask task = new TrainingTask(job, 2, NORTH, weights, correction);
    LocalUpdate found = torch(job).train(task, UNWATCHED);
    assertThat(weights).as("algorithms read them again").isEqualTo(weights(job));
    assertThat(distance(found, reference(job).train(task, UNWATCHED))).isLessThan(1e-3);
  }

  @Test
  void aTaskThatIsCancelledOrDivergesLeavesNothingForTheNext() {
    JobSpec job = job("model: {SMALL}", "local: {learning-rate: 0.01, batch-size: 2, steps: 3}");
    LocalUpdate first = train(torch(job), job);
    JobSpec endless = job.withLocal(job.local().withSteps(10_000_000));
    TaskControl cancels =
        watched(done -> {
          if (done > 0) {
            throw new TaskCancelledException("the test's task");
          }
        });
    assertThatThrownBy(
            () -> torch(job).train(new TrainingTask(endless, 1, NORTH, weights(job)), cancels))
        .isInstanceOf(TaskCancelledException.class);
    float[] broken = weights(job);
    broken[broken.length - 1] = Float.NaN;
    assertThatThrownBy(
            () -> torch(job).train(new TrainingTask(endless, 1, NORTH, broken), UNWATCHED))
        .isInstanceOf(TaskRefusedException.class)
        .hasMessageContaining("training diverged");
    assertThat(distance(train(torch(job), job), first))
        .isLessThan(DEVICE.equals("cpu") ? 1e-30 : 1e-2);
  }

  @Test
  @Tag("heavy")
  void aProcessThatIsKilledCostsNoTaskAndProgressNeverFalls() {
    JobSpec job = job("model: {SMALL}", "local: {learning-rate: 0.01, batch-size: 1, steps: 300}");
    LocalUpdate undisturbed = train(torch(job), job);
    List<Long> counts = new ArrayList<>();
    String home = directory.resolve(kindOfData(job) + 0).toString();
    TaskControl kills =
        watched(done -> {
          if (done > 0 && counts.add(done) && counts.size() == 1) {
            // The site sends at most 256 batches ahead, so the task cannot be over.
            ProcessHandle.current()
                .children()
                .filter(child -> environmentOf(child).contains(home))
                .forEach(child -> killed += child.destroyForcibly() ? 1 : 0);
          }
        });
    assumeTrue(Files.isDirectory(Path.of("/proc/self")), "it finds the process in /proc");
    LocalUpdate found = torch(job).train(new TrainingTask(job, 1, NORTH, weights(job)), kills);
    assertThat(distance(found, undisturbed)).isLessThan(DEVICE.equals("cpu") ? 1e-30 : 1e-2);
    assertThat(counts).isSorted();
    assertThat(killed).isPositive();
  }

  private int killed;

  private static String environmentOf(ProcessHandle process) {
    try {
      Path file = Path.of("/proc", Long.toString(process.pid()), "environ");
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return ""; // it has ended
    }
  }

  @Test
  @Tag("heavy")
  void bf16AndCompiledCodeStayNearTheReference() {
    for (JobSpec job :
        List.of(
            job("model: {preset: llama-tiny, SMALL}", GRADIENT),
            job("model: {SMALL, stack: encoder}", MESSAGES, GRADIENT),
            job("model: {preset: cnn, width: 8}", PICTURES, GRADIENT))) {
      LocalUpdate expected = train(reference(job), job);
      try (LocalTrainer compiled = open(job, ", compile: true")) {
        LocalUpdate found = train(compiled, job);
        assertThat(distance(found, expected)).isLessThan(1e-4);
        if (job.data().image() == null
            && TorchTrainer.probe(rules(", compile: true"), DEVICE).endsWith(", compiled")) {
          assertThat(distance(found, train(torch(job), job)))
              .as("fused kernels round in another way: it has not fallen back")
              .isPositive();
        }
      }
      try (LocalTrainer mixed = open(job, ", precision: bf16")) {
        assertThat(distance(train(mixed, job), expected)).isBetween(1e-4, 0.2);
      }
    }
  }

  @Test
  @Tag("heavy")
  void float16InChunksStaysNearTheReferenceAndAnOverflowCostsNoStep() throws IOException {
    String python = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
    assumeTrue(
        python != null, "TRIBUTARY_TEST_TRANSFORMERS names no PyTorch with float16 on a CPU");
    Path script = directory.resolve("float16-python");
    Path engine = Path.of("src/test/python/float16_engine.py").toAbsolutePath();
    Files.writeString(script, "#!/bin/sh\nexec '%s' '%s'\n".formatted(python, engine));
    assertThat(script.toFile().setExecutable(true)).isTrue();
    EngineRules rules =
        read("{kind: pytorch, device: cpu, python: " + script + "}", EngineRules.class);
    JobSpec job = job("model: {preset: llama-tiny, SMALL}", GRADIENT);
    LocalUpdate expected = train(reference(job), job);
    try (LocalTrainer half =
        TorchTrainer.choose(rules, reference(job), 1, directory.resolve("float16"))) {
      assertThat(distance(train(half, job), expected)).as("first scale").isBetween(1e-4, 1e-2);
      assertThat(distance(train(half, job), expected)).as("second scale").isBetween(1e-4, 1e-2);
      assertThat(distance(train(half, job), expected)).as("float32").isLessThan(1e-5);
    }
  }

  @Test
  void itPassesItsTrialWhateverPrecisionTheSiteTrainsIn() {
    assumeInstalled();
    assertThat(EngineTrials.INSTALLED.pyTorch(rules(", precision: bf16"), DEVICE).toString())
        .matches("yes: PyTorch .* within ...e-0[5-9] of the CPU's");
  }

  // ---- the choice of an engine. A script that only greets stands for PyTorch on a card. ----

  private static LocalTrainer chosen(String kind, String answer, String capability, boolean cuda)
      throws IOException {
    Path script = Files.createTempFile(directory, "python", "");
    Files.writeString(script, "#!/bin/sh\nread line\necho '" + answer + "'\nread line\n");
    assumeTrue(script.toFile().setExecutable(true) && Files.isExecutable(Path.of("/bin/sh")));
    List<GpuCard> cards =
        capability == null
            ? List.of()
            : List.of(
                new GpuCard(
                    "card",
                    Optional.of(new GpuCard.ComputeCapability(Integer.parseInt(capability), 0)),
                    0,
                    "580"));
    return TorchTrainer.choose(
        read("{kind: %s, python: %s}".formatted(kind, script), EngineRules.class),
        reference(job("model: {SMALL}", GRADIENT)),
        1,
        directory.resolve("unused"),
        cards,
        answer.equals(WORKS) ? new StatedTrials(true, cuda, true) : EngineTrials.INSTALLED);
  }

  private static final String WORKS = "{\"hello\": {\"version\": 1}}";
  private static final String FAILS = "{\"refused\": {\"reason\": \"no kernel image\"}}";

  @Test
  void autoTakesPyTorchWhereItWorksOnTheCard() throws IOException {
    assertThat(chosen("auto", WORKS, null, false)).isInstanceOf(ModelTrainer.class);
    assertThat(chosen("auto", WORKS, "8", true)).isInstanceOf(TorchTrainer.class);
    assertThat(chosen("auto", WORKS, "8", false)).isInstanceOf(TorchTrainer.class);
    assertThat(chosen("auto", WORKS, "9", true)).isInstanceOf(TorchTrainer.class);
    assertThat(chosen("auto", FAILS, "9", false)).isInstanceOf(ModelTrainer.class);
    assertThatThrownBy(() -> chosen("pytorch", FAILS, "9", false))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("engine.device cuda, but no kernel image");
    assertThat(directory.resolve("unused")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{preset: moe-tiny, SMALL} | model.feed-forward.kind experts",
        "{preset: t5-tiny, SMALL} | model.stack encoder-decoder, model.position.kind relative",
        "{preset: char-lstm} | model.recurrent",
        "{SMALL, attention: {kind: latent, latent-width: 4, pattern: local, window: 4}} | latent, model.attention.pattern local",
        "{SMALL, position: {kind: sinusoidal}, head: {predicted-tokens: 2}} | sinusoidal, model.head.predicted-tokens",
      })
  void anotherModelIsRefusedWithWhatIsMissing(String model, String missing) throws IOException {
    LocalTrainer strict = chosen("pytorch", WORKS, null, false);
    assertThatThrownBy(() -> strict.plan(job("model: " + model, GRADIENT)))
        .isInstanceOf(TaskRefusedException.class)
        .hasMessageContaining(missing);
  }

  @Test
  void privateJobsAreRefusedAndAutoGivesThemAndOtherModelsToDl4j() throws IOException {
    JobSpec secret =
        job(
            "model: {SMALL}",
            "local: {learning-rate: 0.01, batch-size: 2, steps: 1}",
            "privacy: {protect: record, epsilon: 3, delta: 0.00001}");
    LocalTrainer strict = chosen("pytorch", WORKS, "9", false);
    assertThatThrownBy(() -> strict.records(secret)).hasMessageContaining("privacy.protect record");
    LocalTrainer auto = chosen("auto", WORKS, "9", false);
    assertThat(auto.records(secret)).isNotNull();
    JobSpec other = job("model: {SMALL, position: {kind: sinusoidal}}", GRADIENT);
    assertThat(train(auto, other).delta()).isEqualTo(train(reference(other), other).delta());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "torch | engine is torch but must be dl4j, pytorch or auto",
        "{precision: bf16} | add kind: pytorch",
        "{kind: pytorch, device: gpu} | must be cpu, cuda",
        "{kind: auto, device: cuda} | engine.device",
        "{kind: pytorch, precision: fp16} | bf16",
      })
  void aWrongEngineIsExplained(String rules, String words) {
    assertThatThrownBy(() -> read("engine: " + rules, Holder.class))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(words);
  }

  private record Holder(EngineRules engine) {}
}
