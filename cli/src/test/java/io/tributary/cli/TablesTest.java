package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.agent.ClientHost;
import io.tributary.client.storage.OwnScores;
import io.tributary.common.job.Scores;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.page.PageServer;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.coordinator.job.JobSummary;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** The examples as they stand, from a file to a prediction at a site, over real TLS. */
@Timeout(300)
@Tag("slow")
class TablesTest extends ExampleFederation {
  @Test
  void aModelSaysThatItsJobHasNotCompleted() throws Exception {
    federate("patients");
    start("north", "south");
    change("job.yaml", "rounds: 15", "rounds: 100000");
    String config = " --config ~coordinator.yaml";
    run(0, "job submit --job ~job.yaml" + config);
    await("job show patients" + config, "committed");
    run(0, "job stop patients" + config);
    await("job show patients" + config, "stopped");
    String models = json("job show patients" + config).at("/job/modelDirectory").asText();

    for (String command : List.of("predict --data ~new.csv", "evaluate --data ~north.csv")) {
      assertThat(run(0, command + " --model " + models))
          .containsPattern("job patients has not completed.* after round \\d+ of 100000");
    }
  }

  @Test
  void aTableBecomesAPredictionAtEverySite() throws Exception {
    federate("patients");
    start("north", "south");
    JobSummary summary = train();
    assertThat(summary.scores().auc()).isGreaterThan(0.8);
    Path north = finished.get("north").take();
    OwnScores.Entry own = OwnScores.beside(north).orElseThrow();
    JsonNode reported =
        json("job show patients --config ~coordinator.yaml")
            .at("/status/history/15/heldOut/sites/0");
    assertThat(own.loss()).isEqualTo(reported.get("loss").asDouble());
    assertThat(own.summary())
        .contains("accuracy " + Scores.shown(reported.at("/scores/accuracy").asDouble(), null));
    String answers = run(0, "predict --explain --data ~new.csv --model " + north);
    assertThat(answers)
        .startsWith(
            "id,age,chest-pain,smoker,cholesterol,prediction,probability of healthy,probability of"
                + " ill,towards ill,note\n"
                + "invented-600,")
        .hasLineCount(5)
        .isEqualTo(run(0, "predict --explain --data ~new.csv --model " + summary.modelDirectory()));
    assertThat(run(0, "predict --threshold 0.0001 --data ~new.csv --model " + north))
        .doesNotContain(",healthy,");
    String atSouth =
        "predict --data ~south.csv --out ~out.csv --model " + finished.get("south").take();
    assertThat(run(1, atSouth)).contains("did you mean AGE_YEARS?");
    assertThat(directory.resolve("out.csv")).doesNotExist();
    assertThat(run(0, atSouth + " --config ~south.yaml")).contains("300 of 300");
    run(3, atSouth + " --config ~south.yaml");
    long right =
        Files.readAllLines(directory.resolve("out.csv")).stream()
            .filter(line -> line.contains(",1,ill,") || line.contains(",0,healthy,"))
            .count();
    assertThat(run(0, "job show patients --config ~coordinator.yaml"))
        .contains("AUC", "model of round 15")
        .contains(summary.scores().sentence().split("; |, "));

    change("job.yaml", "patients\nrounds: 15", "again\nrounds: 0");
    change("job.yaml", "share: 0.2", "share: 1");
    change(
        "job.yaml",
        "regression}\nlocal.*",
        "regression, initial-weights: '" + summary.modelDigest() + "'}");
    assertThat(train().scores().examples()).isEqualTo(600);
    assertThat(
            json("job show again --config ~coordinator.yaml")
                .at("/status/history/0/heldOut/sites/1/scores/accuracy")
                .asDouble())
        .isEqualTo(right / 300.0);
    assertThat(run(0, "client budget --config ~south.yaml"))
        .as("a job that only evaluates gives no receipt")
        .doesNotContain("restored");
  }

  @Test
  void aSiteWithBadDataRefusesAndTheOtherGoesOnAsInASimulation() throws Exception {
    federate("patients");
    change("south.csv", "(invented-301;\\d+;)\\w+", "$1secret");
    change("south.yaml", "AGE_YEARS", "AGE_YEAR");
    change("job.yaml", "cohort: 2", "cohort: 2, quorum: 1");
    start("north", "south");
    assertThat(train().modelDigest())
        .isEqualTo(
            json("simulate --job ~job.yaml --data ~north.csv --partition by-file")
                .path("modelDigest")
                .asText());
    assertThat(run(0, "job check --config ~coordinator.yaml --job ~job.yaml"))
        .containsPattern("north +yes +300")
        .containsPattern("south +no +below 10 +age +chest-pain \\(below 10\\)")
        .doesNotContain("secret", "AGE_");
    assertThat(run(3, "client data --config ~south.yaml --job ~job.yaml"))
        .contains("south.csv line 3", "secret", "age: {name: AGE_YEARS}");
    closeAll();
    assertThat(directory.resolve("south-home/finished")).doesNotExist();
    String budget = "client budget --config ~south.yaml";
    assertThat(run(0, budget)).as("it has refused the job").doesNotContain("restored");
    ScratchDirectory.deleteTree(directory.resolve("north-home/audit"));
    ScratchDirectory.deleteTree(directory.resolve("north-home/receipts"));
    assertThat(run(0, "client budget --config ~north.yaml"))
        .as("as from a backup before the job")
        .contains("restored");
    change(
        "north.yaml", "data:", "policy: {columns: [age, chest-pain, cholesterol, disease]}\ndata:");
    assertThat(run(3, "client data --config ~north.yaml --job ~job.yaml"))
        .contains("does not allow [smoker]");
  }

  @Test
  void theBestModelComesHomeAlsoLaterButNeverADamagedOne() throws Exception {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 50\nkeep: best\nstop-after: 3");
    change("job.yaml", "logistic-regression", "mlp, width: 300");
    change("job.yaml", "0.05, .*20", "0.005, steps: 10");
    change("job.yaml", "range: .20, 90.", "scale: site");
    start("north", "south");
    JobSummary summary = train();
    Path home = finished.get("north").take();
    ModelDescription kept = new ModelDirectory(home).description();
    assertThat(kept.round()).isEqualTo(summary.rounds() - 3);
    assertThat(run(0, "job show patients --config ~coordinator.yaml"))
        .containsPattern("north +%1$s of %1$s ".formatted(kept.round()));
    assertThat(kept.digest())
        .isEqualTo(summary.modelDigest())
        .isEqualTo(
            json("job show patients --config ~coordinator.yaml").at("/job/modelDigest").asText());
    String answers = run(0, "predict --data ~new.csv --model " + home);
    assertThat(run(2, "predict --data ~new.csv --model " + summary.modelDirectory()))
        .contains("scale: site");
    closeAll();
    change(directory.relativize(home.resolve("model.json")).toString(), "400.0", "500.0");
    assertThat(run(2, "predict --data ~new.csv --model " + home)).contains("changed or damaged");
    change("north.csv", "invented-\\d+,[2-5].*\n", ""); // its scaling stays that of the training
    ScratchDirectory.deleteTree(home);
    ScratchDirectory.deleteTree(directory.resolve("north-home/models"));

    Path weights = new ModelDirectory(Path.of(summary.modelDirectory())).weightsFile(kept.digest());
    byte[] bytes = Files.readAllBytes(weights);
    bytes[300_000] ^= 1;
    Files.write(weights, bytes);
    BlockingQueue<String> said = new LinkedBlockingQueue<>();
    var logger =
        (ch.qos.logback.classic.Logger)
            LoggerFactory.getLogger("io.tributary.client.storage.FinishedModels");
    AppenderBase<ILoggingEvent> ear =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            said.add(event.getFormattedMessage());
          }
        };
    ear.start();
    logger.addAppender(ear);
    open.push(() -> logger.detachAppender(ear));
    Path records = Path.of(summary.modelDirectory()).resolveSibling("rounds.jsonl");
    List<String> lines = Files.readAllLines(records);
    Files.write(
        records, lines.subList(0, lines.size() - 1)); // as a kill at the job's end leaves it
    serve();
    start("north");
    assertThat(said.take()).contains("not those that the signed log names");
    assertThat(Files.readAllLines(records)).isEqualTo(lines);
    assertThat(home).isEmptyDirectory();
    closeAll();

    bytes[300_000] ^= 1;
    Files.write(weights, bytes);
    serve();
    start("north");
    assertThat(run(0, "predict --data ~new.csv --model " + finished.get("north").take()))
        .isEqualTo(answers);
    run(0, "log verify --config ~coordinator.yaml");
  }

  @Test
  void aPrivateJobTellsNothingOfBadRowsAndTheNextIsBeyondTheBudget() throws Exception {
    federate("patients");
    Files.copy(directory.resolve("job.yaml"), directory.resolve("plain.yaml"));
    change(
        "job.yaml",
        "rounds: 15",
        "rounds: 5\nprivacy: {protect: record, epsilon: 3, delta: 1.0e-5}");
    change("south.csv", "(invented-301;\\d+;)\\w+", "$1secret");
    change("south.yaml", "\ndata:", "\nprivacy: {epsilon: 4, delta: 1.0e-6}\ndata:");
    String atSouth = " --config ~south.yaml --job ~job.yaml";
    assertThat(run(0, "client explain" + atSouth))
        .contains(
            "Private: each of 300 records, epsilon 3.00 (delta 1e-05) for 5 rounds",
            "0.00 of 4.00 spent",
            "does not cover");
    assertThat(run(0, "client data" + atSouth)).contains("secret", "of no use");
    start("north", "south");
    assertThat(train().scores()).isNull();
    assertThat(run(0, "job show patients --config ~coordinator.yaml"))
        .contains("The loss is capped at", "2/2");
    run(0, "predict --data ~new.csv --model " + finished.get("south").take());
    assertThat(run(3, "job check --config ~coordinator.yaml --job ~job.yaml"))
        .containsPattern("south +no +300 +- +-\n.*budget");
    assertThat(run(3, "job check --config ~coordinator.yaml --job ~plain.yaml"))
        .containsPattern("south +no +- +- +-\n.*requires differential privacy");
    assertThat(run(0, "client budget --config ~south.yaml"))
        .containsPattern("patients\\S+ +5 +6 +0 +3\\.\\d+\n");
    assertThat(run(3, "client explain" + atSouth)).contains("would be spent in round");
    open.pop().close();
    assertThat(directory.resolve("south-home/outbox")).isEmptyDirectory();
    change("job.yaml", "name: patients", "name: second");
    run(0, "job submit --config ~coordinator.yaml --job ~job.yaml");
    assertThat(run(3, "client start --until-done --config ~south.yaml"))
        .contains("would be spent in round");
    assertThat(
            run(
                0,
                "client budget --config ~south.yaml --add study --rate 0.01 --noise 1.1 --steps"
                    + " 1000"))
        .containsPattern("study +0 +0 +1 ")
        .doesNotContain("second");
    assertThat(run(0, "privacy plan --rate 0.01 --noise 1.1 --steps 1000 --delta 1e-5"))
        .contains("epsilon 1.725");
    assertThat(run(0, "privacy plan --epsilon 3 --records 400 --batch-size 16 --steps 800"))
        .contains("noise 1.89");
    assertThat(
            json("simulate --job ~job.yaml --data ~north.csv --sites 2 --test ~north.csv")
                .at("/testScores/auc")
                .asDouble())
        .isGreaterThan(0.6);
  }

  private String http(int code, String home, String path, String token, String post)
      throws IOException {
    HttpURLConnection http =
        (HttpURLConnection)
            URI.create(PageServer.address(directory.resolve(home)) + path).toURL().openConnection();
    http.setRequestProperty("Authorization", "Bearer " + token);
    if (post != null) {
      http.setDoOutput(true);
      http.getOutputStream().write(post.getBytes(StandardCharsets.UTF_8));
    }
    assertThat(http.getResponseCode()).as(path).isEqualTo(code);
    assertThat(http.getHeaderField("Content-Security-Policy"))
        .startsWith("default-src 'none'")
        .doesNotContain("unsafe");
    try {
      return code != 200
          ? ""
          : new BufferedReader(new InputStreamReader(http.getInputStream(), StandardCharsets.UTF_8))
              .lines()
              .limit(path.endsWith("events") ? 1 : 9_999)
              .collect(Collectors.joining("\n"));
    } finally {
      http.disconnect();
    }
  }

  @Test
  void pagesMetricsAndReportTellOfAJobToWhoMaySeeIt() throws Exception {
    federate("patients");
    for (String site : List.of("north", "south")) {
      change(site + ".yaml", "port: \\d+", "port: " + coordinator.port());
    }
    ClientHost sites =
        ClientHost.open(
            List.of(directory.resolve("north.yaml"), directory.resolve("south.yaml")), false);
    open.push(sites);
    http(503, "north-home", "readyz", "", null);
    new Thread(sites::run).start();
    String digest = train().modelDigest();
    String home = directory.toRealPath().relativize(coordinator.home()).toString();
    StringBuilder metrics = new StringBuilder();
    for (String each : List.of(home, "north-home")) {
      String token = Files.readString(directory.resolve(each + "/view-token"));
      for (String path : List.of("", "healthz", "readyz")) {
        assertThat(http(200, each, path, "", null)).doesNotContain("patients", "north");
      }
      for (String path : List.of("metrics", "v1/events")) {
        http(401, each, path, token.replace("view", "admin"), null);
      }
      assertThat(http(200, each, "v1/events", token, null))
          .contains(
              "patients",
              "north",
              "verified up to " + (each.equals(home) ? "round" : "log entry") + " 15");
      assertThat(http(200, each, "metrics?sites=true", token, null)).contains("site=\"north\"");
      metrics.append(http(200, each, "metrics", token, null)).append('\n');
    }
    assertThat(metrics)
        .doesNotContain("north")
        .containsPattern("tributary_published_rounds\\S+ 15.0");
    assertThat(
            Pattern.compile("tributary_\\w+")
                .matcher(Files.readString(Path.of("src/main/dist/deploy/grafana.json")))
                .results())
        .isNotEmpty()
        .allSatisfy(name -> assertThat(metrics).containsPattern("\n" + name.group() + "[ {]"));

    String code =
        run(0, "coordinator page --config ~coordinator.yaml --view-only")
            .strip()
            .replaceFirst(".*#code=", "");
    http(401, home, "v1/jobs", code, null);
    String pass = http(200, home, "v1/pass", "", code).replace("\"", "");
    http(401, home, "v1/pass", "", code);
    http(403, home, "v1/jobs/patients/stop", pass, "");
    closeAll();
    run(1, "client page --config ~north.yaml");
    run(0, "job report patients --config ~coordinator.yaml --out ~r.html");
    run(3, "job report patients --config ~coordinator.yaml --out ~r.html");
    JsonNode log = json("log verify --config ~coordinator.yaml");
    for (String file : List.of("r.html", "r.md")) {
      assertThat(Files.readString(directory.resolve(file)).replace(" ", ""))
          .contains(digest, log.findValue("headHash").asText(), log.findValue("jobDigest").asText())
          .doesNotContain("<script", "http:", "https:");
    }
    assertThat(directory.resolve("r-rounds.csv")).content().hasLineCount(17);
    try (var ledger =
            java.sql.DriverManager.getConnection(
                "jdbc:sqlite:" + directory.resolve(home + "/ledger.db"));
        var sql = ledger.createStatement()) {
      sql.execute("delete from records where round = 15");
    }
    run(1, "job report patients --config ~coordinator.yaml --out ~cut.html");
    assertThat(directory.resolve("cut.html")).doesNotExist();
    run(0, "certs init --dir ~pki --force");
    serve();
    assertThat(http(200, home, "v1/events", pass, null))
        .as("the pass outlives a restart; the log has another root")
        .contains("NOT VALID");
  }

  @Test
  void theCoordinatorsModelWarnsThatItLacksPersonalTensors() throws Exception {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 1");
    change("job.yaml", "regression}", "regression, personal: ['*bias']}");
    start("north", "south");
    String predict = "predict --data ~new.csv --model ";
    String common = train().modelDirectory();
    assertThat(run(0, predict + finished.get("north").take())).doesNotContain("warning");
    assertThat(run(0, predict + common)).contains("warning: job patients has model.personal");
    closeAll();
    assertThat(run(0, predict + common)).contains("warning: job patients has model.personal");
  }

  @Test
  void textsGoTheSameWay() throws Exception {
    federate("messages");
    start("north", "south");
    assertThat(train().scores().auc()).isGreaterThan(0.9);
    assertThat(run(0, "predict --data ~new.csv --model " + finished.get("south").take()))
        .contains("probability of bill", "appointment,visit,", "$140,bill,");
  }

  @Test
  void aDraftedJobRunsAsItStandsForClassesAndForNumbers() throws Exception {
    copy("patients");
    run(0, "job new --from ~north.csv --label disease --out ~a.yaml");
    assertThat(directory.resolve("a.yaml"))
        .content()
        .contains(
            "# left out: id",
            "{name: age, knots: [",
            "values: [no, yes, other], gap: other, unseen: other")
        .doesNotContain("invented");
    JsonNode natural =
        json(
            "simulate --job ~a.yaml --data ~north.csv --site-column chest-pain --cohort 3 --rounds"
                + " 4 --test ~north.csv");
    assertThat(natural.path("sites").asInt()).isEqualTo(3);
    assertThat(natural.at("/testScores/examples").asInt()).isEqualTo(300);
    assertThat(natural.at("/testScores/auc").asDouble()).isGreaterThan(0.8);
    assertThat(run(0, "simulate --job ~a.yaml --data ~north.csv --site-column smoker --rounds 1"))
        .containsSubsequence(
            "completed after 1 round",
            "warning: the column smoker names the sites and is a feature too");
    run(0, "job new --from ~north.csv --label age --sites 4 --out ~b.yaml");
    assertThat(
            json("simulate --job ~b.yaml --data ~north.csv --sites 4 --partition dirichlet:100"
                    + " --rounds 4 --test ~north.csv")
                .at("/testScores/r2")
                .asDouble())
        .isGreaterThan(0.1);
    assertThat(run(2, "job new --from ~north.csv --label desease"))
        .contains("did you mean disease?");
  }

  @Test
  void aNetworkOfOnesOwnIsSimulated() throws Exception {
    copy("iris");
    JsonNode result =
        json(
            "simulate --job ~job.yaml --data ~north.csv --sites 2 --rounds 3 --network ~iris.json");
    assertThat(result.path("finalLoss").asDouble())
        .isLessThan(result.path("initialLoss").asDouble() / 2);
  }

  @ParameterizedTest
  @MethodSource(Patients.OF_HEARTS)
  @Tag("heavy")
  void fourHospitalsTogetherAreAsGoodAsAllRowsInOnePlace(Patients patients) throws Exception {
    copy("hearts");
    patients.hearts(directory.resolve("data"));
    double federation = 0;
    double pooled = 0;
    for (int seed = 1; seed <= 20; seed++) {
      String simulate = "simulate --job ~job.yaml --config ~site.yaml --data ~data --seed " + seed;
      federation += json(simulate + " --partition by-file").at("/scores/auc").asDouble() / 20;
      pooled += json(simulate + " --sites 1").at("/scores/auc").asDouble() / 20;
    }
    System.out.println("AUC over 20 splits: federation " + federation + ", pooled " + pooled);
    assertThat(federation).isGreaterThanOrEqualTo(0.86).isGreaterThanOrEqualTo(pooled - 0.01);
  }

  @Test
  void aCoordinatorEvaluatesLessOftenButNeverOnTestData() throws Exception {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 4\nkeep: best\nevaluate: {every: 3, on: test}");
    start("north", "south");
    assertThat(run(2, "job submit --config ~coordinator.yaml --job ~job.yaml"))
        .contains("a coordinator has no data");

    change("job.yaml", ", on: test", "");
    JobSummary summary = train();

    assertThat(new ModelDirectory(finished.get("north").take()).description().digest())
        .isEqualTo(summary.modelDigest());
    assertThat(json("job show patients --config ~coordinator.yaml").at("/status/history"))
        .extracting(record -> record.has("heldOut"))
        .containsExactly(true, false, false, true, true);
  }
}
