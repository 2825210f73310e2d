package io.tributary.lab.kills;

import static io.tributary.lab.kills.KillCampaignIT.AT_SITES;
import static io.tributary.lab.kills.KillCampaignIT.IN_ROUNDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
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
import io.tributary.common.store.ScratchDirectory;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Kills as in {@link KillCampaignIT}, in jobs that have more to lose than a model: a privacy
 * budget, the keys of masks, an algorithm's state, late updates.
 */
@Tag("slow")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@Tag("sized")
class KilledStateIT {
  @TempDir Path directory;

  @Test
  void nothingPrivateLeavesWithoutItsLineAndNothingIsChargedTwice() throws Exception {
    int kills = Integer.getInteger("tributary.kills", 200);
    int rounds = 10_000; // it is stopped long before
    Random random = new Random(Long.getLong("tributary.kills.seed", 1));
    List<CrashMoment> moments = new ArrayList<>(AT_SITES);
    moments.addAll(Collections.nCopies(3, CrashMoment.SPEND_RECORDED));
    JobSpec job =
        JobSpec.fromYaml(
            Files.readString(Path.of("../examples/patients/job.yaml"))
                    .replace("name: patients", "name: campaign")
                    .replace("rounds: 15", "rounds: " + rounds)
                    .replace("cohort: 2", "cohort: 3, quorum: 3")
                + "privacy: {protect: record, epsilon: 8, delta: 1.0e-5}");
    try (KillCampaign campaign = new KillCampaign(directory, job)) {
      campaign.startAll();
      for (int i = 0; i < Math.max(kills, 2 * moments.size()); i++) {
        String site = KillCampaign.SITES.get(random.nextInt(3));
        if (i % 2 == 0) {
          campaign.killAt(site, moments.get(i / 2 % moments.size()), 1 + random.nextInt(2));
        } else if (i < kills) {
          TimeUnit.MILLISECONDS.sleep(random.nextInt(2_000)); // the instant of the kill, not a wait
          campaign.killNow(random.nextInt(4) == 0 ? KillCampaign.COORDINATOR : site);
        }
      }
      campaign.plan(KillCampaign.COORDINATOR, CrashMoment.ATTEMPT_OPENED, 2);
      campaign.awaitKill(KillCampaign.COORDINATOR);
      System.out.printf(
          "private kill campaign: %d SIGKILLs, %d releases, each with one line%n",
          campaign.kills(), LedgerAudit.everyReleaseIsChargedOnce(campaign));

      campaign.federation().kill("north"); // and its home is that of before the job
      ScratchDirectory.deleteTree(campaign.directoryOf("north").resolve("home"));
      campaign.plan("north", CrashMoment.OUTBOX_WRITTEN, 1);
      campaign.start(KillCampaign.COORDINATOR);
      campaign.start("north");
      campaign.awaitKill("north");
      List<JsonNode> lines = LedgerAudit.spent(campaign, "north");
      assertThat(lines.get(0).path("rounds").asInt())
          .isPositive()
          .isEqualTo(lines.get(lines.size() - 1).path("round").asInt() - 1);
    }
  }

  /** Its three members must all answer, so no kill of one goes unnoticed. */
  @Test
  void maskedRoundsSurviveKillsAtEveryMomentAndAtAnyInstant() throws Exception {
    int kills = Integer.getInteger("tributary.kills", 200);
    Random random = new Random(Long.getLong("tributary.kills.seed", 1));
    JobSpec job =
        KillCampaign.job(directory.resolve("job.yaml"), 10_000)
            .withMasks(); // it is stopped long before
    List<CrashMoment> moments = new ArrayList<>(IN_ROUNDS);
    moments.addAll(AT_SITES);
    Collections.shuffle(moments, random);
    List<CrashMoment> ofMasks =
        List.of(CrashMoment.MEMBERS_ASKED, CrashMoment.SET_RECORDED, CrashMoment.KEY_OPENED);
    List<ModelRow> models;
    int done;
    try (KillCampaign campaign = new KillCampaign(directory.resolve("killed"), job)) {
      campaign.plan("north", CrashMoment.KEY_MADE, 1);
      campaign.plan(KillCampaign.COORDINATOR, CrashMoment.COMMITTEE_FOUNDED, 1);
      campaign.startAll();
      for (String process : List.of("north", KillCampaign.COORDINATOR)) {
        campaign.awaitKill(process);
        campaign.start(process);
      }
      for (int i = 0; campaign.kills() < kills; i++) {
        String site = KillCampaign.SITES.get(random.nextInt(3));
        if (i % 3 == 1) {
          TimeUnit.MILLISECONDS.sleep(random.nextInt(3_000)); // the instant of the kill, not a wait
          campaign.killNow(random.nextBoolean() ? KillCampaign.COORDINATOR : site);
        } else {
          CrashMoment moment =
              i % 3 == 0 ? ofMasks.get(i / 3 % 3) : moments.get(i / 3 % moments.size());
          campaign.killAt(
              AT_SITES.contains(moment) || moment == CrashMoment.SET_RECORDED
                  ? site
                  : KillCampaign.COORDINATOR,
              moment,
              1);
        }
      }
      campaign.plan(KillCampaign.COORDINATOR, CrashMoment.ROUND_PUBLISHED, 2);
      models = modelsAtKill(campaign);
      done = campaign.kills();
      for (String site : KillCampaign.SITES) {
        try (Stream<Path> files = Files.list(campaign.directoryOf(site).resolve("home/masks"))) {
          ByteBuffer file = ByteBuffer.wrap(Files.readAllBytes(files.findFirst().orElseThrow()));
          assertThat(
                  IntStream.range(0, file.limit() / 104)
                      .map(entry -> file.getInt(51 + 104 * entry)))
              .as("one set a round at %s", site)
              .containsExactlyElementsOf(models.stream().map(ModelRow::round).toList());
        }
      }
    }
    try (KillCampaign calm = new KillCampaign(directory.resolve("calm"), job)) {
      calm.plan(KillCampaign.COORDINATOR, CrashMoment.ROUND_PUBLISHED, models.size() - 1);
      calm.startAll();
      assertThat(modelsAtKill(calm)).isEqualTo(models);
    }
    System.out.printf(
        "masked kill campaign: %d SIGKILLs, %d rounds, one set a round, all digests equal%n",
        done, models.size() - 1);
  }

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
  void anAlgorithmWithStateEndsWithTheSameBitsAtEverySite() throws Exception {
    String lines = "algorithm: {name: scaffold, sites: 3};update: {encoding: int8}";
    endsWithTheSameBitsAtEverySite(jobWith(2 * killsOfEachAlgorithm() + 2, "", lines));
  }

  @ParameterizedTest
  @Tag("release")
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
              files.filter(
                  file ->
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
  @Tag("release")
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
      int rounds = modelsAtKill(campaign).size() - 1;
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

  private static List<ModelRow> modelsAtKill(KillCampaign campaign) throws Exception {
    campaign.awaitKill(KillCampaign.COORDINATOR);
    try (Ledger ledger =
        SqliteLedger.readOnly(campaign.home().coordinatorHome().resolve("ledger.db"))) {
      return ledger.models(ledger.jobs().get(0).runId());
    }
  }
}
