package io.tributary.client.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.tables.NumericSource;
import io.tributary.client.data.tables.NumericTable;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tls.SiteName;
import io.tributary.training.network.NetworkKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NetworkTrainerTest {
  private static final TaskControl WANTED =
      new TaskControl() {
        @Override
        public void progress(long done, long total) {}

        @Override
        public void checkNotCancelled() {}
      };

  @TempDir Path directory;

  private static NumericTable table() {
    return NumericTable.read(
        new NumericSource(IrisJobs.IRIS.resolve("south.csv").toString(), "species", null));
  }

  private static NetworkTrainer trainer(Path program) {
    return new NetworkTrainer(ProgramFile.of(program), NetworkKind.MULTI_LAYER_NETWORK, table(), 1);
  }

  private static NetworkTrainer trainer() {
    return trainer(IrisJobs.IRIS.resolve("iris.json"));
  }

  @Test
  @Tag("slow")
  void plansWhatItThenDoesAndImprovesByIt() {
    JobSpec job = IrisJobs.job();
    Layout layout = job.model().config().layout();
    float[] weights = InitialWeights.create(layout, job.seed());
    try (NetworkTrainer trainer = trainer()) {
      LocalPlan plan = trainer.plan(job);
      assertThat(plan.exampleCount() + plan.evaluationExamples()).isEqualTo(75);
      assertThat(plan.steps()).isEqualTo(4 * ((plan.exampleCount() + 7) / 8));
      double before = loss(trainer, job, 0, weights);
      LocalUpdate update =
          trainer.train(new TrainingTask(job, 1, new SiteName("south"), weights.clone()), WANTED);
      assertThat(update.exampleCount()).isEqualTo(plan.exampleCount());
      float[] trained = layout.plusTrainableDelta(weights, update.delta());
      assertThat(loss(trainer, job, 1, trained)).isLessThan(0.8 * before);
    }
  }

  @Test
  void aPersonIsOneRecordAndStaysOnOneSide() throws IOException {
    List<String> rows = Files.readAllLines(IrisJobs.IRIS.resolve("south.csv"));
    Path file = directory.resolve("visits.csv");
    Files.write(
        file,
        IntStream.range(0, rows.size())
            .mapToObj(row -> (row == 0 ? "who" : "p" + row % 25) + "," + rows.get(row))
            .toList());
    NumericTable visits =
        NumericTable.read(new NumericSource(file.toString(), "species", null), "who");
    try (NetworkTrainer trainer =
        new NetworkTrainer(
            ProgramFile.of(IrisJobs.IRIS.resolve("iris.json")),
            NetworkKind.MULTI_LAYER_NETWORK,
            visits,
            1)) {
      assertThat(trainer.records(IrisJobs.job()).records().count()).isEqualTo(25);
      assertThat(trainer.persons().orElseThrow()).hasSize(25);
      for (long seed = 0; seed < 8; seed++) {
        assertThat(trainer.plan(Kinds.with(IrisJobs.job(), "seed", seed)).evaluationExamples() % 3)
            .isZero();
      }
    }
  }

  private static double loss(NetworkTrainer trainer, JobSpec job, int round, float[] weights) {
    LocalEvaluation judged =
        trainer.evaluate(new EvaluationTask(job, round, weights.clone()), WANTED);
    return judged.lossTotal() / judged.exampleCount();
  }

  @Test
  @Tag("slow")
  void leavesATaskThatIsCancelled() {
    JobSpec job = IrisJobs.job();
    float[] weights = InitialWeights.create(job.model().config().layout(), 1);
    TaskControl unwanted =
        new TaskControl() {
          @Override
          public void progress(long done, long total) {}

          @Override
          public void checkNotCancelled() {
            throw new TaskCancelledException("the test");
          }
        };
    assertThatThrownBy(() ->
            trainer().train(new TrainingTask(job, 1, new SiteName("south"), weights), unwanted))
        .isInstanceOf(TaskCancelledException.class);
  }

  @Test
  void refusesWhatItsDataCannotServe() {
    LocalTraining local = IrisJobs.job().local();
    JobSpec two =
        IrisJobs.job(DataRules.builder().classes(List.of("setosa", "versicolor")).build(), local);
    assertThatThrownBy(() -> trainer().plan(two))
        .isInstanceOf(TaskRefusedException.class)
        .hasMessageContaining("1 labels of this site")
        .hasMessageNotContaining("virginica");
  }

  @Test
  void refusesAProximalTermThatTheNetworkWouldNotHave() {
    LocalTraining proximal =
        LocalTraining.builder().learningRate(0.1).batchSize(8).steps(5).build().withProximalMu(0.1);
    assertThatThrownBy(() -> trainer().plan(IrisJobs.job(IrisJobs.job().data(), proximal)))
        .isInstanceOf(TaskRefusedException.class)
        .hasMessageContaining("local.proximal-mu is 0.1");
  }

  @Test
  void refusesAFileThatChangedAfterItWasNamed() throws IOException {
    Path program = directory.resolve("iris.json");
    Files.copy(IrisJobs.IRIS.resolve("iris.json"), program);
    NetworkTrainer trainer = trainer(program);
    Files.writeString(program, "{}");
    assertThatThrownBy(() -> trainer.plan(IrisJobs.job()))
        .isInstanceOf(TaskRefusedException.class)
        .hasMessageContaining(ProgramFile.of(program).digest());
  }
}
