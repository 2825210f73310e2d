package io.tributary.lab.kills;

import static io.tributary.lab.kills.KillCampaignIT.AT_SITES;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.ScratchDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills as in {@link KillCampaignIT}, in a job that spends a privacy budget. */
@Tag("slow")
@Timeout(value = 1, unit = TimeUnit.HOURS)
@Tag("sized")
class KilledBudgetIT {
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
                    // On a busy machine, a restart can take longer than the default grace.
                    .replace("cohort: 2", "cohort: 3, quorum: 3, rejoin-grace-millis: 600000")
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
}
