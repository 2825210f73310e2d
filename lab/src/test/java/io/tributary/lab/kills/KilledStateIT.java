package io.tributary.lab.kills;

import static io.tributary.lab.kills.KillCampaignIT.AT_SITES;
import static io.tributary.lab.kills.KillCampaignIT.IN_ROUNDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.algorithm.AlgorithmRules;
import io.tributary.common.algorithm.FedBuff;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.CrashMoment;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Kills as in {@link KillCampaignIT}, in jobs that have an algorithm's state, a base model or late
 * updates to lose.
 */
@Tag("slow")
@Timeout(value = 1, unit = TimeUnit.HOURS)
@Tag("sized")
class KilledStateIT {
  @TempDir Path directory;

  /** A job of the campaign with plain local steps and no server optimizer, and with these lines. */
  private JobSpec jobWith(int rounds, String personal, String lines) throws IOException {
    Path file = directory.resolve("job.yaml");
    JobSpec unused = KillCampaign.job(file, rounds);
    return JobSpec.fromYaml(
        Files.readString(file)
                .replaceAll("server:.*\n", "")
                .replace("local: {", "local: {optimizer: sgd, ")
                .replace("model: {", "model: {" + personal)
            + lines.replace(";", "\n"));
  }

  /** Kills a site and the coordinator by turns: first where state moves on, then anywhere. */
  private static void killByTurns(KillCampaign campaign, int kills) throws Exception {
    Random random = new Random(Long.getLong("tributary.kills.seed", 1));
    List<CrashMoment> first =
        List.of(
            CrashMoment.UPDATE_TRAINED,
            CrashMoment.MODEL_SEALED,
            CrashMoment.RECEIPT_RECEIVED,
            CrashMoment.ROUND_PUBLISHED,
            CrashMoment.RECEIPT_STORED);
    campaign.startAll();
    for (int i = 0; i < kills; i++) {
      List<CrashMoment> moments = i % 2 == 0 ? AT_SITES : IN_ROUNDS;
      campaign.killAt(
          i % 2 == 0 ? KillCampaign.SITES.get(random.nextInt(3)) : KillCampaign.COORDINATOR,
          i < first.size() ? first.get(i) : moments.get(random.nextInt(moments.size())),
          1);
    }
  }

  private static int killsOfEachAlgorithm() {
    return Math.max(5, Integer.getInteger("tributary.kills", 200) / 8);
  }

  @Test
  @Tag("heavy")
  void anAlgorithmWithStateEndsWithTheSameBitsAtEverySite() throws Exception {
    String lines = "algorithm: {name: scaffold, sites: 3};update: {encoding: int8}";
    endsWithTheSameBitsAtEverySite(jobWith(2 * killsOfEachAlgorithm() + 2, "", lines));
  }

  @ParameterizedTest
  @Tag("heavy")
  @CsvSource(
      delimiter = '|',
      value = {
        "'personal: [\"*.bias\"], '|algorithm: {name: fednova}",
        "''|algorithm: {name: feddyn, sites: 3};update: {encoding: top-k}",
        "''|algorithm: {name: ditto}",
        "''|algorithm: {name: q-fedavg}"
      })
  void soDoTheOtherAlgorithms(String personal, String lines) throws Exception {
    endsWithTheSameBitsAtEverySite(jobWith(2 * killsOfEachAlgorithm() + 2, personal, lines));
  }

  @Test
  @Tag("heavy")
  void aJobWithABaseModelEndsWithTheSameBitsAndAWholeModelAtEverySite() throws Exception {
    TransformerConfig tiny = new TransformerConfig(256, 64, 2, 2, 128, 32);
    String unusedDigest =
        NewModelDirectory.write(
            directory.resolve("tiny"),
            "tiny",
            0,
            tiny,
            InitialWeights.create(tiny.layout(), 1),
            Map.of());
    ModelSpec model =
        JobFiles.fromYaml("{name: a, rounds: 1, model: {from: tiny}}", directory, "the job")
            .model();

    endsWithTheSameBitsAtEverySite(
        Kinds.with(jobWith(2 * killsOfEachAlgorithm() + 2, "", ""), "model", model));

    try (Stream<Path> files = Files.walk(directory.resolve("killed"))) {
      assertThat(
              files.filter(file ->
                  file.getParent().getParent().endsWith("finished")
                      && BaseFiles.holds(file, model.base())))
          .hasSameSizeAs(KillCampaign.SITES);
    }
  }

  private void endsWithTheSameBitsAtEverySite(JobSpec job) throws Exception {
    int rounds = job.rounds();
    List<String> calm;
    try (KillCampaign campaign = new KillCampaign(directory.resolve("calm"), job)) {
      calm = finishedModels(campaign, campaign.inThisProcess());
    }
    try (KillCampaign campaign = new KillCampaign(directory.resolve("killed"), job)) {
      killByTurns(campaign, killsOfEachAlgorithm());
      JobSummary summary = campaign.finish();
      for (String site : KillCampaign.SITES) {
        assertThat(campaign.federation().process(site).await(KillCampaign.LONGEST_WAIT)).isTrue();
      }
      assertThat(finishedModels(campaign, summary)).isEqualTo(calm);
      assertThat(calm.stream().distinct()).hasSize(job.hasOwnModels() ? 4 : 1);
      LedgerAudit.everyUpdateIsFoldedOnce(campaign, rounds);
    }
  }

  /** The digests of the coordinator and of every site. */
  private static List<String> finishedModels(KillCampaign campaign, JobSummary summary)
      throws IOException {
    List<String> digests = new ArrayList<>(List.of(summary.modelDigest()));
    for (String site : KillCampaign.SITES) {
      try (Stream<Path> runs = Files.list(campaign.directoryOf(site).resolve("home/finished"))) {
        digests.add(new ModelDirectory(runs.findFirst().orElseThrow()).description().digest());
      }
    }
    return digests;
  }

  /** Who is late depends on the clock, so there is no undisturbed model to compare with. */
  @Test
  @Tag("heavy")
  void lateUpdatesAreCountedOnceWhoeverIsKilled() throws Exception {
    JobSpec plain = jobWith(10_000, "", ""); // it is stopped long before
    JobSpec job =
        Kinds.with(
            plain.with(
                plain.seed(),
                plain.rounds(),
                Kinds.with(plain.round().withCohort(2, 2), "over-selection", 1.5)),
            "algorithm",
            new AlgorithmRules(new FedBuff(null)));
    try (KillCampaign campaign = new KillCampaign(directory.resolve("killed"), job)) {
      killByTurns(campaign, 2 * killsOfEachAlgorithm());
      campaign.plan(KillCampaign.COORDINATOR, CrashMoment.ROUND_PUBLISHED, 5);
      int rounds = campaign.modelsAtKill().size() - 1;
      List<UploadRow> folded = new ArrayList<>();
      try (Ledger ledger =
          SqliteLedger.readOnly(campaign.home().coordinatorHome().resolve("ledger.db"))) {
        for (int round = 1; round <= rounds; round++) {
          ledger.uploads(ledger.jobs().get(0).runId(), round).stream()
              .filter(row -> row.state() == UploadRow.State.FOLDED)
              .forEach(folded::add);
        }
      }
      assertThat(folded).extracting(UploadRow::digest).hasSize(2 * rounds).doesNotHaveDuplicates();
      assertThat(folded)
          .as("late updates")
          .anyMatch(row -> row.metrics().get("training-loss") < row.round());
      LedgerAudit.commandsAgree(campaign);
    }
  }
}
