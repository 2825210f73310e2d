package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.CertificateRole;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.tls.TlsProvider;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Route;
import io.tributary.common.wire.WireClient;
import io.tributary.coordinator.job.JobSummary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Stewards, roles and the audit, by the commands that people give. */
@Timeout(120)
@Tag("slow")
class GovernanceTest extends ExampleFederation {
  @BeforeEach
  void federate() throws Exception {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 2");
  }

  private void add(String file, String line) throws IOException {
    Files.writeString(directory.resolve(file), line + "\n", StandardOpenOption.APPEND);
  }

  /** Asks until the answer has the words. */
  private List<JsonNode> audit(String of, String words) throws IOException {
    return new ObjectMapper()
        .readerFor(JsonNode.class)
        .<JsonNode>readValues(
            run(0, "audit show --output json --config ~" + of + ".yaml --with " + words))
        .readAll();
  }

  private CompletableFuture<JobSummary> submit() {
    return coordinator.run(JobSpec.read(directory.resolve("job.yaml")));
  }

  @Test
  void aJobWaitsForItsStewardWhileOthersRunAndBothEndsWriteTheSameDown() throws Exception {
    var unusedTime = waitForTheSteward();
  }

  @Test
  @Tag("measures")
  void aJobBeginsOnlyAfterItsApproval() throws Exception {
    Duration took = waitForTheSteward();
    System.out.printf("BENCHMARK from an approval to the first task: %d ms%n", took.toMillis());
    assertThat(took).isGreaterThanOrEqualTo(Duration.ZERO);
  }

  /** Returns the time from the approval to the first task. */
  private Duration waitForTheSteward() throws Exception {
    add(
        "north.yaml",
        "policy: {approval: steward, metrics: [held-out-loss]}\non-event: echo $TRIBUTARY_EVENT $TRIBUTARY_JOB >> north.events");
    add("coordinator.yaml", "on-event: cat >> events");
    coordinator.close();
    serve();
    start("north", "south");
    CompletableFuture<JobSummary> waiting = submit();
    await("job list --config ~coordinator.yaml", "waits for north: its steward has not decided");
    for (String asked : List.of("job show patients", "job status")) {
      assertThat(run(0, asked + " --config ~coordinator.yaml"))
          .containsPattern("north +yes +idle +its steward");
    }

    change("job.yaml", "name: patients", "name: other");
    change("job.yaml", "cohort: 2", "cohort: 2, quorum: 1, max-attempts: 1");
    train();
    assertThat(audit("north", "offered-task")).isEmpty();

    assertThat(run(3, "client approve patients --config ~north.yaml"))
        .contains("nobody has read it");
    run(0, "client refuse patients --config ~north.yaml --reason $(id)");
    assertThat(waiting.get().reason()).contains("its steward refuses: $(id)");
    assertThat(run(0, "client explain patients --config ~north.yaml"))
        .contains("rounds: 2")
        .doesNotContain("metric training-loss");
    run(0, "client approve patients --config ~north.yaml");
    run(0, "job resume patients --config ~coordinator.yaml");
    assertThat(coordinator.jobs().ended("patients").get().isCompleted()).isTrue();
    assertThat(finished.get("north").take()).exists();

    Duration took =
        Duration.between(
            Instant.parse(audit("north", "\"approved\"").get(0).path("at").asText()),
            Instant.parse(audit("north", "offered-task").get(0).path("at").asText()));
    JsonNode round = json("job show patients --config ~coordinator.yaml").at("/status/history/1");
    assertThat(round.at("/sites/0/metrics")).isEmpty();
    assertThat(round.at("/heldOut/sites/0/scores")).isEmpty();
    assertThat(round.at("/heldOut/sites/1/scores")).isNotEmpty();
    closeAll();
    for (String end : List.of("north", "coordinator")) {
      assertThat(audit(end, "offered-update north").get(0).path("digest"))
          .isEqualTo(round.at("/sites/0/updateDigest"));
      assertThat(audit(end, "answered patients north"))
          .extracting(line -> line.path("verdict").asText())
          .containsExactly("waits", "refuses", "agrees");
      assertThat(run(0, "audit show --config ~" + end + ".yaml"))
          .doesNotContain("invented-", "BROKEN", "warning");
      run(0, "audit verify --config ~" + end + ".yaml");
    }
    Path copy = Files.createDirectories(directory.resolve("copy/audit")).resolve("000001.jsonl");
    Files.writeString(
        copy, run(0, "audit show --output json --config ~north.yaml").replace("refuses", "agrees"));
    assertThat(run(0, "audit show --home ~copy --with answered patients"))
        .contains("warning: the chain breaks at 1 of")
        .containsOnlyOnce("BROKEN");
    assertThat(Files.readAllLines(directory.resolve("north.events")))
        .containsExactly(
            "waits patients",
            "waits other",
            "completed other",
            "failed patients",
            "completed patients");
    assertThat(Files.readString(directory.resolve("events")))
        .contains("has not decided", "refuses: $(id)", "Job patients: completed");
    return took;
  }

  @Test
  void aSiteGetsALostReceiptAgainEvenAfterItsJobAndARestartOfTheCoordinator() throws Exception {
    start("north", "south");
    train();
    closeAll();
    Path receipt;
    try (Stream<Path> files =
        Files.walk(SiteConfig.read(directory.resolve("north.yaml")).homePath())) {
      receipt = files.filter(file -> file.endsWith("1.receipt")).findAny().orElseThrow();
    }
    byte[] signed = Files.readAllBytes(receipt);
    Files.delete(receipt);

    serve();
    start("north");

    await("client receipts verify --config ~north.yaml", "2 receipts: 2 counted once");
    assertThat(receipt).hasBinaryContent(signed);
  }

  @Test
  void aChangedByteAsksAgainAndARefusalStopsWorkUnderWay() throws Exception {
    add("north.yaml", "policy: {approval: steward}");
    change("job.yaml", "steps: 20", "steps: 9000000");
    add("job.yaml", "sites: [north]");
    change("job.yaml", "cohort: 2", "cohort: 1");
    run(0, "client explain --job ~job.yaml --config ~north.yaml");
    run(0, "client approve patients --config ~north.yaml");
    change("job.yaml", "rounds: 2", "rounds: 3");
    start("north");
    CompletableFuture<JobSummary> job = submit();
    await("job list --config ~coordinator.yaml", "waits for north");
    assertThat(json("job show patients --config ~coordinator.yaml").at("/status/waiting"))
        .isEmpty();
    assertThat(run(3, "job check --job ~job.yaml --config ~coordinator.yaml"))
        .contains("has not decided")
        .doesNotContain("300");
    assertThat(run(2, "client approve patients --config ~north.yaml"))
        .contains("stands for 2 jobs");

    String digest =
        json("client explain --job ~job.yaml --config ~north.yaml").path("job-digest").asText();
    run(0, "client approve --config ~north.yaml " + digest);
    await("audit show --config ~north.yaml --with took-task", "train");
    run(0, "client refuse --reason withdrawn --config ~north.yaml " + digest);
    assertThat(job.get().reason()).contains("withdrawn");
    assertThat(job.get().rounds()).isZero();
    await("audit show --config ~north.yaml --with announced", "failed");
  }

  @Test
  void quietHoursInTheMiddleOfAJobFailNoRound() throws Exception {
    add("north.yaml", "policy: {quiet-hours: 00:00-00:01 UTC}");
    change("job.yaml", "rounds: 2", "rounds: 1000");
    change(
        "job.yaml",
        "cohort: 2",
        "cohort: 2, max-attempts: 1, rejoin-grace-millis: 1000, start-wait-millis: 1000");
    change("north.yaml", "port: \\d+", "port: " + coordinator.port());

    AtomicBoolean quiet = new AtomicBoolean();
    Instant midnight = Instant.now().plus(1, ChronoUnit.DAYS).truncatedTo(ChronoUnit.DAYS);
    InstantSource time = () -> midnight.minusMillis(quiet.get() ? 0 : 1);
    ClientAgent north =
        ClientAgent.open(
            SiteConfig.read(directory.resolve("north.yaml")),
            Kinds.with(AgentOptions.standard(), "clock", time.withZone(ZoneOffset.UTC)));
    open.push(north);
    north.start();
    start("south");
    await("site list --config ~coordinator.yaml", "north");
    await("site list --config ~coordinator.yaml", "south");
    CompletableFuture<JobSummary> job = submit();
    await("job list --config ~coordinator.yaml", "patients");
    await("job status --config ~coordinator.yaml", "committed");
    quiet.set(true);
    await("job list --config ~coordinator.yaml", "waits for north: quiet hours");
    int tasks = audit("north", "took-task").size();
    assertThatThrownBy(() -> job.get(2_200, TimeUnit.MILLISECONDS))
        .as("longer than all its waits")
        .isInstanceOf(TimeoutException.class);
    assertThat(audit("north", "took-task")).hasSize(tasks);
    int round = json("job list --config ~coordinator.yaml").at("/0/round").asInt();
    quiet.set(false);
    await("job status --config ~coordinator.yaml", " " + (round + 2) + " committed");
  }

  @Test
  void aNewCertificateKeepsAPersonsLimitUntilItIsLifted() throws Exception {
    String issue = "certs issue --dir ~pki --operator ada --force";
    String list =
        "job list --coordinator localhost:" + coordinator.port() + " --identity ~pki/people/ada";
    run(0, "job submit --config ~coordinator.yaml --job ~job.yaml");
    run(0, issue + " --study heart");
    assertThat(run(0, issue)).contains("limited to the studies heart, as before");
    run(0, "certs revoke --dir ~pki --person ada");
    run(0, issue);
    assertThat(run(0, list)).doesNotContain("patients");

    run(2, issue + " --study heart --study *");
    run(0, issue + " --study *");
    assertThat(run(0, list)).contains("patients");
    assertThat(run(0, issue)).doesNotContain("limited");
  }

  @Test
  void eachRoleMayDoItsPartAndNoMore() throws Exception {
    run(0, "certs issue --dir ~pki --operator ada");
    run(0, "certs issue --dir ~pki --auditor bob");
    run(0, "certs issue --dir ~pki --steward eve@north");
    assertThat(run(3, "certs issue --dir ~pki --operator north")).contains("name of a site");
    assertThat(run(3, "certs invite --dir ~pki --address localhost:1 --site ada"))
        .contains("name of a person");
    String as = " --coordinator localhost:" + coordinator.port() + " --identity ~pki/people/";
    for (String command :
        List.of(
            "job submit --job ~job.yaml",
            "job pause patients",
            "job resume patients",
            "job stop patients",
            "site eject south",
            "site readmit south",
            "site eject north")) {
      assertThat(run(3, command + as + "bob")).contains("role auditor may not", "403");
      run(3, command + as + "eve");
      run(0, command + as + "ada");
    }
    assertThat(audit("coordinator", "asked operator"))
        .hasSize(8)
        .first()
        .asString()
        .contains("POST /v1/plan");
    assertThat(audit("coordinator", "was-refused bob")).isNotEmpty();
    run(0, "job show patients" + as + "bob");
    run(0, "audit verify" + as + "bob");
    run(3, "job show patients" + as + "eve");
    assertThat(run(0, "audit show" + as + "eve"))
        .contains("sites/north/eject")
        .doesNotContain("site=south");
    run(0, "certs revoke --dir ~pki --person ada");
    assertThat(run(3, "job list" + as + "ada")).contains("revoked");
    assertThat(run(0, "audit show --certs" + as + "bob")).contains("operator ada", "revoked");

    Route route = Route.to("localhost:" + coordinator.port());
    TlsMaterial site =
        TlsMaterial.loadSite(directory.resolve("pki/sites/south"), Clock.systemUTC());
    TlsMaterial person =
        TlsMaterial.loadPerson(directory.resolve("pki/people/bob"), Clock.systemUTC());
    try (WireClient wire = new WireClient(Clock.systemUTC())) {
      assertThat(
              wire.http(
                      route,
                      TlsContexts.forSite(
                          Kinds.with(site, "role", CertificateRole.PERSON),
                          TlsProvider.preferred()),
                      "GET",
                      "/v1/jobs",
                      new byte[0])
                  .get()
                  .code())
          .isEqualTo(403);
      assertThatThrownBy(() ->
              wire.ask(
                      route,
                      TlsContexts.forSite(
                          Kinds.with(person, "role", CertificateRole.SITE),
                          TlsProvider.preferred()),
                      ClientMessages.certificate(true),
                      session -> {})
                  .get())
          .hasMessageContaining("auditor bob is no site");
    }
  }

  @Test
  void nothingLeavesASiteWhoseAuditCannotBeWritten() throws Exception {
    start("north");
    await("audit show --config ~north.yaml", "connected");
    await("audit show --config ~coordinator.yaml", "software=tributary-client/");
    assertThat(audit("coordinator", "site=north software=")).isNotEmpty();
    Files.delete(directory.resolve("north-home/audit/lock"));
    Files.createDirectory(directory.resolve("north-home/audit/lock"));
    change("job.yaml", "cohort: 2", "cohort: 1");
    CompletableFuture<JobSummary> job = submit();
    await("audit show --config ~coordinator.yaml", "disconnected");
    assertThat(audit("coordinator", "sent-evaluation")).isEmpty();
    Files.delete(directory.resolve("north-home/audit/lock"));
    assertThat(job.get().isCompleted()).isTrue();
    assertThat(audit("north", "lost-lines")).hasSize(1);
  }
}
