package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.stated.StatedJob;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.StatedJobs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A language model's default job at four sites, from a file that was read as if there were two. */
@Tag("slow")
class BalancedRoundsTest extends Consortium {
  @BeforeEach
  void writeDecoder() throws IOException {
    TransformerConfig config = new TransformerConfig(256, 8, 1, 2, 8, 16);
    Path model = directory.resolve("writer");
    ModelExport.plan("tiny", config, ModelExport.Format.SAFETENSORS, WeightType.F32, model)
        .write(InitialWeights.create(config.layout(), 1), model);
    deployed = true;
    policyOfD = SitePolicy.DEFAULT;
  }

  private JobSpec file(String keys, int sites) throws IOException {
    return JobFiles.read(
        Files.writeString(
            directory.resolve("job.yaml"), "{name: job, model: {from: writer}, " + keys + "}"),
        () -> sites);
  }

  private JobSpec ranAtAllSites() throws IOException {
    startCoordinator();
    SITES.subList(0, 4).forEach(this::start);
    time.advance(1_000);
    submit(file("", 2), 4);
    completes("job");
    assertThat(trainedBy("job")).containsExactly("a", "b", "c", "d");
    return row().spec();
  }

  @Test
  void theServersRateFollowsTheSitesAndAPinStillCoversTheJob() throws IOException {
    policyOfD = SitePolicy.builder().jobs(List.of(FileDigests.of(file("", 2)))).build();

    assertThat(ranAtAllSites()).isEqualTo(file("", 4));
    assertThat(row().spec().server().learningRate()).isEqualTo(1.2);
  }

  @Test
  void aJobKeepsItsScheduleOnProse() throws IOException {
    assertThat(ranAtAllSites().schedule()).isNotNull();
  }

  @Test
  void aJobThatChoosesItsOwnMethodGetsNoSchedule() throws IOException {
    for (String keys :
        List.of(
            "rounds: 9",
            "local: {steps: 3}",
            "local: {epochs: 1}",
            "local: {optimizer: sgd}",
            "keep: last",
            "stop-after: 2",
            "server: {optimizer: adam}",
            "aggregation: {rule: median}",
            "algorithm: {name: fedbuff}, round: {over-selection: 2}",
            "privacy: {protect: record, epsilon: 8, delta: 1.0e-5}, local: {learning-rate: 0.003}")) {
      assertThat(file(keys, 4)).as(keys).isEqualTo(file("schedule: plain, " + keys, 4));
    }
  }

  @Test
  void aSimulatedCohortGetsTheRateOfSoManyRealSites() throws IOException {
    JobSpec all = file("", 100);
    StatedJob stated = StatedJobs.read(directory.resolve("job.yaml"));

    assertThat(all.server().learningRate()).isEqualTo(2);
    assertThat(SimulationRules.fitBalanced(all, stated, 100, 0, 6).server())
        .isEqualTo(file("", 6).server());
  }

  @Test
  void aSimulationWithDropoutIsAsLikelyToCompleteAsWithFiveRounds() throws IOException {
    JobSpec fiveRounds = file("rounds: 5", 3);
    JobSpec job = file("", 3);
    StatedJob stated = StatedJobs.read(directory.resolve("job.yaml"));

    for (double dropout : List.of(0.1, 0.3, 0.6)) {
      assertThat(
              SimulationRules.chanceToComplete(
                  SimulationRules.fitBalanced(job, stated, 3, dropout, null), 3, 3, dropout))
          .isGreaterThan(SimulationRules.chanceToComplete(fiveRounds, 3, 3, dropout));
    }
  }
}
