package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.coordinator.job.JobSummary;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Analyses over TLS, beside their simulation. */
@Timeout(300)
@Tag("slow")
class DeployedAnalysisTest extends ExampleFederation {
  private static final String JOB =
      """
      name: odds
      analysis: {method: logistic, outcome: ill, covariates: [age, stamp, {name: arm, values: [x, y, z]}]}
      round: {cohort: 3, rejoin-grace-millis: 100, max-attempts: 1}
      privacy: {masked: true}
      """;

  @BeforeEach
  void threeSites() throws Exception {
    federate("patients");
    // Or a declined job would wait for these two.
    run(0, "certs revoke --dir ~pki --site north");
    run(0, "certs revoke --dir ~pki --site south");
    closeAll();
    change("coordinator.yaml", "home: ", "spool: {keep: true}\nhome: ");
    serve();
    List<String> rows =
        Files.readAllLines(
            Files.copy(
                Path.of("../client/src/test/resources/analyses/rows.csv"),
                directory.resolve("rows.csv")));
    for (String site : List.of("a", "b", "c")) {
      run(0, "certs issue --dir ~pki --site " + site);
      Files.writeString(
          directory.resolve(site + ".yaml"),
          Files.readString(directory.resolve("north.yaml")).replace("north", site));
      Files.write(
          directory.resolve(site + ".csv"),
          rows.stream().filter(row -> row.matches("(site|" + site + "),.*")).toList());
    }
    Files.writeString(directory.resolve("job.yaml"), JOB);
  }

  private JobSummary outcome(String job) throws Exception {
    return coordinator.run(JobSpec.fromYaml(job)).get();
  }

  private String shownWhenHalted() throws Exception {
    String shown;
    do {
      shown = run(0, "job show odds --config ~coordinator.yaml");
    } while (!shown.contains("paused") && !shown.contains("failed"));
    return shown;
  }

  @Test
  void aSiteThatLeavesOrChangesItsRowsPausesTheJobWhichThenEndsAsItsSimulation() throws Exception {
    start("a", "b");
    change("c.yaml", "port: \\d+", "port: " + coordinator.port());
    CountDownLatch states = new CountDownLatch(4);
    CrashPoint inRoundThree =
        moment -> {
          if (moment == CrashMoment.MODEL_RECEIVED) {
            states.countDown();
          }
          if (states.getCount() == 0) {
            throw new IllegalStateException("killed");
          }
        };
    try (ClientAgent mortal =
        ClientAgent.open(
            SiteConfig.read(directory.resolve("c.yaml")),
            Kinds.with(AgentOptions.standard(), "crash", inRoundThree))) {
      run(0, "job submit --config ~coordinator.yaml --job ~job.yaml");
      mortal.start();
      states.await();
    }
    assertThat(shownWhenHalted())
        .contains("paused", "round 3 of the analysis needs all its 3 sites (c: ");

    String table = Files.readString(directory.resolve("c.csv"));
    change("c.csv", "c,.*\\R\\z", "");
    start("c");
    run(0, "job resume odds --config ~coordinator.yaml");
    assertThat(shownWhenHalted()).contains("rows have changed", "job resume odds");

    closeAll();
    Files.writeString(directory.resolve("c.csv"), table);
    serve();
    run(0, "certs issue --dir ~pki --site north --force");
    start("a", "b", "c", "north");
    run(0, "job resume odds --config ~coordinator.yaml");
    JobSummary summary = coordinator.jobs().ended("odds").get();
    assertThat(summary.outcome()).isEqualTo("completed");
    assertThat(run(0, "log replay odds --config ~coordinator.yaml"))
        .contains(summary.modelDigest().substring(0, 12));
    assertThat(
            json("simulate --job ~job.yaml --data ~rows.csv --site-column site --dropout 0.3")
                .toString())
        .contains(summary.modelDigest());
    assertThat(
            AnalysisState.in(new ModelDirectory(finished.get("c").take()))
                .flatMap(AnalysisState::result)
                .orElseThrow()
                .sites())
        .containsExactly("a", "b", "c");
  }

  @Test
  void aBrokenRuleIsShownBeforehandAndFailsTheJobBeforeAnySumLeaves() throws Exception {
    change("b.yaml", "home: ", "policy: {least-cell: 45}\nhome: ");
    assertThat(run(0, "client explain --config ~a.yaml --job ~job.yaml"))
        .contains(
            "information matrix",
            "at most 40 rounds",
            "holds: each category",
            "no differential privacy");
    assertThat(run(3, "client explain --config ~b.yaml --job ~job.yaml"))
        .contains("BROKEN", "arm=x");
    assertThat(run(3, "client data --config ~b.yaml --job ~job.yaml")).contains("BROKEN", "arm=x");
    start("a", "b", "c");
    JobSummary summary = outcome(JOB);
    assertThat(summary.reason())
        .contains("Declined by b", "at least 45 rows")
        .doesNotContain("arm");
    assertThat(summary.rounds()).isZero();
    assertThat(run(3, "job check --config ~coordinator.yaml --job ~job.yaml"))
        .contains("at least 45 rows");
  }

  @Test
  void treesNeedSecureAggregationAndEndAsTheirSimulation() throws Exception {
    String trees =
        JOB.replace(
            "logistic, outcome: ill",
            "trees, trees: {count: 2}, outcome: {name: ill, values: [0, 1]}");
    Files.writeString(directory.resolve("job.yaml"), trees);
    Files.writeString(directory.resolve("open.yaml"), trees.replace("true", "false"));
    Files.writeString(
        directory.resolve("strict.yaml"),
        Files.readString(directory.resolve("a.yaml"))
            + "\npolicy: {require: secure-aggregation}\n");
    assertThat(run(3, "client explain --config ~strict.yaml --job ~open.yaml"))
        .contains("privacy: {masked: true}");
    Files.writeString(directory.resolve("unsaid.yaml"), trees.replace("masked: true", ""));
    assertThat(run(0, "client explain --config ~strict.yaml --job ~unsaid.yaml"))
        .as("a plan adds the masks")
        .contains("histograms");
    assertThat(run(0, "client explain --config ~a.yaml --job ~job.yaml"))
        .contains("histograms", "at most 16 rounds", "holds: at least 10 rows");
    start("a", "b", "c");
    JobSummary summary = outcome(trees);
    assertThat(summary.outcome()).isEqualTo("completed");
    assertThat(
            json("simulate --job ~job.yaml --data ~rows.csv --site-column site --dropout 0.1")
                .toString())
        .contains(summary.modelDigest());
  }

  @Test
  void aRefusalDoesNotFailAJobThatAnUndecidedStewardCanCompleteAndItsDraftsLeaveTheQueue()
      throws Exception {
    change("b.yaml", "home: ", "policy: {least-cell: 45}\nhome: ");
    change("c.yaml", "home: ", "policy: {approval: steward}\nhome: ");
    String job = JOB.replace("cohort: 3", "cohort: 2").replace("true", "false");
    Files.writeString(directory.resolve("job.yaml"), job);
    Files.writeString(directory.resolve("draft.yaml"), job.replace("stamp, ", ""));
    start("a", "b", "c");
    await("site list --config ~coordinator.yaml", "\nc ");
    assertThat(run(3, "job check --config ~coordinator.yaml --job ~draft.yaml"))
        .contains("steward");

    run(0, "job submit --config ~coordinator.yaml --job ~job.yaml");
    await("audit show --config ~coordinator.yaml --with answered odds", "waits");
    await("audit show --config ~coordinator.yaml", "at least 45 rows");
    await("job show odds --config ~coordinator.yaml", "waits for c");
    run(0, "client explain odds --config ~c.yaml");
    run(0, "client approve odds --config ~c.yaml");

    JobSummary summary = coordinator.jobs().ended("odds").get();
    assertThat(summary.outcome()).as(summary.reason()).isEqualTo("completed");
    assertThat(
            AnalysisState.in(new ModelDirectory(Path.of(summary.modelDirectory())))
                .flatMap(AnalysisState::result)
                .orElseThrow()
                .sites())
        .containsExactly("a", "c");
  }

  @Test
  void aSiteRemembersItsRowsAndTellsOfAJobThatDiffersByAFewOrRefusesIt() throws Exception {
    change("b.yaml", "home: ", "policy: {require: secure-aggregation}\nhome: ");
    start("a", "b", "c");
    assertThat(outcome(JOB).isCompleted()).isTrue();
    closeAll();
    String crude =
        JOB.replace("odds", "crude").replaceFirst("covariates: .*", "covariates: [stamp]}");
    Files.writeString(directory.resolve("crude.yaml"), crude);
    assertThat(run(0, "client explain --config ~b.yaml --job ~crude.yaml"))
        .contains("WARNING", "differ by fewer than 10", "job odds.");

    serve();
    start("a", "b", "c");
    assertThat(
            outcome(
                    crude
                        .replace("crude", "same")
                        .replace("method", "complete: [age, arm], method"))
                .isCompleted())
        .isTrue();
    String why = "could show fewer than 10 persons";
    assertThat(run(3, "job submit --wait --config ~coordinator.yaml --job ~crude.yaml"))
        .contains("client approve", why);
    assertThat(run(0, "audit show --config ~b.yaml")).contains("near-repeat");
    assertThat(run(0, "client jobs --config ~b.yaml")).contains("waits", why);
    assertThat(run(0, "client explain crude --config ~b.yaml")).contains(why);
    run(0, "client approve crude --config ~b.yaml");
    run(0, "job wait crude --config ~coordinator.yaml");
  }

  @Test
  void aSiteWithABudgetTakesOnlyTheAnalysesThatItLists() throws Exception {
    change(
        "a.yaml",
        "home: ",
        "privacy: {epsilon: 1, delta: 1.0e-6}\npolicy: {statistics: true}\nhome: ");
    assertThat(run(3, "client explain --config ~a.yaml --job ~job.yaml"))
        .contains("policy.analyses lists logistic");
    change("a.yaml", "statistics: true", "analyses: [logistic]");
    assertThat(run(0, "client explain --config ~a.yaml --job ~job.yaml"))
        .contains("information matrix");
  }
}
