package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.SitePolicy;
import io.tributary.common.base.StatedJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.policy.FileDigests;
import io.tributary.common.wire.Caller;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.StatedJobs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A language model's default job at four sites, from a file that was read as if there were two. */
@Tag("slow")
class BalancedRoundsTest extends Consortium {
  private boolean exactAtA = true;
  private boolean olderD;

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
    return ranAtAllSites("");
  }

  private JobSpec ranAtAllSites(String keys) throws IOException {
    // All sites have plain text, so the other answer is made on the wire.
    passes =
        passes.and(
            (site, message) -> {
              if (exactAtA && site.equals("a") && message.getCheckAnswer().hasProse()) {
                message.getCheckAnswerBuilder().setProse(false);
              }
              return true;
            });
    startCoordinator();
    SITES.subList(0, 4).forEach(this::start);
    time.advance(1_000);
    submit(file(keys, 2), 4);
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

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPolicyThatWasWrittenForTheEarlierJobGetsThatJob(boolean byDigest) throws IOException {
    JobSpec earlier = file("defaults: 0.3.0", 4);
    policyOfD =
        (byDigest
                ? SitePolicy.builder().jobs(List.of(FileDigests.of(earlier)))
                : SitePolicy.builder().maxRounds(6))
            .build();

    assertThat(ranAtAllSites()).isEqualTo(earlier);
    assertThat(notes("job")).contains("takes earlier defaults");
  }

  @Test
  void underTheDefaultsOf040SitesWithOnlyProseGetAFewLongRounds() throws IOException {
    exactAtA = false;

    assertThat(ranAtAllSites("defaults: 0.4.0")).isEqualTo(file("defaults: 0.3.0", 4));
    assertThat(notes("job")).contains("texts are prose").doesNotContain("earlier defaults");
  }

  @Test
  void aNewJobKeepsItsScheduleOnProseAndAsksNoSiteForItsKindOfTexts() throws IOException {
    exactAtA = false;

    assertThat(ranAtAllSites().schedule()).isNotNull();
    assertThat(said).noneMatch(message -> message.getCheckAnswer().hasProse());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSiteOf040GetsTheJobThatItsReleaseWouldRun(boolean exact) throws IOException {
    exactAtA = exact;
    olderD = true;

    assertThat(ranAtAllSites()).isEqualTo(file(exact ? "defaults: 0.4.0" : "defaults: 0.3.0", 4));
    assertThat(notes("job")).contains("older release at d");
  }

  @Override
  List<String> capabilities(String site) {
    return super.capabilities(site).stream()
        .filter(each -> !(olderD && site.equals("d") && each.equals(Caller.SCHEDULES)))
        .toList();
  }

  @Test
  void aSiteThatGivesNoStatisticsDoesNotTellItsKindOfTexts() throws IOException {
    policyOfD = SitePolicy.builder().statistics(false).build();
    Set<String> told = new HashSet<>();
    passes =
        (site, message) -> {
          if (message.getCheckAnswer().hasProse()) {
            told.add(site);
          }
          return true;
        };

    ranAtAllSites("defaults: 0.4.0");

    assertThat(told).containsExactlyInAnyOrder("a", "b", "c");
  }

  @Test
  @Tag("heavy")
  void anOlderSiteTellsItsBoundOfRoundsOnlyByItsReason() throws IOException {
    passes =
        (site, message) -> {
          if (message.hasCheckAnswer()) {
            message.getCheckAnswerBuilder().clearObstacle();
          }
          return true;
        };
    aPolicyThatWasWrittenForTheEarlierJobGetsThatJob(false);
  }

  @Test
  void aJobThatChoosesItsOwnMethodStaysAsItWas() throws IOException {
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
      assertThat(file(keys, 4)).as(keys).isEqualTo(file("defaults: 0.3.0, " + keys, 4));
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
    JobSpec earlier = file("defaults: 0.3.0", 3);
    JobSpec job = file("", 3);
    StatedJob stated = StatedJobs.read(directory.resolve("job.yaml"));

    for (double dropout : List.of(0.1, 0.3, 0.6)) {
      assertThat(
              SimulationRules.chanceToComplete(
                  SimulationRules.fitBalanced(job, stated, 3, dropout, null), 3, 3, dropout))
          .isGreaterThan(SimulationRules.chanceToComplete(earlier, 3, 3, dropout));
    }
  }
}
