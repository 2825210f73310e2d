package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.tables.Table;
import io.tributary.client.train.data.ScoringSet;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.training.table.ScaledRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Jobs with {@code evaluate}, on a table whose label is whether x is above 0. */
@Tag("slow")
class EvaluatedSimulationTest {
  private static final String JOB =
"""
name: sign
rounds: 5
data: {held-out-share: 0, features: [{name: x, mean: 0, deviation: 1}], label: {name: y, classes: [low, high]}}
model: {preset: logistic-regression}
local: {optimizer: sgd, learning-rate: 0.5, batch-size: 8, steps: 4, weight-decay: 0, gradient-clipping-norm: none}
round: {cohort: 3, quorum: 3}
evaluate: {every: 2, on: test}
""";

  /** More than one piece of work; every tenth label is the wrong one. */
  private static final ScaledRows TEST =
      new ScaledRows(
          1_500,
          (row, into) -> {
            into[0] = (row - 749.5f) / 750;
            into[1] = (into[0] > 0) != (row % 10 == 0) ? 1 : 0;
          });

  private ScratchDirectory scratch;
  private Path directory;

  @BeforeEach
  void makeDirectory() throws IOException {
    scratch = ScratchDirectory.create("test").unforced();
    directory = scratch.path();
  }

  @AfterEach
  void deleteDirectory() {
    scratch.close();
  }

  private TestSet testSet(ScaledRows rows) {
    return new TestSet(
        ScoringSet.OfRows.all((TableConfig) JobSpec.fromYaml(JOB).modelConfig(), rows), directory);
  }

  private SimulationOptions options(String job, String partition, int workers, String out)
      throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("rows.csv"),
            IntStream.range(0, 240)
                .mapToObj(i -> (i - 119.5) / 120 + (i < 120 ? ",low\n" : ",high\n"))
                .collect(Collectors.joining("", "x,y\n", "")));
    return new SimulationOptions(
        JobSpec.fromYaml(job),
        new TableRows(
            Table.read(DataSource.of(file.toString()), DataLimits.standard()), null, null, null),
        "rows",
        6,
        Partition.parse(partition),
        0,
        workers,
        1,
        directory.resolve(out),
        Liars.NONE,
        false,
        null,
        testSet(TEST),
        false,
        "auto",
        null,
        SiteTerms.NONE);
  }

  private SimulationResult run(String job, String out) throws IOException {
    return Simulation.run(options(job, "iid", 1, out), SimulationListener.SILENT);
  }

  private static List<Integer> judged(SimulationResult result) {
    assertThat(result.isCompleted()).as(result.reason()).isTrue();
    return result.lines().stream()
        .filter(line -> line.heldOutLoss() != null)
        .map(RoundLine::round)
        .toList();
  }

  @Test
  void theTestJudgesEveryOtherRoundAndTheLastAndNoSiteIsAsked() throws IOException {
    int[] tasks = {0};
    SimulationResult result =
        Simulation.run(
            options(JOB, "iid", 2, "out"),
            new SimulationListener() {
              @Override
              public void taskOver() {
                tasks[0]++;
              }
            });

    assertThat(judged(result)).containsExactly(0, 2, 4, 5);
    assertThat(tasks[0]).isEqualTo(5 * 3);
    assertThat(Files.readString(directory.resolve("out/rounds.jsonl")))
        .contains("\"weight\":40")
        .doesNotContainPattern("\"weight\":(?!40)");
    ModelDirectory model =
        CoordinatorHome.job(directory.resolve("out/coordinator"), "sign").modelDirectory();
    float[] weights = model.weights(model.description());
    double loss = 0;
    double right = 0;
    float[] row = new float[2];
    for (int r = 0; r < TEST.count(); r++) {
      TEST.source().read(r, row);
      double margin = (2 * row[1] - 1) * (weights[0] * row[0] + weights[1]);
      loss += Math.log1p(Math.exp(-margin));
      right += margin > 0 ? 1 : 0;
    }
    assertThat(result.finalLoss()).isCloseTo(loss / TEST.count(), within(1e-6));
    assertThat(result.scores().accuracy()).isEqualTo(right / TEST.count()).isGreaterThan(0.8);
    assertThat(result.remark()).startsWith("warning: training has not converged: the test loss");
  }

  @Test
  void aRunThatIsCutAfterEveryRoundGivesTheSameWithOneWorkerAndTwo() throws IOException {
    SimulationResult whole =
        Simulation.run(
            Kinds.with(options(JOB, "shards:2", 1, "whole"), "dropout", 0.1),
            SimulationListener.SILENT);
    SimulationOptions cut = Kinds.with(options(JOB, "shards:2", 2, "cut"), "dropout", 0.1);
    for (int last : new int[] {1, 2, 3, 4}) {
      assertThatThrownBy(() ->
              Simulation.run(
                  cut,
                  new SimulationListener() {
                    @Override
                    public void round(RoundLine line) {
                      if (line.round() == last && line.modelDigest() != null) {
                        throw new IllegalStateException("killed");
                      }
                    }
                  }))
          .hasStackTraceContaining("killed");
    }
    assertThatThrownBy(() ->
            Simulation.run(
                Kinds.with(cut, "test", testSet(TEST.plus(TEST))), SimulationListener.SILENT))
        .hasMessageContaining("--test");
    SimulationResult again = Simulation.run(cut, SimulationListener.SILENT);

    assertThat(whole.droppedSites()).isPositive();
    assertThat(judged(again)).containsExactly(0, 2, 4, 5);
    assertThat(again.lines())
        .usingRecursiveFieldByFieldElementComparatorOnFields(
            "round", "modelDigest", "heldOutLoss", "scores")
        .isEqualTo(whole.lines());
  }

  @Test
  void aTargetAndAWorseTestEndTheJobAtAnEvaluation() throws IOException {
    SimulationResult reached =
        run(JOB.replace("on: test", "on: test, target-accuracy: 0.8"), "target");
    assertThat(judged(reached)).containsExactly(0, 2);
    assertThat(reached.reason()).contains("0.8 is reached");

    // Ever surer of the wrong tenth.
    SimulationResult worse =
        run(
            JOB.replace("rate: 0.5", "rate: 8")
                .replace("rounds: 5", "rounds: 50\nkeep: best\nstop-after: 3"),
            "worse");
    assertThat(judged(worse)).containsExactly(0, 2, 4, 6);
    assertThat(worse.modelDigest()).isEqualTo(worse.lines().get(2).modelDigest());
  }

  @Test
  void maskedAndPrivateJobsAreEvaluatedLessOftenToo() throws IOException {
    String job =
        JOB.replace("share: 0,", "share: 0.3,")
                .replace(", on: test", "")
                .replace("rounds: 5", "rounds: 3")
            + "privacy: {masked: true, protect: record, epsilon: 8, delta: 0.00001}";
    assertThat(
            judged(
                Simulation.run(
                    Kinds.with(options(job, "iid", 1, "out"), "masks", true),
                    SimulationListener.SILENT)))
        .containsExactly(0, 2, 3);
  }

  @Test
  void whatDoesNotGoWithTestDataIsRefused() {
    assertThatThrownBy(() -> run(JOB.replace(", on: test", ""), "out"))
        .hasMessageContaining("unless the job says evaluate.on: test");
    assertThatThrownBy(() ->
            Kinds.with(options(JOB + "privacy: {masked: true}", "iid", 1, "out"), "masks", true))
        .hasMessageContaining("--masks does not go");
    assertThatThrownBy(() ->
            Simulation.run(
                Kinds.with(options(JOB, "iid", 1, "out"), "test", null), SimulationListener.SILENT))
        .hasMessageContaining("--test FILE");
    assertThat(directory.resolve("out")).doesNotExist();
  }

  @Test
  void theNoiseOfASiteHasItsVarianceAndStaysWithItsRows() throws IOException {
    SimulationOptions options = options(JOB, "noise:0.5", 1, "noisy");
    SiteTable third =
        new SiteTable(((TableRows) options.data()).table(), null, options.partition().noise(2, 6));
    ScaledRows noisy = third.noisy(TEST, options.job());
    DoubleSummaryStatistics squares = new DoubleSummaryStatistics();
    float[][] read = new float[3][2];
    for (int row = 0; row < TEST.count(); row++) {
      TEST.source().read(row, read[0]);
      noisy.source().read(new int[] {row, row}, new float[][] {read[1], read[2]});
      assertThat(read[1]).isEqualTo(read[2]).endsWith(read[0][1]);
      squares.accept(Math.pow(read[1][0] - read[0][0], 2));
    }
    assertThat(squares.getAverage()).isCloseTo(0.5 * 3 / 6, within(0.03));
    assertThat(Simulation.run(options, SimulationListener.SILENT).modelDigest())
        .isNotEqualTo(run(JOB, "clean").modelDigest());
  }
}
