package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.predict.AskedModel;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.Origin;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.model.TransformerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A job with {@code compare}, in simulations. {@code evaluate} is the oracle of its scores. */
@Timeout(300)
class ComparedModelsTest {
  private static final String SIMULATE = "simulate --precision float32 --workers 1 --job ";
  private static final String READING = " --config ~reading.yaml";

  /** By a comparison's name for a score, its place in the JSON of {@code evaluate}. */
  private static final Map<String, String> EVALUATED =
      Map.of(
          "accuracy", "/accuracy",
          "auc", "/auc",
          "f1", "/f1",
          "rmse", "/rmse",
          "loss", "/loss",
          "right-answers", "/generated/exactMatch/value",
          "rouge-l", "/generated/rougeL");

  private Workspace here;

  @BeforeEach
  void open(@TempDir Path directory) {
    here = new Workspace(directory);
  }

  static List<JsonNode> rows(JsonNode run, String site, String model) {
    return run.at("/modelComparison/rows")
        .valueStream()
        .filter(row -> row.path("site").asText("all").equals(site))
        .filter(row -> row.path("model").asText().equals(model))
        .toList();
  }

  private JsonNode compare(String keys, String options) throws IOException {
    here.write("compare.yaml", "{name: which, " + keys + "}");
    return here.json(SIMULATE + "~compare.yaml --policy none " + options);
  }

  private void assertScoresOfEvaluate(JsonNode run, String site, String model, String data)
      throws IOException {
    JsonNode alone = here.json("evaluate --model ~" + model + " --data " + data);
    assertThat(rows(run, site, model))
        .isNotEmpty()
        .allSatisfy(row ->
            assertThat(row.path("value").asDouble())
                .as(row + " beside " + alone)
                .isCloseTo(
                    alone.requiredAt(EVALUATED.get(row.path("score").asText())).asDouble(),
                    within(1e-4)));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void everyKindOfModelGetsTheScoresOfEvaluate(DataKind kind) throws IOException {
    kind.write(here);
    // The usual tiny base has no history, so an unknown job may have trained it on any record.
    Path base = here.directory().resolve("untrained");
    TransformerConfig tiny = new TransformerConfig(256, 16, 1, 2, 32, 48);
    float[] weights = InitialWeights.create(tiny.layout(), 150);
    new HistoryFile(
            NewModelDirectory.write(base, "untrained", 0, tiny, weights, Map.of()),
            ModelHistory.of(Origin.SUPPLIED))
        .writeInto(base);
    Path job = kind.job(here, "");
    Files.writeString(
        job,
        Files.readString(job).replace("0.01}", "0.0002}").replace("from: tiny", "from: untrained"));
    boolean oneFile = kind == DataKind.IMAGES_FROM_SCRATCH;
    String data = (oneFile ? "--data ~sites/all.csv --sites 3" : "--data ~sites") + READING;
    here.run(0, SIMULATE + "~job.yaml --policy none --out ~one " + data);
    here.run(0, SIMULATE + "~job.yaml --policy none --out ~two --rounds 3 --seed 8 " + data);

    JsonNode all = compare("compare: [one, two], data: {held-out-share: 1}", data);
    String file =
        oneFile ? "all.csv" : kind.write(here, "sites/east", 0, 60, 0).getFileName().toString();
    for (String model : List.of("one", "two")) {
      assertScoresOfEvaluate(all, oneFile ? "all" : "east", model, "~sites/" + file + READING);
    }
    assertThat(all.at("/modelComparison/trainedOn").findValuesAsText("model"))
        .contains("one", "two");

    JsonNode unseen = compare("compare: [one, two]", data + " --seed 8");
    assertThat(unseen.at("/modelComparison/validationSets")).isNotEmpty();
    assertThat(unseen.at("/modelComparison/trainedOn").findValuesAsText("model"))
        .as("the last model's validation set is scored, which is not the first one's")
        .containsOnly("one");
  }

  private void writePatients() throws IOException {
    Random random = new Random(1);
    for (Map.Entry<String, Integer> site : Map.of("a", 500, "b", 200, "c", 100).entrySet()) {
      here.write(
          "sites/" + site.getKey() + ".csv",
          IntStream.range(0, site.getValue())
              .mapToObj(_ -> {
                int age = 30 + random.nextInt(50);
                return "%d,%d,%s\n"
                    .formatted(
                        age,
                        age / 2 + random.nextInt(50),
                        age + random.nextInt(40) > 75 ? "yes" : "no");
              })
              .collect(Collectors.joining("", "age,rough,ill\n", "")));
    }
  }

  private JsonNode train(String name, String feature) throws IOException {
    here.write(
        name + ".yaml",
        "{name: %s, model: {preset: logistic-regression}, data: {features: [{name: %s, range: [0, 90]}], label: {name: ill, classes: [no, yes]}}}"
            .formatted(name, feature));
    return here.json(SIMULATE + "~%s.yaml --data ~sites --out ~%1$s".formatted(name));
  }

  @Test
  void aTrainedModelIsScoredOnItsValidationSetAndTheBetterOneIsNamed() throws IOException {
    writePatients();
    train("guess", "rough");
    JsonNode trained = train("aged", "age");

    JsonNode run = compare("compare: [guess, aged]", "--data ~sites --out ~run");
    JsonNode accuracy = rows(run, "all", "aged").getLast();
    assertThat(accuracy.path("value").asDouble())
        .isCloseTo(trained.requiredAt("/scores/accuracy").asDouble(), within(1e-9));
    assertThat(accuracy.path("verdict").asText()).isEqualTo("better");
    assertThat(rows(run, "all", "guess")).allMatch(row -> row.path("difference").isNull());
    assertThat(here.run(0, SIMULATE + "~compare.yaml --policy none --data ~sites --out ~run"))
        .contains(
            "The total of AUC lacks c",
            "By accuracy, aged is better than guess: +0.",
            "guess may look too good")
        .doesNotContain("aged may look too good", "loss");
    assertThat(here.directory().resolve("run/report.html"))
        .content()
        .contains("Models by AUC", "aged is better than guess");
    assertThat(Files.readAllLines(here.directory().resolve("run/report-models-by-accuracy.csv")))
        .hasSize(1 + 2 * 4)
        .first()
        .asString()
        .contains("difference lower");

    JsonNode onGuess = compare("compare: [aged, guess]", "--data ~sites");
    assertThat(rows(onGuess, "all", "guess"))
        .as("aged is ahead, but on records that it was trained on")
        .allMatch(row -> row.path("verdict").asText().equals("unfair"));
    assertThat(onGuess.hasNonNull("finalLoss")).isFalse();
    assertThat(here.run(3, SIMULATE + "~compare.yaml --policy none --data ~sites --out ~run"))
        .contains("job.compare is not the same");
  }

  @Test
  @Tag("slow")
  void treesAndRegressionsGetTheScoresOfEvaluate() throws IOException {
    writePatients();
    train("aged", "age");
    for (String method : List.of("logistic", "trees")) {
      here.run(
          0,
          "job new --from ~sites --label ill --analysis %s --sites 3 --out ~%1$s.yaml"
              .formatted(method));
      here.run(0, SIMULATE + "~%s.yaml --data ~sites --out ~%1$s".formatted(method));
    }
    JsonNode run =
        compare("compare: [aged, logistic, trees], data: {held-out-share: 1}", "--data ~sites");
    for (String model : List.of("aged", "logistic", "trees")) {
      assertScoresOfEvaluate(run, "b", model, "~sites/b.csv");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "compare: []                                | models to compare",
        "compare: [a, b, c, d, e, f, g, h, i]       | must be 1 to 8",
        "compare: [nowhere]                         | nowhere is no model's directory",
        "compare: [aged, aged]                      | names aged twice",
        "compare: [aged, llama]                     | read a table and texts",
        "compare: [aged], rounds: 3                 | rounds",
        "compare: [aged], privacy: {masked: true}   | a comparison has neither noise",
        "compare: [aged], data: {held-out-share: 0.3} | held-out-share: 1",
      })
  @Tag("slow")
  void aComparisonThatCannotBeMadeIsRefused(String keys, String why) throws IOException {
    writePatients();
    train("aged", "age");
    TinyAssistant.write("llama", here.directory());
    here.write("compare.yaml", "{name: which, " + keys + "}");
    assertThat(here.run(2, SIMULATE + "~compare.yaml --data ~sites")).contains(why);
  }

  @Test
  @Tag("slow")
  void aContinuedLanguageModelKeepsItsBaseAndHalfItsChangeAndIsCompared() throws IOException {
    TinyAssistant.write("llama", here.directory());
    for (String site : List.of("a", "b")) {
      here.write("sites/" + site + ".jsonl", TinyAssistant.conversations(150));
    }
    here.write("january.yaml", "{name: january, rounds: 2, model: {from: llama}}");
    here.write(
        "february.yaml", "{name: february, rounds: 6, schedule: balanced, model: {from: january}}");
    assertThat(
            here.json(SIMULATE + "~january.yaml --data ~sites --out ~january")
                .has("modelComparison"))
        .isFalse();

    JsonNode run = here.json(SIMULATE + "~february.yaml --data ~sites --out ~february");
    assertThat(run.at("/modelComparison/models").toString())
        .isEqualTo("[\"january\",\"february\"]");
    assertThat(run.at("/modelComparison/trainedOn")).isEmpty();
    assertThat(run.at("/modelComparison/rows"))
        .isEqualTo(
            compare("compare: [january, february]", "--data ~sites").at("/modelComparison/rows"));
    assertThat(here.directory().resolve("february/report.html"))
        .content()
        .contains("Models by right answers");
    assertThat(baseOf("february")).isEqualTo(baseOf("january"));

    here.write(
        "whole.yaml",
        "{name: whole, rounds: 6, schedule: {kept-change: 1}, compare-after: false, model: {from: january}}");
    assertThat(
            here.json(SIMULATE + "~whole.yaml --data ~sites --out ~whole").has("modelComparison"))
        .isFalse();
    float[] start = weightsOf("january");
    float[] halfway = weightsOf("whole");
    for (int i = 0; i < start.length; i++) {
      halfway[i] = (halfway[i] + start[i]) / 2;
    }
    assertThat(weightsOf("february")).containsExactly(halfway, within(1e-6f)).isNotEqualTo(start);

    JsonNode withBase = compare("compare: [llama, february]", "--data ~sites");
    assertThat(rows(withBase, "a", "llama")).hasSize(2);
  }

  private float[] weightsOf(String run) {
    return AskedModel.at(ModelDirectory.at(here.directory().resolve(run)).path()).weights().get();
  }

  private String baseOf(String run) throws IOException {
    return here.json("model show --model ~" + run).requiredAt("/summary/base/digest").asText();
  }
}
