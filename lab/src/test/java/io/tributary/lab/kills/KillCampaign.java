package io.tributary.lab.kills;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.lab.TestPrograms;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.LocalFederation;
import io.tributary.simulation.LoopbackPort;
import io.tributary.simulation.ManagedProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * One run of a small job by real processes over real TLS, during which any of them may be killed
 * with SIGKILL at a named moment or at any instant, and started again.
 */
final class KillCampaign implements AutoCloseable {
  static final String COORDINATOR = LocalFederation.COORDINATOR;
  static final List<String> SITES = List.of("east", "north", "west");

  /** Nothing here takes nearly as long, even on a busy machine; it turns a hang into a failure. */
  static final Duration LONGEST_WAIT = Duration.ofMinutes(5);

  /** Final models of jobs that were not disturbed, by rounds and model width. */
  private static final Map<List<Integer>, String> CALM_DIGESTS = new HashMap<>();

  /** Of the smallest model here. */
  static final int WIDTH = 16;

  private final FederationHome home;
  private final LocalFederation federation;
  private int kills;

  KillCampaign(Path directory, JobSpec job) throws IOException {
    this(directory, job, LoopbackPort.free());
  }

  /** A campaign whose sites dial this port; the coordinator's own is in its endpoint.json. */
  KillCampaign(Path directory, JobSpec job, int port) throws IOException {
    Map<String, byte[]> texts = new LinkedHashMap<>();
    for (String site : SITES) {
      texts.put(site, "not read by the steady trainer".getBytes(StandardCharsets.UTF_8));
    }
    var table =
        new FederationHome.SiteFiles(
            "a.csv",
            Files.readAllBytes(Path.of("../examples/patients/north.csv")),
            Map.of("format", "csv"),
            null);
    this.home =
        job.protectsRecords()
            ? FederationHome.createWith(
                directory,
                job,
                SITES.stream().collect(Collectors.toMap(site -> site, site -> table)),
                port,
                Clock.systemUTC())
            : FederationHome.create(directory, job, texts, port, Clock.systemUTC());
    this.federation = new LocalFederation(home, TestPrograms.launcher(KillableMain.class));
  }

  /**
   * A job of this many rounds in which every site takes part in every round, and whose server has
   * state to lose.
   */
  static JobSpec job(Path file, int rounds) throws IOException {
    return job(file, rounds, 600_000, WIDTH);
  }

  /** The same with another rejoin grace and model width. */
  static JobSpec job(Path file, int rounds, long rejoinGraceMillis, int width) throws IOException {
    Files.writeString(
        file,
        """
        name: campaign
        seed: 11
        rounds: %d
        model: {width: %d, layers: 1, heads: 2, feed-forward-width: 32, context-length: 32}
        local: {learning-rate: 0.01, batch-size: 8, steps: 5, proximal-mu: 0.1}
        server: {optimizer: yogi, learning-rate: 0.01, final-learning-rate: 0.005}
        round:
          cohort: %d
          quorum: %d
          deadline-millis: 600000
          rejoin-grace-millis: %d
          evaluation-deadline-millis: 120000
          start-wait-millis: 600000
          max-attempts: 50
        """
            .formatted(rounds, width, SITES.size(), SITES.size(), rejoinGraceMillis));
    return JobSpec.read(file);
  }

  /** The final model of {@link #job} when nothing goes wrong; played once for all tests. */
  static String calmDigest(int rounds, int width) throws IOException, InterruptedException {
    List<Integer> key = List.of(rounds, width);
    String known = CALM_DIGESTS.get(key);
    if (known == null) {
      try (ScratchDirectory scratch = ScratchDirectory.create("kills");
          KillCampaign campaign =
              new KillCampaign(
                  scratch.path().resolve("calm"),
                  job(scratch.path().resolve("job.yaml"), rounds, 600_000, width))) {
        known = campaign.inThisProcess().modelDigest();
      }
      CALM_DIGESTS.put(key, known);
    }
    return known;
  }

  /** Nobody is killed here, so nobody needs a process of its own. */
  JobSummary inThisProcess() {
    List<ClientAgent> agents = new ArrayList<>();
    try (CoordinatorServer coordinator =
        CoordinatorServer.start(CoordinatorConfig.read(home.coordinatorConfig()))) {
      try {
        for (String site : SITES) {
          ClientAgent agent =
              ClientAgent.open(
                  SiteConfig.read(home.siteConfig(site)),
                  AgentOptions.with(unused -> new SteadyTrainer()).untilDone(true));
          agents.add(agent);
          agent.start();
        }
        JobSummary summary =
            coordinator
                .run(JobSpec.read(home.job()))
                .orTimeout(LONGEST_WAIT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        assertThat(summary.isCompleted()).as(summary.reason()).isTrue();
        for (ClientAgent agent : agents) { // each fetches the finished model
          agent.ending().orTimeout(LONGEST_WAIT.toMillis(), TimeUnit.MILLISECONDS).join();
        }
        return summary;
      } finally {
        agents.forEach(ClientAgent::close);
      }
    }
  }

  LocalFederation federation() {
    return federation;
  }

  FederationHome home() {
    return home;
  }

  int kills() {
    return kills;
  }

  Path directoryOf(String process) {
    return home.log(process).getParent();
  }

  void start(String process) throws IOException {
    if (process.equals(COORDINATOR)) {
      federation.startCoordinator();
    } else {
      federation.startSite(process);
    }
  }

  void startAll() throws IOException {
    start(COORDINATOR);
    for (String site : SITES) {
      start(site);
    }
  }

  /** Has a process killed when it passes a moment; see {@link #awaitKill}. */
  void plan(String process, CrashMoment moment, int times) throws IOException {
    PlannedCrash.plan(directoryOf(process), moment, times);
  }

  /** Waits until the planned moment is reached, and kills the process there with SIGKILL. */
  void awaitKill(String process) throws IOException, InterruptedException {
    if (!killedBeforeTheEnd(process)) {
      throw new AssertionError(process + " ended before it passed " + plan(process));
    }
  }

  /**
   * The same where the job may end before that moment comes.
   *
   * @return whether it came
   */
  boolean killedBeforeTheEnd(String process) throws IOException, InterruptedException {
    Path directory = directoryOf(process);
    ManagedProcess running = federation.process(process);
    long deadline = System.nanoTime() + LONGEST_WAIT.toNanos();
    while (!Files.exists(PlannedCrash.markerIn(directory))) {
      if (!running.alive() && running.exitCode().orElseThrow() == 0) {
        return false;
      }
      if (!running.alive() || System.nanoTime() > deadline) {
        throw new AssertionError(
            process
                + (running.alive() ? " hangs" : " failed")
                + " before it passed "
                + plan(process)
                + "; its log ends:\n"
                + running.endOfLog());
      }
      TimeUnit.MILLISECONDS.sleep(5); // polling another process; nothing to wait on
    }
    federation.kill(process);
    kills++;
    PlannedCrash.forget(directory);
    return true;
  }

  private String plan(String process) throws IOException {
    return Files.readString(PlannedCrash.planIn(directoryOf(process)));
  }

  /** Kills the coordinator at its planned moment, and returns the models in its ledger. */
  List<ModelRow> modelsAtKill() throws IOException, InterruptedException {
    awaitKill(COORDINATOR);
    try (Ledger ledger = SqliteLedger.readOnly(home.coordinatorHome().resolve("ledger.db"))) {
      return ledger.models(ledger.jobs().get(0).runId());
    }
  }

  /** Kills a process at the moment and starts it again. */
  void killAt(String process, CrashMoment moment, int times)
      throws IOException, InterruptedException {
    plan(process, moment, times);
    awaitKill(process);
    start(process);
  }

  /** Kills a process wherever it is, and starts it again. */
  void killNow(String process) throws IOException, InterruptedException {
    federation.kill(process);
    kills++;
    start(process);
  }

  /** Waits for what the processes must bring about. */
  void await(BooleanSupplier condition) throws InterruptedException {
    ManagedProcess coordinator = federation.process(COORDINATOR);
    long deadline = System.nanoTime() + LONGEST_WAIT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime())
          .as(() -> "the coordinator's log ends: " + coordinator.endOfLog())
          .isLessThan(deadline);
      TimeUnit.MILLISECONDS.sleep(20); // polling another process; nothing to wait on
    }
  }

  boolean coordinatorRuns() {
    return federation.process(COORDINATOR).alive();
  }

  /** Waits for the job's end. */
  JobSummary finish() throws IOException, InterruptedException {
    ManagedProcess coordinator = federation.process(COORDINATOR);
    assertThat(coordinator.await(LONGEST_WAIT))
        .as("the coordinator ends; its log ends:%n%s", coordinator.endOfLog())
        .isTrue();
    assertThat(coordinator.exitCode()).as(coordinator.endOfLog()).hasValue(0);
    String lastLine = coordinator.endOfLog().strip().lines().reduce("", (a, b) -> b);
    return new ObjectMapper().readValue(lastLine, JobSummary.class);
  }

  @Override
  public void close() {
    federation.close();
  }
}
