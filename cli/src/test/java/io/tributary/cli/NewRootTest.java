package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.explain.ReceiptAudit;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.TlsMaterial;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The coordinator's machine is lost, and its sites join another root. */
@Timeout(120)
@Tag("slow")
class NewRootTest extends ExampleFederation {
  private static final String NORTH = " --config ~north/client.yaml";

  private void found(String name) throws Exception {
    closeAll();
    run(0, "certs init --dir ~" + name);
    Files.writeString(
        directory.resolve("coordinator.yaml"),
        "{home: %s-home, admin: {port: 0}, listen: {host: 127.0.0.1, port: 0}, tls: {directory: %1$s}}"
            .formatted(name));
    serve();
  }

  private String join(String root, String site) {
    String invitation =
        run(
            0,
            "certs invite --dir ~%s --site %s --address 127.0.0.1:%s"
                .formatted(root, site, coordinator.port()));
    assertThat(invitation).contains("approves every job", "--steward");
    return "client join %s --data ~north.csv --no-start --dir ~%s"
        .formatted(
            invitation
                .lines()
                .filter(line -> line.startsWith("tributary://"))
                .findFirst()
                .orElseThrow(),
            site);
  }

  private SiteConfig config(String site) {
    return SiteConfig.read(directory.resolve(site + "/client.yaml"));
  }

  private void connect(String site) {
    ClientAgent agent = ClientAgent.open(config(site), AgentOptions.standard());
    open.push(agent);
    finished.put(site, new LinkedBlockingQueue<>());
    agent.whenFinished(finished.get(site)::add);
    agent.start();
  }

  private void approve() {
    run(0, "client explain --job ~job.yaml" + NORTH);
    run(0, "client approve patients" + NORTH);
  }

  @Test
  void whatWasSpentStaysSpentAndWhatWasReservedIsFree() throws Exception {
    copy("patients");
    change(
        "job.yaml",
        "cohort: 2}",
        "cohort: 1}\nprivacy: {protect: record, epsilon: 2, delta: 1.0e-5}");
    change("job.yaml", "rounds: 15", "rounds: 2000");
    found("old");
    assertThat(run(0, join("old", "north") + " --steward")).contains("Each job waits");
    change("north/client.yaml", "\\z", "# our budget\nprivacy: {epsilon: 2.5, delta: 1.0e-5}\n");
    approve();
    connect("north");
    run(0, "job submit --config ~coordinator.yaml --job ~job.yaml");
    await("client receipts list" + NORTH, "patients.");
    found("new");
    SiteConfig before = config("north");
    SpendAccount.Statement spent = before.readAccount().statement();
    assertThat(spent.withRunsUnderWay()).isGreaterThan(spent.spent());
    List<ReceiptAudit.Finding> receipts = ReceiptAudit.of(before).verify();

    String join = join("new", "north");
    assertThat(run(3, join)).contains("--new-root", "steward, policy and privacy account");
    assertThat(run(3, join + "-2 --new-root")).contains("has no site that could move");
    connect("north");
    assertThat(run(3, join + " --new-root")).contains("this site is running");
    open.pop().close();
    run(0, join + " --new-root");

    assertThat(Kinds.with(config("north"), "coordinator", before.coordinator())).isEqualTo(before);
    assertThat(directory.resolve("north/client.yaml")).content().contains("# our budget");
    assertThat(before.readAccount().statement().withRunsUnderWay()).isEqualTo(spent.spent());
    assertThat(config("north").approvals().list()).isEmpty();
    assertThat(run(0, "client jobs" + NORTH)).contains("this site left that federation");
    change("job.yaml", "rounds: 2000", "rounds: 2");
    approve();
    connect("north");
    train();
    assertThat(before.readAccount().statement().runs()).hasSize(2);
    assertThat(ReceiptAudit.of(before).verify()).containsAll(receipts);
    assertThat(run(0, "audit show --config ~coordinator.yaml"))
        .doesNotContain(receipts.get(0).run());
  }

  @Test
  void aMoveThatFailsLosesNothingAndTheSameCommandFinishesIt() throws Exception {
    copy("patients");
    found("old");
    assertThat(run(0, join("old", "north"))).contains("approves every job");
    TlsMaterial before = config("north").tls().load(Clock.systemUTC());
    found("new");
    String join = join("new", "north") + " --new-root";
    run(3, join.replaceFirst("/[0-9a-f]{32}/", "/" + "0".repeat(32) + "/"));
    assertThat(config("north").tls().load(Clock.systemUTC()).chain()).isEqualTo(before.chain());

    Path obstacle = Files.createFile(directory.resolve("north/home/former"));
    assertThat(run(1, join)).contains("the same command again");
    assertThatThrownBy(() -> connect("north")).isInstanceOf(UserErrorException.class);
    Files.delete(obstacle);
    run(0, join);
    run(0, join);
    TlsMaterial after = config("north").tls().load(Clock.systemUTC());
    assertThat(after.root()).isEqualTo(TlsMaterial.loadRoot(directory.resolve("new/ca.pem")));
    assertThat(after.key()).isEqualTo(before.key());
    try (Stream<Path> former = Files.list(directory.resolve("north/former"))) {
      assertThat(former.map(kept -> TlsMaterial.loadSite(kept, Clock.systemUTC()).chain()))
          .containsExactly(before.chain());
    }
  }

  @Test
  void aSiteKeepsItsMemoryOfRepeatsForTheNewCoordinator() throws Exception {
    List<String> sites = List.of("north", "south", "west");
    copy("patients");
    change("job.yaml", "cohort: 2}", "cohort: 3, max-attempts: 1}\nprivacy: {masked: true}");
    change("job.yaml", "rounds: 15", "rounds: 2");
    found("old");
    for (String site : sites) {
      run(0, join("old", site));
      connect(site);
    }
    train();
    assertThat(finished.get("north").take()).isDirectory();
    found("new");
    for (String site : sites) {
      run(0, join("new", site) + " --new-root");
      connect(site);
    }
    assertThat(run(0, "client compare patients" + NORTH)).contains("this site alone");
    assertThat(directory.resolve("north/home/used-rows")).isNotEmptyDirectory();
    assertThat(directory.resolve("north/home/totals")).isNotEmptyDirectory();
  }
}
