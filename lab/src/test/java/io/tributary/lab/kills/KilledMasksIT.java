package io.tributary.lab.kills;

import static io.tributary.lab.kills.KillCampaignIT.AT_SITES;
import static io.tributary.lab.kills.KillCampaignIT.IN_ROUNDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.JobSpec;
import io.tributary.common.store.CrashMoment;
import io.tributary.coordinator.ledger.ModelRow;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills as in {@link KillCampaignIT}, under secure aggregation. */
@Tag("slow")
@Timeout(value = 1, unit = TimeUnit.HOURS)
@Tag("sized")
class KilledMasksIT {
  @TempDir Path directory;

  /** Its three members must all answer, so no kill of one goes unnoticed. */
  @Test
  @Tag("heavy")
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
      models = campaign.modelsAtKill();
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
      assertThat(calm.modelsAtKill()).isEqualTo(models);
    }
    System.out.printf(
        "masked kill campaign: %d SIGKILLs, %d rounds, one set a round, all digests equal%n",
        done, models.size() - 1);
  }
}
