package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A solved head at unequal sites, over TLS and by the commands that people give. */
@Timeout(300)
@Tag("slow")
class SolvedHeadSitesTest extends ExampleFederation {
  private static final String CONFIG = " --config ~coordinator.yaml";
  private static final String RESTORED = " --config ~backup/coordinator.yaml";

  private void federateImages(String keys) throws IOException {
    federate("pictures");
    ImageSites.folders(directory.resolve("sites/north"), 0, 40);
    ImageSites.folders(directory.resolve("sites/south"), 40, 52);
    for (String site : List.of("north", "south")) {
      change(site + ".yaml", "data: ", "training: {threads: 1}\ndata: sites/");
    }
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: a, rounds: 2, data: {classes: [dark, bright]}, %s}"
            .formatted(keys.replace("TINY", ImageSites.DINOV2)));
  }

  private void assertSitesHave(String digest, int round) throws InterruptedException {
    for (String site : List.of("north", "south")) {
      ModelDescription model = new ModelDirectory(finished.get(site).take()).description();
      assertThat(model.digest()).isEqualTo(digest);
      assertThat(model.round()).isEqualTo(round);
    }
  }

  @Test
  void aBackupFromWithinASolveGoesOnToTheSimulatedModel() throws Exception {
    federateImages("model: {from: 'TINY', tuning: {kind: lora}}, keep: last");
    String simulated =
        json("simulate --job ~job.yaml --data ~sites --threads 1 --out ~run")
            .path("modelDigest")
            .asText();
    closeAll();
    change("coordinator.yaml", "(?m)^home:", "spool: {keep: true}\nhome:");
    serve();
    start("north");
    startUntilFourthExchange("south", () -> run(0, "job submit --job ~job.yaml" + CONFIG));
    assertThat(run(0, "job show a" + CONFIG)).contains("fitting the head, exchange 4");
    coordinator.close();
    closeAll();
    assertThat(run(0, "coordinator backup --out ~backup" + CONFIG)).contains("after round 0.");

    coordinator =
        CoordinatorServer.start(
            CoordinatorConfig.read(directory.resolve("backup/coordinator.yaml")));
    open.push(coordinator);
    start("north", "south");
    assertThat(run(0, "job wait a" + RESTORED)).contains("round 2 of 2").doesNotContain("round 3");
    assertSitesHave(simulated, 2);
    run(0, "log verify" + RESTORED);
    run(0, "log replay a" + RESTORED);
    assertThat(run(0, "client receipts verify --config ~south.yaml"))
        .containsPattern("(\\d+) receipts: \\1 counted once");
    run(0, "job report a --out ~report.html" + RESTORED);
    assertThat(directory.resolve("report.html"))
        .content()
        .contains("Round 2 of 2", "verified up to log entry");
  }

  /** The site stays in that exchange until the test closes it. */
  private void startUntilFourthExchange(String site, Runnable submit) throws Exception {
    CountDownLatch exchanges = new CountDownLatch(4);
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    CrashPoint hold =
        moment -> {
          if (moment == CrashMoment.UPDATE_TRAINED) {
            exchanges.countDown();
            boolean unused = exchanges.getCount() > 0 || released.join();
          }
        };
    change(site + ".yaml", "port: \\d+", "port: " + coordinator.port());
    ClientAgent agent =
        ClientAgent.open(
            SiteConfig.read(directory.resolve(site + ".yaml")),
            Kinds.with(AgentOptions.standard(), "crash", hold));
    open.push(agent);
    open.push(() -> released.complete(true));
    agent.start();
    submit.run();
    exchanges.await();
  }

  @Test
  void sitesGetTheFirstSolvedHeadIfTheRoundsSpoilTheEncoder() throws Exception {
    federateImages(
        "model: {from: 'TINY', tuning: {kind: full}}, keep: best, stop-after: 1, local: {learning-rate: 1}");
    start("north", "south");
    run(0, "job submit --job ~job.yaml" + CONFIG);
    JobSummary summary = coordinator.jobs().ended("a").get();
    assertThat(summary.isCompleted()).as(summary.reason()).isTrue();
    assertThat(summary.heldOutLossFinal()).isLessThan(summary.heldOutLossInitial() / 2);
    assertSitesHave(summary.modelDigest(), 0);
    assertThat(run(0, "job show a" + CONFIG))
        .contains("kept its best checkpoint: the fitted head", "fitting the head only, 2 sites")
        .contains("These sites contributed");
    run(0, "job fetch a --out ~model" + CONFIG);
    run(0, "model export --model ~model --format safetensors --out ~export");
    assertThat(directory.resolve("export/README.md"))
        .content()
        .contains("fitting the head only", "The same data chose this checkpoint")
        .doesNotContain("MISSING");
  }

  @Test
  void aJobThatAllSitesDeclinedHasNotChangedItsHead() throws Exception {
    federateImages("model: {from: 'TINY', tuning: {kind: lora}}, dataset: absent");
    start("north", "south");
    await("site list" + CONFIG, "north");
    await("site list" + CONFIG, "south");
    assertThat(run(3, "job submit --wait --job ~job.yaml" + CONFIG))
        .contains("not taking part: north, south", "nothing was submitted");
    assertThat(coordinator.jobs().list().get()).isEmpty();
    JobSpec job = JobFiles.read(directory.resolve("job.yaml"));
    assertThatThrownBy(() -> new AdminClient(directory.resolve("coordinator-home")).submit(job))
        .hasMessageContaining("cannot reach its quorum of 2 without north, south");
    assertThatThrownBy(() ->
            new AdminClient(directory.resolve("coordinator-home"))
                .submitBody(job.toJson(), _ -> {}))
        .hasMessageContaining("nothing was submitted");
    assertThat(coordinator.jobs().list().get()).isEmpty();

    // Sites may also decline a job that was queued before they came.
    assertThat(coordinator.run(job).get().isCompleted()).isFalse();
    assertThat(run(0, "job fetch a --out ~model" + CONFIG))
        .contains("has not trained the model at all");
    run(0, "model export --model ~model --format peft --out ~export");
    assertThat(directory.resolve("export/README.md"))
        .content()
        .contains("`MISSING`. That is expected");
  }

  @Test
  void anExplanationNamesTheSumsAndOnlyAnUpdateThatIsSent() throws IOException {
    federateImages("model: {from: 'TINY', tuning: {kind: lora}}");
    String explain = "client explain --config ~south.yaml --job ~job.yaml";
    assertThat(run(0, explain))
        .contains("exact sums leave", "one update of", "except in the sums above");
    change("job.yaml", "lora", "head-only");
    assertThat(run(0, explain)).contains("exact sums leave").doesNotContain("one update of");
    assertThat(json(explain).toString()).contains("exact sums leave", "\"tensors\":[]");
  }

  @ParameterizedTest
  @CsvSource({
    "LABELS, ''",
    "NUMBERS, ''",
    "ENTITIES, 'head: solved'",
    "CLASSES, 'class-weights: {y: 3}'"
  })
  void everyKindOfTargetIsSolved(TinyTask task, String local) throws IOException {
    Workspace here = new Workspace(directory);
    task.write(here, task == TinyTask.CLASSES ? "" : "privacy: {masked: true},");
    here.write("sites/west.jsonl", task.records(72, 90));
    here.write("sites/south.jsonl", task.records(60, 72));
    change("job.yaml", "server: .*", "local: {" + local + "}}");
    change("job.yaml", "from: tiny", "from: tiny, tuning: {kind: head-only}");
    JsonNode result = here.json("simulate --job ~job.yaml --data ~sites --out ~run");
    assertThat(directory.resolve("run/coordinator/runs/a/rounds.jsonl"))
        .content()
        .contains("the head was fitted");
    assertThat(result.path("finalLoss").asDouble())
        .isLessThan(result.path("initialLoss").asDouble());
    if (task
        == TinyTask.CLASSES) { // half of the texts that end in "a" are x, so the weight decides
      assertThat(run(0, "predict --model ~run --data ~test.jsonl"))
          .contains("x,y,")
          .doesNotContain("x,x,");
    }
  }
}
