package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.spill.SavedWork;
import io.tributary.common.spill.WorkScope;
import io.tributary.common.tls.SiteName;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.training.PrivateSteps;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A task is cut off, and a new trainer takes it up from the site's home. Each step takes a minute.
 */
@Tag("slow")
class KilledTaskTest implements TaskControl {
  private static final int STEPS = 40;
  private static final int KILLED_AT = 17;

  @TempDir Path directory;
  private JobSpec job;
  private SiteData data;
  private final List<Long> reported = new ArrayList<>();
  private long killedAt;

  @Override
  public void progress(long done, long total) {
    if (reported.size() + 1 == killedAt) {
      throw new CancellationException();
    }
    if (done > 0) {
      reported.add(done);
    }
  }

  @Override
  public void checkNotCancelled() {}

  private void prepare(DataKind kind, String keys) throws IOException {
    Workspace here = new Workspace(directory);
    kind.write(here);
    SimulationOptions options =
        DataKind.prepare(
            kind.scenario(here, "iid").sites(1),
            kind.job(here, keys),
            directory.resolve("run"),
            warning -> {});
    job = options.job().withLocal(options.job().local().withSteps(STEPS));
    data = DataKind.sites(options).values().iterator().next();
  }

  private float[] weights() {
    return InitialWeights.create(job.modelConfig().layout(), 1);
  }

  private <T> T inProcess(String home, long lastStep, Function<ModelTrainer, T> task) {
    reported.clear();
    killedAt = lastStep;
    SavedWork work = new SavedWork();
    work.keepIn(directory.resolve(home));
    try (ModelTrainer trainer = new ModelTrainer(data)) {
      return new WorkScope(work, "task", () -> 60_000L * reported.size(), null)
          .run(() -> task.apply(trainer));
    } finally {
      work.close();
    }
  }

  private <T> T afterAKill(Function<ModelTrainer, T> task) {
    assertThatThrownBy(() -> inProcess("killed", KILLED_AT, task))
        .isInstanceOf(CancellationException.class);
    long reached = reported.get(reported.size() - 1);
    T result = inProcess("killed", -1, task);
    assertThat(reported.get(0)).isGreaterThanOrEqualTo(reached);
    return result;
  }

  @ParameterizedTest
  @EnumSource(names = {"ROWS", "TEXTS", "TAGGED_TEXTS", "CONVERSATIONS", "RUNNING_TEXT", "IMAGES"})
  void trainingGoesOnWhereItWasAndGivesTheSameBits(DataKind kind) throws IOException {
    prepare(kind, "");
    Function<ModelTrainer, LocalUpdate> train =
        trainer -> trainer.train(new TrainingTask(job, 2, new SiteName("a"), weights()), this);

    assertThat(afterAKill(train))
        .usingRecursiveComparison()
        .isEqualTo(inProcess("calm", -1, train));
  }

  @Test
  void soDoesTheEvaluationOfALanguageModel() throws IOException {
    prepare(DataKind.RUNNING_TEXT, "data: {held-out-share: 0.5}");
    data =
        SiteTexts.ofParagraphs(
            IntStream.range(0, 12_000)
                .mapToObj(Integer::toString)
                .collect(Collectors.joining(" "))
                .getBytes(StandardCharsets.UTF_8));
    Function<ModelTrainer, LocalEvaluation> evaluate =
        trainer -> trainer.evaluate(new EvaluationTask(job, 1, weights()), this);

    assertThat(afterAKill(evaluate)).isEqualTo(inProcess("calm", -1, evaluate));
  }

  @Test
  void soDoesTheCountOfAnswers() throws IOException {
    prepare(DataKind.CONVERSATIONS, "data: {held-out-share: 0.5}");
    Path file =
        Files.writeString(directory.resolve("many.jsonl"), TinyAssistant.conversations(1_200));
    data = SiteData.read(DataSource.of(file.toString()), null);
    Function<ModelTrainer, LocalEvaluation> evaluate =
        trainer -> trainer.evaluate(new EvaluationTask(job, 1, weights()), this);

    LocalEvaluation resumed = afterAKill(evaluate);

    assertThat(resumed.rightAnswers()).isNotNull();
    assertThat(resumed).isEqualTo(inProcess("calm", -1, evaluate));
  }

  private float[] trainPrivately(ModelTrainer trainer) {
    int[][] records = IntStream.range(0, 50).mapToObj(row -> new int[] {row}).toArray(int[][]::new);
    AtomicReference<float[]> update = new AtomicReference<>();
    trainer
        .records(job)
        .model()
        .with(
            weights(),
            model ->
                update.set(
                    new PrivateSteps(
                            job,
                            model,
                            records,
                            (row, failure) -> {
                              throw failure;
                            })
                        .train(0.01, 1, done -> progress(done, STEPS))));
    return update.get();
  }

  @ParameterizedTest
  @EnumSource(names = {"ROWS", "CONVERSATIONS"})
  void dpSgdGoesOnTooButASecondUpdateSharesNoStepWithTheFirst(DataKind kind) throws IOException {
    prepare(kind, DataKind.PRIVATE);
    float[] first = afterAKill(this::trainPrivately);

    assertThat(inProcess("killed", -1, this::trainPrivately)).isNotEqualTo(first);
    assertThat(reported).hasSize(STEPS);
  }
}
