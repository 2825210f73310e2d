package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.program.Disclosure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A job with {@code compare}, at real sites. */
@Timeout(300)
@Tag("slow")
class ComparisonSitesTest extends ExampleFederation {
  private static final String CONFIG = " --config ~coordinator.yaml";

  /** Trains the jobs patients and short at north and south. */
  private void trainTwoModels() throws Exception {
    federate("patients");
    start("north", "south");
    var unusedSummary = train();
    run(0, "job clone patients --name short --set rounds=2 --wait" + CONFIG);
  }

  private void restartWith(String site, String policy) throws Exception {
    closeAll();
    change(site + ".yaml", "home: ", "policy: " + policy + "\nhome: ");
    serve();
  }

  private void addWest(String keys, int rows) throws IOException {
    run(0, "certs issue --dir ~pki --site west");
    Files.write(
        directory.resolve("west.csv"),
        Files.readAllLines(directory.resolve("test.csv")).subList(0, rows + 1));
    Files.writeString(
        directory.resolve("west.yaml"),
        Files.readString(directory.resolve("north.yaml")).replace("north", "west") + keys);
  }

  private Map<Path, Object> receivedFiles(String site) throws IOException {
    Map<Path, Object> files = new HashMap<>();
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path file :
          all.filter(each -> each.toString().matches(".*" + site + ".*bases.*\\.base")).toList()) {
        files.put(file, Files.readAttributes(file, BasicFileAttributes.class).fileKey());
      }
    }
    return files;
  }

  @Test
  void aSiteThatHasTrainedScoresItsValidationSetAndANewOneAllItsRows() throws Exception {
    trainTwoModels();
    addWest("policy: {require: secure-aggregation}\n", 200);
    start("west");
    await("site list" + CONFIG, "west");

    JsonNode job = json("job compare short patients" + CONFIG);
    assertThat(job.at("/modelComparison/validationSets").toString())
        .isEqualTo("[\"north\",\"south\"]");
    assertThat(job.at("/modelComparison/trainedOn")).isEmpty();
    assertThat(ComparedModelsTest.rows(job, "north", "patients")).hasSize(2);
    assertThat(ComparedModelsTest.rows(job, "west", "patients"))
        .as("it requires secure aggregation, so it gives only its main score")
        .hasSize(1)
        .allMatch(row -> row.path("records").asInt() == 200);
    JsonNode last = json("job show patients" + CONFIG).at("/status/history");
    assertThat(ComparedModelsTest.rows(job, "north", "patients").getLast().path("value"))
        .isEqualTo(last.get(last.size() - 1).requiredAt("/heldOut/sites/0/scores/accuracy"));

    Map<Path, Object> received = receivedFiles("west");
    assertThat(run(0, "job compare short patients --all-records" + CONFIG))
        .contains("job comparison-2 completed", "patients may look too good", "of 300 at north")
        .doesNotContain("at west", "validation loss");
    assertThat(receivedFiles("west")).hasSize(2).isEqualTo(received);

    run(0, "job fetch comparison-1 --out ~result" + CONFIG);
    assertThat(directory.resolve("result/result.txt")).content().contains("Models by AUC");
    run(0, "job report comparison-1 --out ~report.html" + CONFIG);
    assertThat(directory.resolve("report.html")).content().contains("Models by accuracy");
    run(0, "log verify" + CONFIG);
    assertThat(finished.get("west")).as("a comparison leaves no model at a site").isEmpty();

    run(0, "job fetch patients --out ~fetched" + CONFIG);
    assertThat(json("job compare ~fetched" + CONFIG).at("/modelComparison/validationSets"))
        .as("a fetched model knows its job")
        .hasSize(2);
    for (String name : List.of("comparison-1", "comparison-2", "comparison-3")) {
      run(0, "job delete " + name + CONFIG);
    }
    assertThat(receivedFiles("coordinator")).isEmpty();
  }

  @Test
  void aStewardReviewsItAndItOutlastsARestart() throws Exception {
    trainTwoModels();
    restartWith("north", "{approval: steward}");
    start("north", "south");
    Files.writeString(
        directory.resolve("compare.yaml"), "{name: which, compare: [short, patients]}");
    Files.createDirectory(directory.resolve("short")); // It has no model, so it hides no job.
    run(0, "job submit --job ~compare.yaml" + CONFIG);
    await("client jobs --config ~north.yaml", "which");
    assertThat(run(0, "client explain which --config ~north.yaml"))
        .contains("It scores these models here: short, patients.", Disclosure.COMPARISON.text())
        .contains("reads these columns: age")
        .doesNotContain("model update", "own trainer");
    await("job show which" + CONFIG, "A comparison has no later round");
    assertThat(receivedFiles("north")).isEmpty();

    closeAll();
    serve();
    start("north", "south");
    run(0, "client approve which --config ~north.yaml");
    assertThat(json("job wait which" + CONFIG).at("/modelComparison/rows").findValuesAsText("site"))
        .contains("north", "south");
  }

  @Test
  void aSiteThatIsAbsentTooSmallOrRequiresNoiseIsNamedAndNotCounted() throws Exception {
    trainTwoModels();
    addWest("policy: {least-cell: 50}\n", 40);
    run(0, "certs issue --dir ~pki --site east");
    restartWith("south", "{require: differential-privacy}");
    start("north", "south", "west");
    Files.writeString(
        directory.resolve("compare.yaml"),
        "{name: which, compare: [short, patients], round: {rejoin-grace-millis: 3000}}");

    JsonNode result = json("job submit --job ~compare.yaml --wait" + CONFIG).at("/modelComparison");
    assertThat(result.path("rows").findValuesAsText("site")).containsOnly("null", "north");
    assertThat(result.at("/missingSites/east").asText()).contains("not connected");
    assertThat(result.at("/missingSites/south").asText()).contains("a comparison has no noise");
    assertThat(result.at("/missingSites/west").asText()).contains("50 records");
    assertThat(run(0, "job show which" + CONFIG))
        .contains("1 of 4 sites")
        .doesNotContain("  all sites  ");
  }

  @Test
  void aComparisonWithoutOnePatientIsANearRepeat() throws Exception {
    trainTwoModels();
    addWest("policy: {require: secure-aggregation}\n", 200);
    start("west");
    Files.writeString(
        directory.resolve("compare.yaml"), "{name: which, sites: [west], compare: [patients]}");
    run(0, "job submit --job ~compare.yaml --wait" + CONFIG);

    Path rows = directory.resolve("west.csv");
    Files.write(rows, Files.readAllLines(rows).subList(0, 200));
    assertThat(run(3, "job clone which --name again --wait" + CONFIG))
        .contains("could show fewer than 10 persons");
  }

  @Test
  void nextMonthsModelIsComparedWithTheOneThatItContinued() throws Exception {
    federate("patients");
    TinyAssistant.write("llama", directory);
    for (String site : List.of("north", "south")) {
      Files.writeString(directory.resolve(site + ".jsonl"), TinyAssistant.conversations(200));
      change(site + ".yaml", "(?m)^data:.*(\\n .*)*", "data: " + site + ".jsonl");
    }
    closeAll();
    change("coordinator.yaml", "home: ", "spool: {keep: true}\nhome: ");
    serve();
    start("north", "south");
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: january, rounds: 6, schedule: balanced, model: {from: llama}, round: {cohort: 2}}");
    run(0, "job submit --job ~job.yaml --wait" + CONFIG);

    assertThat(
            run(
                0,
                "job clone january --name february --from-head --set sites=[north] --wait"
                    + CONFIG))
        .contains(
            "keeps 0.5 of the job's change",
            "february-comparison",
            "By right answers, february is within chance of january");
    run(0, "log replay february" + CONFIG);
    JsonNode result = json("job show february" + CONFIG).at("/modelComparison");
    assertThat(result.path("validationSets").toString()).isEqualTo("[\"north\"]");
    assertThat(result.path("trainedOn")).isEmpty();
    assertThat(json("job compare january february" + CONFIG).at("/modelComparison/validationSets"))
        .hasSize(2);

    // A comparison that no site can do leaves the trained model, and the exit code, as they are.
    restartWith("north", "{least-cell: 500, jobs: [march, march-comparison, april]}");
    start("north");
    for (String month : List.of("march", "april")) {
      assertThat(run(0, "job clone february --name " + month + " --from-head --wait" + CONFIG))
          .contains("has no result: `tributary job show " + month + "-comparison` says why");
    }
    assertThat(run(0, "job show march-comparison" + CONFIG)).contains("500 records");
  }
}
