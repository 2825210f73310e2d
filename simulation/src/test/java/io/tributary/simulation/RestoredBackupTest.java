package io.tributary.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.certs.CertificateAuthority;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.agent.AgentEnding;
import io.tributary.client.agent.SiteRestore;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.RestoreGuard;
import io.tributary.coordinator.store.HomeLedger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A real coordinator and a real site, whose homes are copied and put back. */
@Timeout(120)
@Tag("slow")
class RestoredBackupTest {
  private static final String PRIVATE = "privacy: {protect: record, epsilon: 3, delta: 1.0e-5}";
  private static final Clock CLOCK = Clock.systemUTC();

  @TempDir Path directory;
  private CoordinatorConfig config;
  private String budget = "";

  @BeforeEach
  void prepare() throws IOException {
    var unused =
        CertificateAuthority.local(directory.resolve("pki"))
            .issueSite(new SiteName("north"), false);
    config = CoordinatorConfig.local(directory.resolve("pki"), directory.resolve("fed"));
    Files.write(
        directory.resolve("north.csv"),
        IntStream.range(-1, 300)
            .mapToObj(i -> i < 0 ? "x,y" : i + "," + (i < 150 ? "a" : "b"))
            .toList());
  }

  /** A step takes all records, so that its cost does not depend on the secret split. */
  private static JobSpec job(String name, String more) {
    return JobSpec.fromYaml(
        """
        name: %s
        rounds: 2
        model: {preset: logistic-regression}
        data: {features: [{name: x, range: [0, 300]}], label: {name: y, classes: [a, b]}}
        local: {learning-rate: 0.05, batch-size: 300, steps: 2}
        round: {cohort: 1, max-attempts: 1}
        %s
        """
            .formatted(name, more));
  }

  private SiteConfig site(int port) throws IOException {
    return SiteConfig.read(
        Files.writeString(
            directory.resolve("north.yaml"),
            """
            coordinator: {host: 127.0.0.1, port: %s}
            home: north
            data: north.csv
            tls: {certificate: pki/sites/north/site.pem, key: pki/sites/north/site-key.pem, ca: pki/ca.pem}
            %s
            """
                .formatted(port, budget)));
  }

  private AgentEnding play(JobSpec job) throws IOException {
    try (CoordinatorServer server = CoordinatorServer.start(config)) {
      server.jobs().submitOrGoOn(job).join();
      AgentEnding ending =
          ClientAgent.open(site(server.port()), AgentOptions.standard().untilDone(true)).run();
      server.jobs().stop(job.name()).exceptionally(hasEnded -> null).join();
      return ending;
    }
  }

  private void complete(JobSpec job) throws IOException {
    AgentEnding ending = play(job);
    assertThat(ending.kind()).as(ending.message()).isEqualTo(AgentEnding.Kind.COMPLETED);
  }

  private void copy(String from, String to) throws IOException {
    if (Files.exists(directory.resolve(to))) {
      ScratchDirectory.deleteTree(directory.resolve(to));
    }
    try (Stream<Path> files = Files.walk(directory.resolve(from))) {
      for (Path file : files.toList()) {
        Files.copy(
            file,
            directory.resolve(to).resolve(directory.resolve(from).relativize(file)),
            StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }

  private void assertCoordinatorStops() throws IOException {
    try (CoordinatorServer server = CoordinatorServer.start(config);
        ClientAgent site = ClientAgent.open(site(server.port()), AgentOptions.standard())) {
      site.start();
      assertThat(server.failed().join()).hasMessageContaining("older backup: site north holds");
    }
    assertThatThrownBy(() -> CoordinatorServer.start(config))
        .hasMessageContaining("accept-restore");
  }

  private void assertAudited(String home) {
    assertThat(directory.resolve(home + "/audit/000001.jsonl"))
        .content()
        .contains("noticed-restore", "accepted-restore");
  }

  private double spent() throws IOException {
    return site(1).readAccount().statement().spent();
  }

  @Test
  void aCoordinatorRestoredWithinAJobSignsNoRoundAgainAndGoesOnOnceThatIsAccepted()
      throws IOException {
    try (CoordinatorServer server = CoordinatorServer.start(config)) {
      server.jobs().submit(job("first", "")).join();
    }
    copy("fed", "backup");
    complete(job("first", ""));
    assertThatThrownBy(() -> RestoreGuard.accept(config, CLOCK))
        .hasMessageContaining("nothing was changed");
    copy("backup", "fed");
    assertCoordinatorStops();
    List<SignedStatement> rounds =
        HomeLedger.read(
            directory.resolve("fed"), ledger -> ledger.log(ledger.jobs().get(0).runId(), 1, 9));
    assertThat(rounds).isEmpty();
    assertThat(RestoreGuard.accept(config, CLOCK)).containsExactly("first");
    complete(job("second", ""));
    assertAudited("fed");
  }

  @Test
  void aCoordinatorThatLacksAWholeJobStopsUntilItsNewestHomeIsBack() throws IOException {
    complete(job("first", ""));
    copy("fed", "backup");
    complete(job("second", ""));
    copy("fed", "newest");
    copy("backup", "fed");
    assertCoordinatorStops();
    copy("fed/restore", "newest/restore");
    copy("newest", "fed");
    complete(job("third", ""));
  }

  @Test
  void aNewHomeWithTheSameKeysIsNoBackup() throws IOException {
    complete(job("first", ""));
    ScratchDirectory.deleteTree(directory.resolve("fed"));
    complete(job("first", ""));
  }

  @Test
  void aRestoredSiteSendsNothingUntilItIsChargedWhatItHadSpent() throws IOException {
    budget = "privacy: {epsilon: 3.6, delta: 1.0e-5}";
    ClientAgent.open(site(1), AgentOptions.standard()).close();
    copy("north", "backup");
    complete(job("first", PRIVATE));
    double before = spent();
    copy("backup", "north");
    assertThat(play(job("second", PRIVATE)).message()).contains("accept-restore");
    assertThat(directory.resolve("north/privacy/spend")).isEmptyFile();
    assertThat(SiteRestore.accept(site(1), CLOCK)).singleElement().asString().startsWith("first.");
    assertThat(spent()).isCloseTo(before, within(0.05));
    assertThatThrownBy(() -> SiteRestore.accept(site(1), CLOCK))
        .hasMessageContaining("nothing was changed");
    assertAudited("north");
    assertThat(play(job("third", PRIVATE)).message()).contains("budget would be spent");
    complete(job("small", PRIVATE.replace("3", "0.5")));
  }

  @Test
  void aSiteWithoutABudgetChargesWhatItHadLostAndGoesOn() throws IOException {
    complete(job("first", PRIVATE));
    double before = spent();
    ScratchDirectory.deleteTree(directory.resolve("north"));
    complete(job("second", ""));
    assertThat(spent()).isCloseTo(before, within(0.05));
  }
}
