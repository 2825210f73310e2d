package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.store.DeletedJobs;
import io.tributary.coordinator.store.HomeLedger;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchService;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
@Tag("slow")
class HousekeepingTest extends ExampleFederation {
  private static final String FED = " --config ~coordinator.yaml";

  private String as(String role) {
    run(0, "certs issue --dir ~pki --%s %1$s".formatted(role));
    return " --coordinator 127.0.0.1:" + coordinator.port() + " --identity ~pki/people/" + role;
  }

  private Path inHome(String name) {
    return directory.resolve("coordinator-home").resolve(name);
  }

  private void complete(String name, String command) throws Exception {
    run(0, command + FED);
    JobSummary end = coordinator.jobs().ended(name).get();
    assertThat(end.isCompleted()).as(end.reason()).isTrue();
  }

  private int post(String path, byte[] body) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + coordinator.adminPort() + path))
            .header("Authorization", "Bearer " + Files.readString(inHome("admin-token")).strip())
            .POST(HttpRequest.BodyPublishers.ofByteArray(body))
            .build();
    return HttpClient.newHttpClient()
        .send(request, HttpResponse.BodyHandlers.discarding())
        .statusCode();
  }

  @Test
  void aModelComesWithItsBaseWhichStaysUntilItsLastUserIsDeleted() throws Exception {
    federate("messages");
    TransformerConfig tiny = new TransformerConfig(256, 16, 1, 2, 32, 20_000); // two pieces
    var unused =
        NewModelDirectory.write(
            directory.resolve("tiny"),
            "tiny",
            0,
            tiny,
            InitialWeights.create(tiny.layout(), 1),
            Map.of());
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: first, rounds: 1, model: {from: tiny, context-length: 48}, data: {classes: [visit, bill]}, local: {steps: 1}, round: {cohort: 2}}");
    start("north", "south");
    complete("first", "job submit --job ~job.yaml");
    BaseModel base = coordinator.jobs().spec("first").get().model().base();
    String operator = as("operator");
    run(0, "job fetch first --out ~model" + operator);
    assertThat(base.in(directory.resolve("model"))).hasDigest("SHA-256", base.digest());
    assertThat(run(0, "predict --data ~new.csv --model ~model"))
        .isEqualTo(run(0, "predict --data ~new.csv --model " + finished.get("north").take()));
    assertThat(run(3, "job fetch first --out ~model" + operator)).contains("not overwritten");
    String auditor = as("auditor");
    assertThat(run(3, "job fetch first --out ~other" + auditor)).contains("only an operator");
    assertThat(run(3, "job delete first" + auditor)).contains("403");
    assertThat(post("/v1/jobs/first/files/0", "../rounds.jsonl".getBytes(StandardCharsets.UTF_8)))
        .isEqualTo(400);

    closeAll();
    serve();
    run(0, "job clone first --name second --from-head" + FED);
    assertThat(run(3, "job delete second" + FED)).contains("job stop second");
    assertThat(run(0, "job delete first" + FED))
        .contains("The base model stays, because these jobs use it: second");
    assertThat(inHome("runs/first")).doesNotExist();
    start("north", "south");
    assertThat(coordinator.jobs().ended("second").get().isCompleted()).isTrue();
    run(0, "coordinator backup --out ~backup" + FED);
    assertThat(
            Files.isSameFile(
                base.in(directory.resolve("backup/home/bases")),
                base.in(directory.resolve("backup/home/runs/second/models"))))
        .isTrue();
    assertThat(run(0, "job list --config ~backup/coordinator.yaml"))
        .containsPattern("first.*deleted");

    assertThat(post("/v1/bases", ConfigReader.toCanonicalJson(base))).isEqualTo(200);
    assertThat(run(0, "job delete second" + FED)).contains("is being submitted");
    assertThat(inHome("imported")).isEmptyDirectory();
    closeAll();
    assertThat(json("job delete second" + FED).path("freedBytes").asLong()).isEqualTo(base.bytes());
    assertThat(inHome("bases")).isEmptyDirectory();
  }

  @Test
  void deletingAJobDeletesItsPersonalTensorsAtTheSites() throws Exception {
    federate("patients");
    start("north", "south");
    change("job.yaml", "rounds: 15", "rounds: 1");
    change("job.yaml", "logistic-regression", "logistic-regression, personal: ['*.bias']");
    complete("patients", "job submit --job ~job.yaml");
    Path own = finished.get("north").take();
    Path states = directory.resolve("north-home/state");
    assertThat(states).isNotEmptyDirectory();

    try (WatchService deletions = states.getFileSystem().newWatchService()) {
      states.register(deletions, StandardWatchEventKinds.ENTRY_DELETE);
      run(0, "job delete patients" + FED);
      deletions.take();
    }
    assertThat(states).isEmptyDirectory();
    assertThat(own).isNotEmptyDirectory();
  }

  @Test
  void resultsAreFetchedAndADeletedAnalysisKeepsItsEvidence() throws Exception {
    federate("patients");
    for (String site : List.of("north", "south")) {
      change(site + ".yaml", "(?m)^home:", "policy: {statistics: true}\nhome:");
    }
    start("north", "south");
    run(
        0,
        "job new --from ~north.csv --label disease --analysis logistic --name odds --out ~odds.yaml");
    complete("odds", "job submit --job ~odds.yaml");
    complete("together", "job submit --job ~statistics.yaml");
    String auditor = as("auditor");
    run(0, "job fetch together --out ~together" + auditor);
    assertThat(directory.resolve("together/result.txt")).content().contains("cholesterol");
    run(0, "job fetch odds --out ~audited" + auditor);
    assertThat(directory.resolve("audited").toFile().list())
        .containsOnly("result.json", "result.txt");
    run(0, "job fetch odds --out ~odds" + FED);
    assertThat(new ObjectMapper().readTree(directory.resolve("odds/result.json").toFile()))
        .isEqualTo(json("job show odds" + FED).path("analysis"));
    run(0, "model show --model ~odds");

    assertThat(run(0, "job list" + FED)).doesNotContain("deleted");
    run(0, "job delete odds" + as("operator"));
    assertThat(run(0, "job list" + FED)).containsPattern("odds.*completed.*deleted");
    assertThat(run(0, "job show odds" + FED)).contains("deleted").doesNotContain("null");
    assertThat(run(3, "job fetch odds --out ~again" + FED)).contains("were deleted");
    assertThat(run(3, "job clone odds --name next --from-head" + FED)).contains("were deleted");
    assertThat(run(3, "log replay odds" + FED)).contains("were deleted");
    run(0, "job clone odds --name next --print" + FED);
    run(0, "job report odds --out ~report.html" + FED);
    assertThat(directory.resolve("report.html")).content().contains("were deleted");
    run(0, "log verify" + FED);
    run(0, "audit verify" + FED);
    assertThat(run(0, "audit show" + FED)).containsPattern("operator.*job-deleted");
  }

  @Test
  void aDamagedModelIsNotFetchedAndAStartCompletesACutDeletion() throws Exception {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 1");
    start("north", "south");
    String digest = train().modelDigest();
    closeAll();
    Path weights = inHome("runs/patients/models/" + digest + ".f32");
    Files.write(weights, new byte[(int) Files.size(weights)]);
    assertThat(run(1, "job fetch patients --out ~models/one" + FED)).contains("SHA-256");
    assertThat(directory.resolve("models")).isEmptyDirectory();

    JobRow job = HomeLedger.read(inHome(""), ledger -> ledger.jobs().get(0));
    new DeletedJobs(inHome("")).add(job); // the first durable step
    serve();
    assertThat(inHome("runs")).isEmptyDirectory();
    assertThat(inHome("deleted").toFile().list()).containsOnly(job.runId());
  }

  @Test
  void aJobThatFailedForLackOfSitesIsStoppedForGoodFirst() throws Exception {
    federate("patients");
    change("job.yaml", "cohort: 2", "cohort: 2, start-wait-millis: 1000");
    run(1, "job submit --job ~job.yaml --wait" + FED);
    run(0, "job delete patients" + FED);
    assertThat(run(3, "job resume patients" + FED)).contains("has ended");
    assertThat(inHome("runs")).isEmptyDirectory();
  }
}
