package io.tributary.client.train.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskCancelledException;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.RoundRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.tls.SiteName;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With the real engine, on a model of a few thousand parameters. */
final class ModelTrainerTest {
  private static final SiteName SITE = new SiteName("north");

  @TempDir private Path directory;
  private ModelTrainer trainer;

  @BeforeEach
  void open() throws Exception {
    Path text =
        Files.writeString(directory.resolve("text.txt"), "to be or not to be, it is. ".repeat(80));
    trainer = new ModelTrainer(SiteData.read(DataSource.of(text.toString()), null));
  }

  @AfterEach
  void close() {
    trainer.close();
  }

  private static JobSpec job(LocalTraining local, String seedOf) {
    return JobSpec.builder()
        .name("tiny")
        .seed((long) seedOf.length())
        .rounds(4)
        .objective(Objective.LANGUAGE_MODEL)
        .model(
            ModelSpec.builder()
                .vocabularySize(256)
                .width(8)
                .layers(1)
                .heads(2)
                .feedForwardWidth(16)
                .contextLength(8)
                .build())
        .data(DataRules.DEFAULT)
        .local(local)
        .round(new RoundRules(1, null, null, null, null, null, null, null))
        .update(UpdateRules.DEFAULT)
        .build();
  }

  private static LocalTraining adamW(double rate, int steps) {
    return LocalTraining.builder().learningRate(rate).batchSize(4).steps(steps).build();
  }

  private static float[] weights(JobSpec job) {
    return InitialWeights.create(job.model().config().layout(), 5);
  }

  private LocalUpdate train(JobSpec job, int round) {
    return trainer.train(new TrainingTask(job, round, SITE, weights(job)), new Recorder());
  }

  @Test
  void learnsWhatItIsGivenAndSaysHowMuch() {
    JobSpec job = job(adamW(0.01, 30), "seed");
    float[] before = weights(job);

    LocalUpdate update = train(job, 1);
    float[] after = job.model().config().layout().plusTrainableDelta(before, update.delta());
    LocalEvaluation was = evaluate(job, before);
    LocalEvaluation is = evaluate(job, after);

    assertThat(was.lossTotal() / was.exampleCount()).isCloseTo(Math.log(256), within(0.2));
    assertThat(is.lossTotal()).isLessThan(0.8 * was.lossTotal());
    assertThat(update.metrics().get(JobSpec.TRAINING_METRICS.get(0))).isBetween(1.0, 5.6);
    assertThat(is.exampleCount()).isEqualTo(trainer.plan(job).evaluationExamples());
    assertThat(update.exampleCount()).isEqualTo(trainer.plan(job).exampleCount());
  }

  private LocalEvaluation evaluate(JobSpec job, float[] weights) {
    return trainer.evaluate(new EvaluationTask(job, 0, weights), new Recorder());
  }

  @Test
  void startsEachTaskFromNothingButItsSeed() {
    JobSpec job = job(adamW(0.01, 3), "seed");

    float[] first = train(job, 1).delta();
    train(job, 2);

    // Neither optimizer state nor a position in the text is left over from the tasks between.
    assertThat(train(job, 1).delta()).isEqualTo(first);
    assertThat(train(job, 2).delta()).isNotEqualTo(first);
  }

  @Test
  void addsAnAlgorithmsCorrectionToTheGradientOfTextsAndOfTables() throws Exception {
    String step =
        "\nlocal: {optimizer: sgd, learning-rate: 0.5, steps: 1, gradient-clipping-norm: none}\nname: a\nrounds: 1\nround: {cohort: 1}";
    assertCorrected(
        trainer,
        JobSpec.fromYaml(
            "model: {width: 8, layers: 1, heads: 2, feed-forward-width: 16, context-length: 8, tuning: {kind: bias-only}}"
                + step));
    try (ModelTrainer table =
        new ModelTrainer(SiteData.read(DataSource.of("../examples/patients/north.csv"), null))) {
      JobSpec patients = JobSpec.read(Path.of("../examples/patients/job.yaml"));
      assertCorrected(
          table, patients.withLocal(JobSpec.fromYaml("model: {preset: gpt-tiny}" + step).local()));
    }
  }

  private static void assertCorrected(ModelTrainer trainer, JobSpec job) {
    float[] weights = InitialWeights.create(job.modelConfig().layout(), 5);
    float[] plain = trainer.train(new TrainingTask(job, 1, SITE, weights), new Recorder()).delta();
    float[] correction = new float[plain.length];
    for (int i = 0; i < plain.length; i++) {
      correction[i] = i % 5 - 1;
      plain[i] -= 0.5f * correction[i];
    }
    assertThat(
            trainer
                .train(new TrainingTask(job, 1, SITE, weights, correction), new Recorder())
                .delta())
        .containsExactly(plain, within(1e-5f));
  }

  @Test
  void trainsAtTheRateOfTheRound() {
    LocalTraining falling =
        LocalTraining.builder()
            .optimizer(LocalTraining.Optimizer.SGD)
            .learningRate(0.1)
            .finalLearningRate(1e-9)
            .learningRateSchedule(LocalTraining.Schedule.LINEAR)
            .weightDecay(0.0)
            .batchSize(4)
            .steps(2)
            .build();
    JobSpec job = job(falling, "seed");

    assertThat(largest(train(job, 1).delta())).isGreaterThan(1e-4);
    assertThat(largest(train(job, 4).delta())).isLessThan(1e-7);
  }

  private static double largest(float[] delta) {
    double largest = 0;
    for (float value : delta) {
      largest = Math.max(largest, Math.abs(value));
    }
    return largest;
  }

  @Test
  void reportsEveryStepAndStopsWhenCancelled() {
    JobSpec job = job(adamW(0.01, 6), "seed");
    Recorder recorder = new Recorder();
    trainer.train(new TrainingTask(job, 1, SITE, weights(job)), recorder);
    assertThat(recorder.seen).containsExactly("1/6", "2/6", "3/6", "4/6", "5/6", "6/6");

    Recorder cancelled = new Recorder();
    cancelled.cancelAfter = 2;
    assertThatThrownBy(() -> trainer.train(new TrainingTask(job, 1, SITE, weights(job)), cancelled))
        .isInstanceOf(TaskCancelledException.class);
    assertThat(cancelled.seen).hasSize(2);
  }

  @Test
  void reportsAnEvaluationsBytesBatchByBatch() {
    JobSpec job = job(adamW(0.01, 6), "seed");
    long bytes = trainer.plan(job).evaluationExamples();
    Recorder recorder = new Recorder();

    trainer.evaluate(new EvaluationTask(job, 0, weights(job)), recorder);

    assertThat(recorder.seen)
        .hasSizeGreaterThan(1)
        .doesNotHaveDuplicates()
        .allMatch(seen -> seen.endsWith("/" + bytes))
        .last()
        .isEqualTo(bytes + "/" + bytes);
  }

  @Test
  void refusesWhenTrainingDiverges() {
    LocalTraining wild =
        LocalTraining.builder()
            .optimizer(LocalTraining.Optimizer.SGD)
            .learningRate(10.0)
            .weightDecay(0.0)
            .gradientClippingNorm(1e30)
            .batchSize(4)
            .steps(200)
            .build();
    float[] weights = weights(job(wild, "seed"));
    for (int i = 0; i < weights.length; i++) {
      weights[i] *= 0x1p60f;
    }

    assertThatThrownBy(() ->
            trainer.train(new TrainingTask(job(wild, "seed"), 1, SITE, weights), new Recorder()))
        .isInstanceOf(TaskRefusedException.class)
        .hasMessageContaining("diverged");
  }

  @Test
  void plansTheSameSplitForTheSameJobOnly() {
    LocalPlan plan = trainer.plan(job(adamW(0.01, 3), "seed"));

    assertThat(plan).isEqualTo(trainer.plan(job(adamW(0.01, 3), "seed")));
    assertThat(plan.steps()).isEqualTo(3);
    LocalTraining epochs =
        LocalTraining.builder().learningRate(0.01).batchSize(4).epochs(2).build();
    assertThat(trainer.plan(job(epochs, "seed")).steps())
        .isEqualTo((2 * plan.exampleCount() + 3) / 4);
  }

  @Test
  @Tag("slow")
  void refusesMoreStepsThanCanBeCounted() {
    LocalTraining endless =
        LocalTraining.builder().learningRate(0.01).batchSize(1).epochs(10_000).build();
    byte[] long1 = new byte[40_000_000];
    Arrays.fill(long1, (byte) 'a');
    Path file = directory.resolve("long.txt");

    assertThatThrownBy(
            () -> {
              Files.write(file, long1);
              new ModelTrainer(SiteData.read(DataSource.of(file.toString()), null))
                  .plan(job(endless, "seed"));
            })
        .isInstanceOf(TaskRefusedException.class)
        .hasMessageContaining("more than 2147483647 steps");
  }

  @Test
  void derivesBatchesFromSeedSiteAndRoundOnly() {
    JobSpec job = job(adamW(0.01, 3), "seed");
    TrainingTask task = new TrainingTask(job, 1, SITE, weights(job));

    assertThat(new TrainingTask(job, 1, SITE, weights(job)).batchSeed())
        .isEqualTo(task.batchSeed());
    assertThat(
            List.of(
                new TrainingTask(job, 2, SITE, weights(job)).batchSeed(),
                new TrainingTask(job, 1, new SiteName("south"), weights(job)).batchSeed(),
                new TrainingTask(job(adamW(0.01, 3), "other seed"), 1, SITE, weights(job))
                    .batchSeed()))
        .doesNotContain(task.batchSeed())
        .doesNotHaveDuplicates();
  }

  private static final class Recorder implements TaskControl {
    private final List<String> seen = new ArrayList<>();
    private int cancelAfter = Integer.MAX_VALUE;

    @Override
    public void progress(long done, long total) {
      seen.add(done + "/" + total);
    }

    @Override
    public void checkNotCancelled() {
      if (seen.size() >= cancelAfter) {
        throw new TaskCancelledException("test");
      }
    }
  }
}
