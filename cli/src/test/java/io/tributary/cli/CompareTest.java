package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.common.store.Sha256;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.store.HomeLedger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code simulate --compare} and {@code client compare}. */
@Timeout(300)
@Tag("slow")
class CompareTest extends ExampleFederation {
  private static final String SIMULATE = "simulate --job ~job.yaml --precision float32 --data ";
  private static final String AT_SITE = "client compare patients --config ~north.yaml";
  private static final String PRIVATE = "privacy: {protect: record, epsilon: 8, delta: 1.0e-5}";

  private static void assertSame(JsonNode actual, JsonNode expected) {
    assertThat(List.of(actual, expected)).allMatch(JsonNode::isNumber);
    assertThat(actual.asDouble()).isCloseTo(expected.asDouble(), within(1e-3));
  }

  private JsonNode northAsAFederation(String file) throws IOException {
    Path source = directory.resolve(file);
    Files.copy(
        source, Files.createDirectory(directory.resolve("one")).resolve(source.getFileName()));
    return json(SIMULATE + "~one --partition by-file");
  }

  private void patients(String keys) throws IOException {
    change("job.yaml", "rounds: 15", "rounds: 3\n" + keys);
  }

  @ParameterizedTest
  @EnumSource(names = {"CLASSES", "ENTITIES", "PLAIN", "CHAT"})
  void theFederationScoresAsItsSitesReportedAndASiteAloneNoWorseThanAFederationOfOne(TinyTask task)
      throws IOException {
    task.write(new Workspace(directory), "");
    JsonNode run = json(SIMULATE + "~sites --compare");
    JsonNode compared = run.path("comparison");
    assertSame(compared.at("/federated/loss"), run.path("finalLoss"));
    if (run.has("scores")) {
      assertSame(compared.path("federated").path(task.score), run.path("scores").path(task.score));
    }
    assertThat(compared.at("/alone/north/onOwnRecords/loss").asDouble())
        .isPositive()
        .isLessThan(northAsAFederation("sites/north.jsonl").path("finalLoss").asDouble() + 1e-3);
    assertThat(compared.at("/federated/examples").asInt()).isEqualTo(240);
    // A baseline reads whole rounds, until it has taken 200 steps.
    assertThat(compared.at("/pooled/examples").asInt())
        .isBetween(120, 960)
        .matches(read -> read % 120 == 0);
    assertThat(compared.at("/alone/south/examples").asInt())
        .isBetween(60, 840)
        .matches(read -> read % 60 == 0);
  }

  /** Averaging two updates has less noise than one, and momentum takes longer steps. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "local: {steps: 20, learning-rate: 0.001}, server: {optimizer: momentum}",
        "local: {steps: 20, learning-rate: 0.001}, server: {optimizer: adam, learning-rate: 0.1}",
        "local: {steps: 30, batch-size: 2, learning-rate: 0.3}"
      })
  void aTableGainsNothingFromCopiesOfItself(String keys) throws IOException {
    assertNoGain(threeCopies(keys));
  }

  @Test
  void aSiteThatLacksAClassGainsFromJoining() throws IOException {
    String command = threeCopies("local: {steps: 20, learning-rate: 0.1}");
    new Workspace(directory).write("sites/west.csv", noisyRows(3, 200).replaceAll(".*,b\n", ""));
    assertThat(json(command).at("/comparison/onTest/alone/west").findValuesAsText("verdict"))
        .containsExactly("better", "better");
  }

  @Test
  void eachTableOfAFolderIsASiteUnlessSitesAreCountedOrTheTablesLieInFolders() throws IOException {
    threeCopies("local: {steps: 2}");
    String deal = "simulate partition --job ~job.yaml --data ~sites";
    assertThat(run(0, deal))
        .contains("north", "south", "west")
        .isEqualTo(run(0, deal + " --partition by-file"));
    assertThat(run(0, deal + " --sites 3")).contains("site-03").doesNotContain("north");
    assertThat(run(2, deal + " --partition iid")).contains("--sites is missing");
    new Workspace(directory).write("sites/east/north.csv", noisyRows(4, 50));
    assertThat(run(2, deal)).contains("--sites is missing");
  }

  /** Writes the sites and a job with these keys, and returns the command that compares them. */
  private String threeCopies(String keys) throws IOException {
    Workspace here = new Workspace(directory);
    for (String site : List.of("north", "south", "west")) {
      here.write("sites/" + site + ".csv", noisyRows(1, 600));
    }
    here.write("test.csv", noisyRows(2, 600));
    here.write(
        "job.yaml",
        "{name: a, rounds: 8, %s, model: {preset: logistic-regression}, round: {cohort: 3}, data: {features: [{name: x, kind: number, range: [-5, 5]}], label: {name: label, classes: [a, b]}}}"
            .formatted(keys));
    return SIMULATE + "~sites --partition by-file --compare --test ~test.csv";
  }

  @ParameterizedTest
  @EnumSource(names = {"NUMBERS", "CHAT"})
  void textsGainNothingFromACopyOfThemselves(TinyTask task) throws IOException {
    Workspace here = new Workspace(directory);
    task.write(here, "");
    here.write("sites/south.jsonl", task.records(0, 60));
    change("job.yaml", "sgd", "momentum");
    change("job.yaml", "0.03", "0.003");
    assertNoGain(SIMULATE + "~sites --compare --test ~test.jsonl");
  }

  @ParameterizedTest
  @ValueSource(strings = {"head-only", "lora"})
  void aBaselineSolvesItsHeadAsTheFederationDoes(String tuning) throws IOException {
    Workspace here = new Workspace(directory);
    TinyTask.NUMBERS.write(here, "");
    Files.delete(directory.resolve("sites/south.jsonl"));
    here.write(
        "job.yaml",
        "{name: a, rounds: 2, objective: regression, data: {label: {mean: 5, deviation: 4}}, model: {from: tiny, context-length: 32, tuning: {kind: %s}}, local: {head: solved}}"
            .formatted(tuning));
    JsonNode compared = json(SIMULATE + "~sites --compare").path("comparison");
    assertSame(compared.at("/alone/north/loss"), compared.at("/federated/loss"));
    assertThat(compared.at("/federated/examples").asInt())
        .isEqualTo((tuning.equals("lora") ? 2 : 1) * (60 - compared.path("records").asInt()));
  }

  private void assertNoGain(String command) throws IOException {
    JsonNode onTest = json(command).at("/comparison/onTest");
    assertThat(onTest.findValuesAsText("verdict"))
        .as("%s", onTest)
        .isNotEmpty()
        .doesNotContain("better");
  }

  private static String noisyRows(long seed, int count) {
    SplittableRandom random = new SplittableRandom(seed);
    return Stream.generate(random::nextGaussian)
        .limit(count)
        .map(x -> x + (2 * x > random.nextGaussian() ? ",a\n" : ",b\n"))
        .collect(Collectors.joining("", "x,label\n", ""));
  }

  @ParameterizedTest
  @EnumSource(names = {"ENTITIES", "NUMBERS", "CHAT"})
  void theBaselinesOfAPrivateJobOnTextsLearnWithoutNoise(TinyTask task) throws IOException {
    task.write(new Workspace(directory), PRIVATE + ",");
    JsonNode compared = json(SIMULATE + "~sites --compare --out ~run").path("comparison");
    assertThat(compared.at("/pooled/loss").asDouble())
        .isPositive()
        .isLessThan(
            0.75 * json("evaluate --model ~run --data ~test.jsonl").at("/base/loss").asDouble());
    assertThat(compared.path("conclusions").toString())
        .contains("Only the federation trained with DP-SGD");
  }

  /**
   * The labels are random, so a model is right on the rows that it has memorised, and guesses the
   * others.
   */
  @ParameterizedTest
  @ValueSource(strings = {"seed: 0", PRIVATE})
  void noBaselineTrainsOnAValidationRecord(String keys) throws IOException {
    Workspace here = new Workspace(directory);
    SplittableRandom random = new SplittableRandom(3);
    List<String> ids = IntStream.range(0, 200).mapToObj(i -> "r" + i).toList();
    here.write(
        "all.csv",
        ids.stream()
            .map(id -> id + (random.nextBoolean() ? ",a\n" : ",b\n"))
            .collect(Collectors.joining("", "row,label\n", "")));
    here.write(
        "job.yaml",
        "{name: a, rounds: 1, %s, model: {preset: logistic-regression}, round: {cohort: 2}, local: {steps: 50, learning-rate: 0.1}, data: {held-out-share: 0.5, features: [{name: row, kind: category, values: %s}], label: {name: label, classes: [a, b]}}}"
            .formatted(keys, ids));
    JsonNode compared = json(SIMULATE + "~all.csv --sites 2 --compare").path("comparison");
    for (String model : List.of("/federated", "/pooled", "/alone/site-01/onOwnRecords")) {
      assertThat(compared.at(model + "/loss").asDouble()).as(model).isGreaterThan(0.64);
    }
  }

  @Test
  void theReportDrawsTheTableAndWorkersChangeNothing() throws IOException {
    copy("patients");
    patients("");
    String command = SIMULATE + "~north.csv --sites 3 --compare --out ~run";
    assertThat(run(0, command))
        .contains("site-03 alone", "the difference from pooled training is within chance");
    assertThat(directory.resolve("run/report.html"))
        .content()
        .containsPattern("(?s)Was it worth joining\\? By accuracy.{0,200}<svg")
        .contains("site-03 alone</text>");
    JsonNode compared = json(command + " --workers 1").path("comparison");
    assertThat(json(command + " --workers 3").path("comparison")).isEqualTo(compared);
    assertThat(compared.at("/pooled/examples").asInt())
        .as("two of three sites train in a round")
        .isEqualTo(3 * 2 * 20 * 64);
  }

  @Test
  void aSiteWithPersonalTensorsIsScoredWithThem() throws IOException {
    copy("patients");
    patients("");
    change("job.yaml", "logistic-regression", "$0, personal: ['*bias']");
    JsonNode run = json(SIMULATE + "~north.csv --sites 2 --compare");
    assertSame(run.at("/comparison/federated/loss"), run.path("finalLoss"));
  }

  @Test
  void anAnalysisIsRefusedBeforeItRuns() throws IOException {
    copy("patients");
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: a, round: {cohort: 2}, analysis: {method: linear, outcome: cholesterol, covariates: [age]}}");
    assertThat(run(2, SIMULATE + "~north.csv --sites 2 --compare --out ~run"))
        .contains("jobs that train");
    assertThat(directory.resolve("run")).doesNotExist();
  }

  /** Runs the job, stops the coordinator and the sites, and returns north's model. */
  private Path finish() throws Exception {
    start("north", "south");
    train();
    Path model = finished.get("north").take();
    closeAll();
    return model;
  }

  private RoundRecord.SiteLoss reportedByNorth(int round) throws IOException {
    List<String> records =
        HomeLedger.read(
            Path.of(CoordinatorConfig.read(directory.resolve("coordinator.yaml")).home()),
            ledger -> ledger.records(ledger.jobs().get(0).runId()));
    return Json.MAPPER.readValue(records.get(round), RoundRecord.class).heldOut().sites().get(0);
  }

  private Map<Path, String> home() throws IOException {
    Map<Path, String> digests = new TreeMap<>();
    try (Stream<Path> files = Files.walk(directory.resolve("north-home"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        digests.put(file, Sha256.hex(Files.readAllBytes(file)));
      }
    }
    return digests;
  }

  @Test
  void aRealSiteComparesWithoutACoordinator() throws Exception {
    federate("patients");
    patients("keep: best");
    Path model = finish();
    JsonNode compared = json(AT_SITE);
    assertThat(compared.at("/federated/loss").asDouble())
        .isCloseTo(
            reportedByNorth(new ModelDirectory(model).description().round()).loss(), within(1e-6));
    assertSame(compared.at("/alone/loss"), northAsAFederation("north.csv").path("finalLoss"));
    assertThat(run(0, AT_SITE))
        .contains("the difference from this site alone is within chance")
        .doesNotContain("warning");
    assertThat(run(2, "client compare other --config ~north.yaml")).contains("only of patients");

    Files.delete(model.resolve("job.json")); // as in the home of an earlier release
    assertThat(run(2, AT_SITE)).contains("--job");
    assertThat(json(AT_SITE + " --job ~job.yaml")).isEqualTo(compared);
    change("north.csv", "invented-0,32", "invented-0,33");
    assertThat(run(0, AT_SITE + " --job ~job.yaml")).contains("is newer than the job");
    change("job.yaml", "steps: 20", "steps: 21");
    assertThat(run(2, AT_SITE + " --job ~job.yaml")).contains("--job is not the job");
  }

  @Test
  void aPrivateJobIsComparedOnItsDataSetAndSecretSplitAndChangesNothingInTheHome()
      throws Exception {
    federate("patients");
    patients(PRIVATE + "\ndataset: study\nsites: [north]");
    change("job.yaml", "cohort: 2", "cohort: 1");
    change("north.yaml", "data: north.csv", "data: new.csv\ndatasets: {study: north.csv}");
    finish();
    Map<Path, String> before = home();
    assertThat(json(AT_SITE).path("records").asLong()).isEqualTo(reportedByNorth(3).exampleCount());
    assertThat(home()).isEqualTo(before);
    change("north.yaml", "study:", "other:");
    assertThat(run(2, AT_SITE)).contains("datasets.study");
  }

  @Test
  void allRunsAreComparedOnTheTestSetToo() throws IOException {
    TinyTask.CLASSES.write(new Workspace(directory), "");
    JsonNode run = json(SIMULATE + "~sites --compare --test ~test.jsonl --out ~run");
    JsonNode onTest = run.at("/comparison/onTest");
    assertSame(onTest.at("/federated/loss"), run.path("testLoss"));
    assertThat(onTest.at("/pooled/difference/loss/value").asDouble())
        .isCloseTo(
            run.path("testLoss").asDouble() - onTest.at("/pooled/loss").asDouble(), within(1e-5));
    assertThat(directory.resolve("run/report.html"))
        .content()
        .contains("On the 30 texts of the test set", "By accuracy, on 30 texts of the test set")
        .contains("undecided (fewer than 10 records)");
    Files.delete(directory.resolve("sites/south.jsonl"));
    assertSame(
        onTest.at("/alone/north/loss"),
        json(SIMULATE + "~sites --test ~test.jsonl").path("testLoss"));
  }

  @Test
  void aPrivateComparisonUsesEveryRowAndABatchHasEachAtMostOnce() throws IOException {
    copy("patients");
    patients(PRIVATE);
    change("job.yaml", "batch-size: 64", "batch-size: 1000");
    assertThat(run(0, SIMULATE + "~north.csv --sites 2")).doesNotContain("of no use");
    JsonNode compared = json(SIMULATE + "~north.csv --sites 2 --compare").path("comparison");
    long training = 300 - compared.path("records").asLong();
    assertThat(compared.at("/federated/examples").asLong()).isEqualTo(60 * training);
    JsonNode alone = compared.at("/alone/site-01");
    long round = 20 * (150 - alone.at("/onOwnRecords/records").asLong());
    assertThat(alone.path("examples").asLong())
        .isBetween(round, 12 * round)
        .matches(read -> read % round == 0);
  }

  @Test
  void aFileThatWasRemovedSinceTheJobIsWarnedOf() throws Exception {
    federate("patients");
    patients("");
    Path folder = Files.createDirectory(directory.resolve("tables"));
    List<String> lines = Files.readAllLines(directory.resolve("north.csv"));
    Files.write(folder.resolve("a.csv"), lines);
    Files.write(
        folder.resolve("b.csv"),
        lines.subList(0, 20).stream().map(line -> line.replace("invented-", "other-")).toList());
    change("north.yaml", "data: north.csv", "data: {path: tables, format: csv}");
    finish();
    Files.delete(folder.resolve("b.csv"));
    assertThat(run(0, AT_SITE)).contains("tables is newer than the job");
  }
}
