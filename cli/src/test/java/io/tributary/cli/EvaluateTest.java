package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code evaluate} and {@code simulate --test}, on every kind of model. */
@Timeout(300)
class EvaluateTest extends ExampleFederation {
  private static final String SIMULATE =
      "simulate --job ~job.yaml --precision float32 --out ~run --data ";

  private static final Map<TinyTask, JsonNode> SHARED_RUNS = new EnumMap<>(TinyTask.class);
  @TempDir static Path shared;

  /** Trains a task once for all tests that only inspect its model, below {@link #shared}. */
  private static JsonNode sharedRun(TinyTask task) throws IOException {
    if (!SHARED_RUNS.containsKey(task)) {
      Workspace there = new Workspace(Files.createDirectories(shared.resolve(task.name())));
      task.write(there, "");
      SHARED_RUNS.put(task, there.json(SIMULATE + "~sites --test ~test.jsonl"));
    }
    return SHARED_RUNS.get(task);
  }

  private static void assertSame(JsonNode actual, JsonNode expected) {
    assertThat(List.of(actual, expected)).allMatch(JsonNode::isNumber);
    assertThat(actual.asDouble()).isCloseTo(expected.asDouble(), within(1e-3));
  }

  /** Copies the model out of its home, where the job is no longer known. */
  private void copyModel() throws IOException {
    NewModelDirectory.keep(directory.resolve("copy"), ModelDirectory.at(directory.resolve("run")));
  }

  @ParameterizedTest
  @EnumSource(TinyTask.class)
  @Tag("slow")
  void aModelOfTextsScoresAsOnItsSimulationsTestSetAlsoOutsideItsHome(TinyTask task)
      throws IOException {
    JsonNode run = sharedRun(task);
    Workspace there = new Workspace(shared.resolve(task.name()));
    NewModelDirectory.keep(
        there.directory().resolve("copy"), ModelDirectory.at(there.directory().resolve("run")));
    Files.copy(
        ModelDirectory.at(there.directory().resolve("run")).path().resolve(HistoryFile.NAME),
        there.directory().resolve("copy").resolve(HistoryFile.NAME));
    JsonNode scores = there.json("evaluate --model ~copy --data ~test.jsonl");
    assertSame(scores.path("loss"), run.path("testLoss"));
    String key = task.score.equals("loss") ? "accuracy" : task.score;
    assertSame(scores.path(key), run.path("testScores").path(key));
    assertThat(scores.path("records").asInt()).isEqualTo(30);
    if (task == TinyTask.CLASSES) {
      for (String exact : List.of("/auc", "/aucInterval/lower", "/aucInterval/upper", "/macroF1")) {
        assertSame(scores.at(exact), run.at("/testScores" + exact));
      }
    }
    if (task == TinyTask.NUMBERS) {
      assertThat(scores.at("/constant/rmse").asDouble()).isCloseTo(4, within(1e-6));
    }
    assertThat(scores.path("base").has(key)).isTrue();
    assertThat(scores.path("loss").asDouble())
        .isStrictlyBetween(
            scores.at("/lossInterval/lower").asDouble(),
            scores.at("/lossInterval/upper").asDouble());
  }

  /** All conversations are equal, so the sites' validation loss is that of the test set. */
  @Test
  @Tag("slow")
  void aChatModelsBaseIsRoundZeroAndItsAnswersAreShownBeforeAndAfter() throws IOException {
    Workspace here = new Workspace(directory);
    TinyTask.CHAT.write(here, "");
    here.write("same.jsonl", TinyTask.CHAT.records(0, 1).repeat(8));
    JsonNode run = json(SIMULATE + "~same.jsonl --sites 2");
    JsonNode scores = json("evaluate --model ~run --data ~same.jsonl");
    assertSame(scores.path("loss"), run.path("finalLoss"));
    assertSame(scores.at("/base/loss"), run.path("initialLoss"));
    assertThat(scores.path("answers")).hasSize(3);
    here.write(
        "two.jsonl",
        TinyTask.CHAT.records(0, 1) + TinyTask.CHAT.records(0, 1).replace("q0", "long ".repeat(9)));
    assertThat(run(0, "evaluate --model ~run --data ~two.jsonl"))
        .contains("Question: q0", "before: ", "after: ok\n", "1 of 2 texts have nothing to predict")
        .doesNotContain("before: ok\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "{name: a, round: {cohort: 2}, analysis: {method: logistic, outcome: {name: disease, values: [healthy, ill]}, covariates: [age]}}"
      })
  @Tag("slow")
  void theConfusionMatrixAndTheLossAreThoseOfPredictsAnswers(String analysis) throws IOException {
    copy("patients");
    if (!analysis.isEmpty()) {
      Files.writeString(directory.resolve("job.yaml"), analysis);
    }
    run(0, SIMULATE + "~north.csv --sites 2");

    run(0, "predict --model ~run --data ~north.csv --out ~answers.csv");
    int[][] matrix = new int[2][2];
    double loss = 0;
    for (String line : Files.readAllLines(directory.resolve("answers.csv")).subList(1, 301)) {
      String[] cells = line.split(",", -1);
      int label = cells[5].equals("ill") ? 1 : 0;
      matrix[label][cells[6].equals("ill") ? 1 : 0]++;
      loss -= Math.log(Double.parseDouble(cells[7 + label])) / 300;
    }
    JsonNode scores = json("evaluate --model ~run --data ~north.csv");
    assertThat(scores.path("confusionMatrix")).hasToString(Json.of(matrix));
    assertThat(scores.path("loss").asDouble()).isCloseTo(loss, within(1e-3));
    assertThat(run(0, "evaluate --model ~run --data ~south.csv --config ~south.yaml"))
        .contains("Confusion matrix", "AUC");
    assertThat(run(1, "evaluate --model ~run --data ~new.csv")).contains("disease");
    assertThat(run(2, "evaluate --model ~run --data ~north.csv --text id"))
        .contains("are for texts");
  }

  @Test
  @Tag("slow")
  void theBaseOfAContinuedJobIsTheModelThatItStartedFrom() throws IOException {
    copy("patients");
    change("job.yaml", "rounds: 15", "rounds: 1");
    JsonNode first =
        json("simulate --job ~job.yaml --data ~north.csv --sites 2 --test ~north.csv --out ~first");
    change("job.yaml", "logistic-regression", "$0, initial-weights: " + first.path("modelDigest"));
    run(
        0,
        SIMULATE
            + "~north.csv --sites 2 --initial-weights ~first/coordinator/runs/patients/models");
    copyModel();
    for (String model : List.of("~run", "~copy --initial-weights ~first")) {
      assertSame(
          json("evaluate --data ~north.csv --model " + model).at("/base/loss"),
          first.path("testLoss"));
    }
    assertThat(run(2, "evaluate --data ~north.csv --model ~run --initial-weights ~copy"))
        .contains("the job started from");
  }

  @Test
  void imagesAreScoredByTheirFolders() throws IOException {
    copy("pictures");
    change("job.yaml", "cnn", "mlp");
    JsonNode run = json(SIMULATE + "~north --sites 2 --rounds 1 --test ~north");
    JsonNode scores = json("evaluate --model ~run --data ~north");
    assertSame(scores.path("loss"), run.path("testLoss"));
    assertThat(scores.path("unit").asText()).isEqualTo("images");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "recurrent: {cell: gru}",
        "stack: encoder, head: {kind: masked-lm}, heads: 1, feed-forward-width: 8, vocabulary-size: 260"
      })
  @Tag("slow")
  void oneLongTextIsResampledByPassages(String model) throws IOException {
    Workspace here = new Workspace(directory);
    here.write("a.txt", Workspace.reviews("film", 40, "%s %s\n"));
    here.write(
        "job.yaml",
        "{name: a, rounds: 1, round: {cohort: 2}, local: {steps: 1, learning-rate: 0.01}, model: {width: 8, layers: 1, context-length: 16, "
            + model
            + "}}");
    JsonNode run = json(SIMULATE + "~a.txt --sites 2 --test ~a.txt");
    copyModel();
    JsonNode scores = json("evaluate --model ~copy --data ~a.txt");
    assertSame(scores.path("loss"), run.path("testLoss"));
    assertThat(scores.path("records") + " " + scores.path("unit").asText())
        .isEqualTo("50 passages");
  }

  @ParameterizedTest
  @EnumSource(names = {"CLASSES", "ENTITIES"})
  void anUnknownLabelInTheTestSetIsRefusedBeforeTraining(TinyTask task) throws IOException {
    task.write(new Workspace(directory), "");
    change("test.jsonl", "\"(y|PER)\"", "\"OTHER\"");
    assertThat(run(2, SIMULATE + "~sites --test ~test.jsonl")).contains("OTHER", "test.jsonl");
    assertThat(directory.resolve("run")).doesNotExist();
  }

  @Test
  void anAbsentClassIsLeftOutAndCoarseRowsAreNoOverlap() throws IOException {
    Workspace here = new Workspace(directory);
    here.write("all.csv", "x,label\n" + "p,a\nq,b\nr,c\n".repeat(40));
    here.write("test.csv", "x,label\n" + "p,a\np,a\np,a\nq,b\n".repeat(5));
    here.write(
        "job.yaml",
        "{name: a, rounds: 1, model: {preset: logistic-regression}, round: {cohort: 2}, local: {steps: 30, learning-rate: 0.1}, data: {features: [{name: x, kind: category, values: [p, q, r]}], label: {name: label, classes: [a, b, c]}}}");
    assertThat(run(0, SIMULATE + "~all.csv --sites 2 --test ~test.csv"))
        .doesNotContain("also in the sites' data");
    String evaluate = "evaluate --model ~run --data ~test.csv";
    JsonNode scores = json(evaluate);
    assertThat(List.of("macroF1", "f1", "precision", "recall"))
        .allMatch(key -> scores.path(key).asDouble() == 1);
    assertThat(run(0, evaluate))
        .contains("left out of its scores: c.", "shares of the classes has a loss of 0.562");
  }

  @Test
  void rowsThatTheSitesHaveTooAreCounted() throws IOException {
    copy("patients");
    List<String> lines = Files.readAllLines(directory.resolve("north.csv"));
    Files.write(directory.resolve("some.csv"), lines.subList(0, 101));
    assertThat(run(0, SIMULATE + "~some.csv --sites 2 --rounds 1 --test ~north.csv"))
        .containsPattern("10\\d of its 300 rows are also in the sites' data");
    assertThat(directory.resolve("run/report.html")).content().contains("may be too good");
  }

  @ParameterizedTest
  @EnumSource(names = {"CLASSES", "LABELS"})
  void aFaultyTestSetOfTextsGetsAdviceThatCanBeFollowed(TinyTask task) throws IOException {
    Workspace here = new Workspace(directory);
    task.write(here, "");
    here.write("other.csv", "body,kind\nhello,x\n");
    assertThat(run(2, SIMULATE + "~sites --test ~other.csv"))
        .contains("rename one of its columns")
        .doesNotContain("--text");
    here.write("test.jsonl", task.records(113, 143));
    assertThat(run(0, SIMULATE + "~sites --rounds 1 --test ~test.jsonl"))
        .contains("7 of its 30 texts are also in the sites' data");
    change("test.jsonl", "\"y\"", "\"OTHER\"");
    assertThat(run(2, "evaluate --model ~run --data ~test.jsonl"))
        .contains("OTHER", "remove those records", "--config")
        .doesNotContain("data.classes");
    here.write("header.csv", "text,label\n");
    assertThat(run(1, "evaluate --model ~run --data ~header.csv"))
        .contains("at most a header")
        .doesNotContain("with a dot");
  }

  @ParameterizedTest
  @EnumSource(names = {"CLASSES", "CHAT"})
  @Tag("slow")
  void anExportScoresAsItsRunAndIsNotComparedWithItself(TinyTask task) throws IOException {
    JsonNode run = sharedRun(task);
    Workspace there = new Workspace(shared.resolve(task.name()));
    there.run(0, "model export --model ~run --format safetensors --out ~merged");
    JsonNode scores = there.json("evaluate --model ~merged --data ~test.jsonl");
    assertSame(scores.path("loss"), run.path("testLoss"));
    assertThat(scores.hasNonNull("base")).isFalse();
    there.run(0, "model export --model ~run --format peft --out ~adapter");
    assertSame(
        there.json("evaluate --model ~adapter --data ~test.jsonl").path("loss"),
        run.path("testLoss"));
    if (task == TinyTask.CLASSES) {
      assertSame(scores.at("/constant/p"), run.at("/testScores/majorityP"));
      assertSame(scores.at("/constant/accuracy"), run.at("/testScores/majorityAccuracy"));
    }
    assertThat(scores.path("warnings").toString()).contains("no base is scored");
  }
}
