package io.tributary.lab.kills;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.JobSpec;
import io.tributary.common.store.CrashMoment;
import io.tributary.lab.TestPrograms;
import io.tributary.lab.link.FaultyLink;
import io.tributary.simulation.LoopbackPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Bad links and jumping clocks between real processes: the model comes out the same. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("slow")
@Tag("heavy")
class LinkFaultIT {
  private static final int ROUNDS = 2;

  /** About 900 kB of update: several chunks. */
  private static final int WIDTH = 192;

  @TempDir Path directory;

  /** Clocks jump within the certificates' dates: beyond them nobody gets in, as it must be. */
  @Test
  void aTricklingLinkCutInChunksAndClocksThatJumpBothWaysChangeNothing() throws Exception {
    String calm = KillCampaign.calmDigest(ROUNDS, WIDTH);
    JobSpec job = KillCampaign.job(directory.resolve("job.yaml"), ROUNDS, 600_000, WIDTH);
    int port = LoopbackPort.free();
    Random random = new Random(7);
    try (FaultyLink link = FaultyLink.to(port);
        KillCampaign campaign = new KillCampaign(directory.resolve("faulty"), job, port)) {
      List<Long> cuts = new ArrayList<>();
      long at = 0;
      for (int i = 0; i < 10; i++) {
        at += 200_000 + random.nextInt(300_000); // less than an update: in the middle of it
        cuts.add(at);
      }
      link.cutAt(cuts);
      link.trickle(300_000);
      for (String site : KillCampaign.SITES) {
        TestPrograms.dialThrough(link, campaign.home().siteConfig(site));
      }
      campaign.plan(KillCampaign.COORDINATOR, CrashMoment.TASKS_OFFERED, 1);
      campaign.start(KillCampaign.COORDINATOR);
      campaign.start("north");
      campaign.await(() -> link.downBytes() > 0); // both run, and the job waits for the others
      JumpingClock.jump(campaign.directoryOf(KillCampaign.COORDINATOR), Duration.ofHours(5));
      JumpingClock.jump(campaign.directoryOf("north"), Duration.ofHours(3));
      campaign.start("east");
      campaign.start("west");
      campaign.awaitKill(KillCampaign.COORDINATOR);
      JumpingClock.jump(campaign.directoryOf(KillCampaign.COORDINATOR), Duration.ZERO);
      JumpingClock.jump(campaign.directoryOf("north"), Duration.ZERO);
      campaign.start(KillCampaign.COORDINATOR);
      assertThat(campaign.finish().modelDigest()).isEqualTo(calm);
      assertThat(link.cuts()).as("cuts that happened").isGreaterThanOrEqualTo(5);
      LedgerAudit.everyUpdateIsFoldedOnce(campaign, ROUNDS);
    }
  }
}
