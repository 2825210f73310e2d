package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the commands say of a model's history, wherever the model goes. */
@Timeout(180)
@Tag("slow")
class TrainedModelsTest extends ExampleFederation {
  private static final String FED = " --config ~coordinator.yaml";
  private static final String PRIVATE = "privacy: {protect: record, epsilon: 3, delta: 1.0e-5}";

  private void complete(String name, String command) throws Exception {
    run(0, command + FED);
    JobSummary end = coordinator.jobs().ended(name).get();
    assertThat(end.isCompleted()).as(end.reason()).isTrue();
  }

  private int pauseAfter(int round) throws Exception {
    while (coordinator.jobs().list().get().get(0).round() < round) {
      TimeUnit.MILLISECONDS.sleep(5); // polling
    }
    return coordinator.jobs().pause("patients").get().round();
  }

  private String page(String job) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + coordinator.adminPort() + "/v1/sheet?job=" + job))
            .header(
                "Authorization",
                "Bearer "
                    + Files.readString(directory.resolve("coordinator-home/admin-token")).strip())
            .build();
    return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  @Test
  void aPrivateRoundOnAPlainModelIsCalledPrivateNowhere() throws Exception {
    federate("patients");
    start("north", "south");
    change("job.yaml", "rounds: 15", "rounds: 2");
    complete("patients", "job submit --job ~job.yaml");
    finished.get("north").take();
    complete(
        "final",
        "job clone patients --name final --from-head --set rounds=1 --set privacy.protect=record --set privacy.epsilon=0.5 --set privacy.delta=0.00001");
    Path atSite = finished.get("north").take();
    run(0, "job delete patients" + FED);
    run(0, "job fetch final --out ~model" + FED);
    run(0, "model import --model ~model --out ~copy");
    run(0, "model export --model ~copy --format onnx --out ~model.onnx");
    run(0, "job report final --out ~report.html" + FED);
    run(0, "coordinator backup --out ~backup" + FED);

    String statement = "not private: Tributary added no noise in job patients.";
    assertThat(
            List.of(
                run(0, "job show final" + FED),
                run(0, "job show final --config ~backup/coordinator.yaml"),
                run(0, "model show --model ~copy"),
                run(0, "model show --model " + atSite),
                Files.readString(directory.resolve("report.md")),
                page("final")))
        .allSatisfy(text ->
            assertThat(text)
                .contains(statement, "2 rounds, 2 sites")
                .doesNotContain("private: epsilon"));
    assertThat(page("final")).contains("continues", "job patients", "logistic-regression");
    assertThat(directory.resolve("model.onnx"))
        .content(StandardCharsets.ISO_8859_1)
        .contains(statement)
        .doesNotContain("north");
    assertThat(atSite.resolve(HistoryFile.NAME)).content().doesNotContain("south", "loss");

    // An earlier release wrote neither.
    closeAll();
    ScratchDirectory.deleteTree(directory.resolve("coordinator-home/histories"));
    Files.delete(directory.resolve("coordinator-home/runs/final/models/" + HistoryFile.NAME));
    assertThat(run(0, "model show --model ~coordinator-home/runs/final/models"))
        .contains("privacy unknown");
    assertThat(run(0, "job show final" + FED)).contains(statement);
    serve();
    await("model show --model ~coordinator-home/runs/final/models", statement);
  }

  @Test
  void aJobThatKeepsItsInitialModelSaysSoAndBlamesNoSite() throws Exception {
    federate("patients");
    start("north", "south");
    complete("patients", "job submit --job ~job.yaml");
    // These weights make the model worse by the validation loss, which ignores them.
    complete(
        "worse",
        "job clone patients --name worse --from-head --set rounds=1 --set keep=best --set local.class-weights.ill=100");

    assertThat(run(0, "job show worse" + FED))
        .contains("has not changed the model")
        .doesNotContain("discarded");
    assertThat(run(0, "job show patients" + FED)).doesNotContain("has not changed the model");
  }

  private void tune(String name, String from) throws IOException {
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: %s, rounds: 1, model: {from: %s, context-length: 16, tuning: {kind: lora}}, data: {held-out-share: 0.25, classes: [visit, bill]}, local: {steps: 1}, round: {cohort: 2}, %s}"
            .formatted(name, from, PRIVATE));
  }

  @Test
  void epsilonAddsUpThroughExportsAdaptersImportsAndSimulations() throws Exception {
    federate("messages");
    start("north", "south");
    TransformerConfig tiny = new TransformerConfig(256, 16, 1, 2, 32, 24);
    ModelExport.plan("tiny", tiny, ModelExport.Format.SAFETENSORS, WeightType.F32, directory)
        .write(InitialWeights.create(tiny.layout(), 1), directory.resolve("tiny"));
    Files.delete(directory.resolve("tiny/tributary_history.json")); // as a model from outside
    tune("first", "tiny");
    complete("first", "job submit --job ~job.yaml");
    run(
        0,
        "model export --model ~coordinator-home/runs/first/models --format safetensors --out ~whole");
    Files.delete(directory.resolve("whole/" + HistoryFile.NAME)); // as save_pretrained does
    tune("second", "whole");
    complete("second", "job submit --job ~job.yaml");
    run(0, "job fetch second --out ~model" + FED);
    run(0, "model export --model ~model --format peft --out ~adapter");
    for (String file : List.of("README.md", HistoryFile.NAME)) {
      assertThat(directory.resolve("adapter").resolve(file))
          .content()
          // Gaussian jobs of epsilon 3 compose to 4.3, 5.3 and 6.2. The secret split moves that a
          // little.
          .containsPattern("private: epsilon 4\\.[2-4]\\d?, delta 2.0E-5")
          .contains("does not cover the initial weights", "the classes")
          .doesNotContain("north", "south");
    }
    run(0, "model export --model ~model --format peft --name-sites --out ~named");
    assertThat(directory.resolve("named/README.md"))
        .content()
        .contains("north: 1 of 1 rounds", "| loss |");

    complete("again", "job clone second --name again");
    assertThat(run(0, "job show again" + FED)).contains("private: epsilon 4.", "job first");

    tune("third", "adapter");
    String simulate = "simulate --job ~job.yaml --data ~north.csv --label topic --sites 2";
    assertThat(run(0, simulate + " --out ~run"))
        .contains("private: epsilon 5.", "2 simulated sites");
    run(0, "model merge --model ~run --out ~merged");
    run(0, "model export --model ~merged --format safetensors --out ~exported");
    run(0, "model import --model ~exported --out ~imported");
    tune("fourth", "imported");
    JsonNode history = json(simulate).path("modelHistory");
    assertThat(history.path("jobs").findValuesAsText("name"))
        .containsExactly("first", "second", "third", "fourth");
    assertThat(history.at("/origin/name").asText()).isEqualTo("tiny");
    assertThat(history.at("/privacy/epsilon").asDouble()).isBetween(6.1, 6.4);
  }

  private void restoreAndShowTo(String site) throws Exception {
    closeAll();
    ScratchDirectory.deleteTree(directory.resolve("coordinator-home"));
    Files.move(directory.resolve("backup/home"), directory.resolve("coordinator-home"));
    serve();
    start(site);
    assertThat(coordinator.failed().get()).hasMessageContaining("--resubmit");
    closeAll();
  }

  @Test
  void aRestoredJobPlansWithWhatIsLeftAndCountsRoundsThatComeToLightLater() throws Exception {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 1000\n" + PRIVATE);
    change("job.yaml", "cohort: 2", "cohort: 1");
    start("north");
    run(0, "job submit --job ~job.yaml" + FED);
    int saved = pauseAfter(1);
    run(0, "coordinator backup --out ~backup" + FED);
    run(0, "job resume patients" + FED);
    int shown = pauseAfter(saved + 3);
    closeAll();
    serve();
    start("south");
    run(0, "job resume patients" + FED);
    pauseAfter(shown + 4);

    restoreAndShowTo("north");
    run(0, "coordinator accept-restore --resubmit" + FED);
    serve();
    JobSpec rest = coordinator.jobs().spec("patients-restored").get();
    assertThat(rest.rounds()).isBetween(1000 - shown - 2, 1000 - shown);
    assertThat(rest.privacy().epsilon()).isBetween(2.8, 2.99);
    assertThat(run(0, "job show patients-restored" + FED))
        .contains("private: epsilon 3.0, delta 1.0E-5", "a restore stopped it");

    start("south");
    await("job show patients-restored" + FED, "private: epsilon 5.");
  }

  @Test
  void aJobThatSpentAllItsEpsilonAfterTheBackupIsNotRunAgain() throws Exception {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 2\n" + PRIVATE);
    run(0, "job submit --job ~job.yaml" + FED);
    run(0, "job clone patients --name unseen" + FED);
    run(0, "job pause unseen" + FED);
    run(0, "coordinator backup --out ~backup" + FED);
    start("north", "south");
    finished.get("north").take();

    restoreAndShowTo("north");
    assertThat(run(0, "coordinator accept-restore --resubmit" + FED))
        .contains("its epsilon is spent");
    assertThat(run(0, "job list" + FED))
        .doesNotContain("patients-restored")
        .containsPattern("unseen-restored.*paused");
    assertThat(run(0, "job show unseen-restored" + FED))
        .contains("no site has shown how much epsilon");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStoppedJobGivesItsBestCheckpoint(boolean running) throws Exception {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 10000\nkeep: best");
    change("job.yaml", "learning-rate: 0.05", "learning-rate: 1");
    start("north", "south");
    run(0, "job submit --job ~job.yaml" + FED);
    pauseAfter(10);
    if (running) {
      closeAll();
      serve();
      run(0, "job resume patients" + FED);
    }
    run(0, "job stop patients" + FED);

    JobDetails job = coordinator.jobs().show("patients").get();
    RoundRecord best =
        job.status().history().stream()
            .filter(record ->
                record.round() > 0 && record.heldOut() != null && record.heldOut().loss() != null)
            .min(Comparator.comparing(record -> record.heldOut().loss()))
            .orElseThrow();
    assertThat(job.job().modelDigest()).isEqualTo(best.modelDigest());
    assertThat(page("patients"))
        .contains(
            "kept its best checkpoint: round " + best.round(),
            best.round() + " of " + best.round());
    JobSummary summary = coordinator.jobs().ended("patients").get();
    assertThat(summary.modelDigest()).isEqualTo(best.modelDigest());
    assertThat(summary.heldOutLossFinal()).isEqualTo(best.heldOut().loss());
    assertThat(run(0, "job fetch patients --out ~model" + FED))
        .contains("after round " + best.round() + " is in", best.modelDigest());
    assertThat(json("model show --model ~model").at("/modelHistory/jobs/0/rounds").asInt())
        .isEqualTo(best.round());
  }
}
