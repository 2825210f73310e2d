package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.sources.DataOptions;
import io.tributary.simulation.attack.Corpus;
import io.tributary.simulation.attack.Defence;
import io.tributary.simulation.attack.LabelAttack;
import io.tributary.simulation.attack.Poisoning;
import io.tributary.simulation.attack.WordAttack;
import io.tributary.simulation.experiment.LeakExperiment;
import io.tributary.simulation.experiment.OwnJobs;
import io.tributary.simulation.experiment.PoisoningExperiment;
import io.tributary.simulation.run.RunListener;
import io.tributary.simulation.run.RunOutcome;
import io.tributary.simulation.run.Scenario;
import io.tributary.simulation.run.ScenarioRun;
import io.tributary.simulation.study.Score;
import io.tributary.simulation.study.Study;
import io.tributary.simulation.study.Trials;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Java program does, without a command, what the commands do. */
class CallsFromJavaTest {
  @TempDir Path directory;
  private Workspace workspace;
  private Path job;
  private Path table;

  @BeforeEach
  void writeFiles() throws IOException {
    workspace = new Workspace(directory);
    job =
        workspace.write(
            "job.yaml",
            """
            {name: side, rounds: 2, model: {preset: logistic-regression}, round: {cohort: 2},
             local: {learning-rate: 0.5, steps: 2},
             data: {features: [{name: x, range: [0, 99]}], label: {name: y, classes: [low, high]}}}
            """);
    table =
        workspace.write(
            "all.csv",
            IntStream.range(0, 400)
                .mapToObj(i -> i % 99 + "," + i + ";" + (i % 99 < 50 ? "low" : "high"))
                .collect(Collectors.joining("\n", "x;y\n", "\n")));
  }

  private Scenario scenario() {
    return new Scenario()
        .data(table)
        .sites(2)
        .partition("dirichlet:9")
        .reading(
            new DataOptions(null, Map.of("decimal-comma", true, "delimiter", ";"), null, null));
  }

  @Test
  void aScenarioGivesTheModelOfTheCommand() throws IOException {
    RunOutcome outcome =
        new ScenarioRun(scenario().test(table), job, RunListener.SILENT)
            .run(directory.resolve("out"), 1);
    JsonNode said =
        workspace.json(
            "simulate --job ~job.yaml --data ~all.csv --test ~all.csv --sites 2 --partition dirichlet:9");
    assertThat(outcome.result().modelDigest()).isEqualTo(said.get("modelDigest").asText());
    assertThat(outcome.test().loss()).isEqualTo(said.get("testLoss").asDouble());
    assertThat(outcome.writeReport()).isNotEmptyFile();
  }

  @Test
  @Tag("slow")
  void aStudyGivesTheSameModelsWhenAnotherMachineTakesItsJobs() throws Exception {
    List<Study.Setting> settings =
        List.of(new Study.Setting("slow", Map.of("local.learning-rate", "0.1"), scenario()));
    List<Trials> here =
        new Study(job, "set", settings, null, 1, directory.resolve("here"), 1).run(any -> {});
    Study shared = new Study(job, "set", settings, null, 1, directory.resolve("shared"), 1);
    shared.write();
    assertThat(workspace.run(0, "simulate --next-of ~shared")).contains("this process took 1");
    assertThat(Trials.digest(shared.run(any -> {}))).isEqualTo(Trials.digest(here));
    assertThat(here.get(0).mean(Score.LOSS)).isPositive();
  }

  private Corpus corpus() {
    return OwnJobs.rows(
        "side",
        OwnJobs.read(job),
        RunListener.SILENT.read(DataOptions.DETECTED.table(table, false)));
  }

  @Test
  void anUnprotectedUpdateLeaksItsLabels() throws Exception {
    LeakExperiment experiment =
        new LeakExperiment(
            List.of(corpus()),
            List.of(new LabelAttack(), new WordAttack()),
            List.of(Defence.Privacy.USUAL.get(0)),
            1,
            0);
    List<Object> row =
        experiment
            .run(directory.resolve("leaks"), false, (done, total) -> {})
            .scores()
            .rows()
            .get(0);
    assertThat(experiment.unsuited()).containsExactly(new WordAttack().name());
    assertThat((BigDecimal) row.get(3))
        .as("the score against chance")
        .isGreaterThan((BigDecimal) row.get(4));
  }

  @Test
  @Tag("slow")
  void poisoningIsTriedInEveryKind() throws Exception {
    PoisoningExperiment.Result result =
        new PoisoningExperiment(new Poisoning(1, -2, 0), 3, List.of("median"), 2, null)
            .run(corpus(), 0, 1, directory.resolve("poisoning"), "", (done, total) -> {});
    assertThat(result.anyFailed()).isFalse();
    assertThat(result.runs().rows()).hasSameSizeAs(Poisoning.Kind.values());
  }
}
