package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.Predictor;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.config.UserErrorException;
import io.tributary.simulation.run.RunListener;
import io.tributary.simulation.run.ScenarioRun;
import io.tributary.training.engine.ComputeThreads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tributary.shaded.commons.csv.CSVFormat;
import tributary.shaded.commons.csv.CSVParser;
import tributary.shaded.commons.csv.CSVRecord;

@Timeout(300)
class JavaPredictionTest {
  private Workspace here;

  @BeforeEach
  void enter(@TempDir Path directory) {
    here = new Workspace(directory);
  }

  private Path at(String name) {
    return here.directory().resolve(name);
  }

  private TrainedModel train(DataKind kind) throws IOException {
    kind.write(here);
    new ScenarioRun(kind.scenario(here, "iid"), kind.job(here, ""), RunListener.SILENT)
        .run(at("run"), 1);
    return TrainedModel.open(at("run"));
  }

  private static List<CSVRecord> rows(Path file) throws IOException {
    try (CSVParser rows =
        CSVParser.parse(Files.readString(file), CSVFormat.RFC4180.builder().setHeader().get())) {
      return rows.getRecords();
    }
  }

  /** The loss of an answer, with the label's deviation of 60 for a number. */
  private static double loss(Prediction answer, String label) {
    if (answer instanceof Prediction.Classification one) {
      assertThat(one.probability()).isEqualTo(Collections.max(one.probabilities().values()));
      return -Math.log(one.probabilities().get(label));
    }
    if (answer instanceof Prediction.MultiLabel several) {
      return several.probabilities().entrySet().stream()
          .mapToDouble(each ->
              -Math.log(label.contains(each.getKey()) ? each.getValue() : 1 - each.getValue()))
          .average()
          .orElseThrow();
    }
    return Math.pow((((Prediction.Regression) answer).value() - Double.parseDouble(label)) / 60, 2);
  }

  @ParameterizedTest
  @Tag("slow")
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"TAGGED_TEXTS", "CONVERSATIONS", "RUNNING_TEXT"})
  void batchesAndSingleCallsFromManyThreadsHaveTheLossThatEvaluateFinds(DataKind kind)
      throws IOException {
    TrainedModel model = train(kind);
    List<CSVRecord> rows = rows(kind.write(here, "test", 200, 300, 100));
    List<String> cells = rows.stream().map(row -> row.get(1)).toList();
    double found;
    if (kind.name().startsWith("ROWS")) {
      found =
          meanLoss(
              model.rowPredictor(Prediction.class),
              cells.stream().map(x -> Map.of("x", Double.valueOf(x))).toList(),
              rows);
    } else if (kind.name().startsWith("TEXTS")) {
      found = meanLoss(model.textPredictor(Prediction.class), cells, rows);
    } else {
      List<byte[]> images = new ArrayList<>();
      for (String file : cells) {
        images.add(Files.readAllBytes(at(file)));
      }
      var predictor = model.imagePredictor(Prediction.class);
      assertThat(predictor.predictAll(List.of(new byte[9], images.get(0))))
          .extracting(Prediction.Unanswered.class::isInstance)
          .containsExactly(true, false);
      found = meanLoss(predictor, images, rows);
    }
    JsonNode scores = here.json("evaluate --model ~run --data ~test.csv --config ~reading.yaml");
    assertThat(found)
        .isCloseTo(
            scores.has("rmse")
                ? Math.pow(scores.get("rmse").asDouble() / 60, 2)
                : scores.get("loss").asDouble(),
            within(1e-4));
  }

  private static <I> double meanLoss(
      Predictor<I, Prediction> predictor, List<? extends I> inputs, List<CSVRecord> rows) {
    try (predictor) {
      assertThat(predictor.predictAll(List.of())).isEmpty();
      List<Prediction> together = predictor.predictAll(inputs);
      return IntStream.range(0, inputs.size())
          .parallel()
          .mapToDouble(i -> {
            String label = rows.get(i).get("label");
            double alone = loss(predictor.predict(inputs.get(i)), label);
            assertThat(loss(together.get(i), label)).isCloseTo(alone, within(1e-4));
            return alone;
          })
          .average()
          .orElseThrow();
    }
  }

  @Test
  void aRowThatCannotBeReadIsNamedAndAWrongCallNamesTheRightOne() throws IOException {
    TrainedModel model = train(DataKind.ROWS);
    assertThat(model.classes()).containsExactly("c", "a", "b");
    assertThatThrownBy(() -> model.textPredictor(Prediction.class))
        .hasMessageContaining("rowPredictor(Prediction.Classification.class)");
    assertThatThrownBy(() -> model.rowPredictor(Prediction.Regression.class))
        .isInstanceOf(UserErrorException.class);
    assertThatThrownBy(() -> TrainedModel.open(Path.of("owner/model")))
        .hasMessageContaining("fromHub");
    List<Map<String, ?>> rows =
        List.of(
            Map.of("x", 1.125),
            Map.of("X1", 1),
            Map.of("x", "tall"),
            Map.of("x", Double.NaN),
            Map.of("x", "1.125"));
    try (var lenient = model.rowPredictor(Prediction.class)) {
      List<Prediction> all = lenient.predictAll(rows);
      assertThat(all.get(0)).isInstanceOf(Prediction.Classification.class).isEqualTo(all.get(4));
      assertThat(all.subList(1, 4)).hasOnlyElementsOfType(Prediction.Unanswered.class);
      assertThat(all.toString()).containsSubsequence("no key x", "no number", "x is missing");
      assertThat(lenient.predictAll(Arrays.asList(null, Map.of("x", "47,521"))))
          .hasSize(2)
          .hasOnlyElementsOfType(Prediction.Unanswered.class);
      assertThat(lenient.predict(Map.of("x", true))).isEqualTo(lenient.predict(Map.of("x", 1)));
    }
    var strict = model.rowPredictor(Prediction.Classification.class);
    assertThatThrownBy(() -> strict.predictAll(rows)).hasMessageContaining("index 1");
    strict.close();
    strict.close();
    assertThatThrownBy(() -> strict.predict(rows.get(0))).hasMessageContaining("closed");
  }

  @Test
  @Tag("slow")
  void treesAnswerAsTheCommandDoes() throws IOException {
    DataKind.ROWS.write(here);
    here.write(
        "job.yaml",
        "{name: a, analysis: {method: trees, outcome: {name: label, values: [a, b, c]}, covariates: [x], trees: {count: 2}}, round: {cohort: 1}}");
    DataKind.ROWS.write(here, "all", 0, 300, 0);
    here.run(0, "simulate --job ~job.yaml --data ~all.csv --sites 1 --out ~run");
    here.run(0, "predict --model ~run --data ~all.csv --out ~answers.csv");
    try (var predictor =
        TrainedModel.open(at("run")).rowPredictor(Prediction.Classification.class)) {
      assertThat(rows(at("answers.csv")))
          .hasSize(300)
          .allSatisfy(row ->
              assertThat(predictor.predict(row.toMap()).probabilities().get("b"))
                  .isCloseTo(Double.parseDouble(row.get("probability of b")), within(1e-11)));
    }
  }

  @Test
  @Tag("slow")
  void aPredictorLeavesTheThreadsOfASiteInItsProcessAlone() throws IOException {
    TrainedModel model = train(DataKind.TEXTS);
    ComputeThreads.useInJava(1);
    try (var predictor = model.textPredictor(Prediction.class)) {
      assertThat(predictor.predictAll(List.of(" ", "note 1")))
          .extracting(Prediction::note)
          .containsExactly("no text", "");
    }
    assertThat(ComputeThreads.count()).isOne();
  }

  @Test
  @Tag("slow")
  void aContinuationDoesNotDependOnEarlierOnes() throws IOException {
    try (var predictor = train(DataKind.RUNNING_TEXT).textPredictor(Prediction.Generation.class)) {
      var replies = predictor.predictAll(List.of("1?", "22?", "1?"));
      assertThat(replies.get(0).text()).isNotEmpty().isEqualTo(replies.get(2).text());
    }
  }

  @Test
  @Tag("slow")
  void aBaseThatOnlyGuessesIsScoredOnlyForScripts() throws IOException {
    train(DataKind.TEXTS);
    String evaluate = "evaluate --model ~run --data ~sites/south.csv";
    assertThat(here.run(0, evaluate)).contains("Always answering").doesNotContain("base");
    assertThat(here.json(evaluate).at("/base/loss").asDouble()).isPositive();
  }
}
