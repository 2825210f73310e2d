package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.texts.DataReader;
import io.tributary.client.data.texts.DataReading;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.sources.DataOptions;
import io.tributary.client.train.data.DataForJob;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tables with a column for each finding or diagnosis, beside an image or a text. */
class LabelTablesTest {
  private static final String COLUMNS = "a,b,c";
  private static final String[] FINDINGS = {"1.0,,0.0", "-1.0,1.0,0.0", "0.0,0.0,", "1.0,1.0,0.0"};
  private static final String[] ONE_HOT = {"1.0,0.0,0.0", "0.0,1.0,0.0", "0.0,0.0,1.0"};

  enum Kind {
    IMAGES,
    TEXTS
  }

  private Workspace here;

  @BeforeEach
  void begin(@TempDir Path directory) {
    here = new Workspace(directory);
  }

  private Path table(Kind kind, String name, int rows, String... cells) throws IOException {
    StringBuilder table = new StringBuilder(kind == Kind.IMAGES ? "file," : "text,");
    table.append(COLUMNS).append('\n');
    for (int row = 0; row < rows; row++) {
      String first = name + row + ".bmp";
      table.append(first).append(',').append(cells[row % cells.length]).append('\n');
      if (kind == Kind.IMAGES) {
        ImageSites.draw(here.directory().resolve(first), 3 * rows + 5 * row);
      }
    }
    return here.write(name + ".csv", table.toString());
  }

  private DataSource source(Kind kind, Path table, String keys) throws IOException {
    Path config = here.write("site.yaml", "data: {" + keys + "}");
    return kind == Kind.IMAGES
        ? new DataOptions(config, Map.of("image", "file"), null, null).images(table, COLUMNS)
        : new DataOptions(config, Map.of(), null, null).texts(table, List.of("text"), COLUMNS);
  }

  /** Images are found without --label. */
  private static String named(Kind kind) {
    return kind == Kind.IMAGES ? "" : " --label " + COLUMNS;
  }

  private void job(Kind kind, String draft) throws IOException {
    if (kind == Kind.TEXTS) {
      TinyChatModel.write(here.directory().resolve("tiny"), null);
    }
    here.write(
        "job.yaml",
        draft
                .replaceFirst("(?m)^(rounds: \\d+\n)?model:", "rounds: 1\nmodel:")
                .replaceFirst(
                    "from: [^,}]+",
                    "from: '" + (kind == Kind.TEXTS ? "tiny" : ImageSites.DINOV2) + "'")
            + "local: {steps: 2, batch-size: 2}\n");
  }

  private static List<String> labels(TextDataset texts) {
    return IntStream.range(0, texts.textCount())
        .mapToObj(text -> String.join("|", texts.annotated(text).markup().labels()))
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '!',
      quoteCharacter = '`',
      value = {
        "labels: {-1: 0, '': 0} ! a b [] a|b",
        "labels: {-1.0: 1, '': 0, b: x} ! a a|x [] a|x",
        "labels: {-1: NA, '': 0} ! a ? [] a|b",
        "labels: {'': 0}, missing-values: [-1] ! a ? [] a|b",
        "labels: {-1: 0} ! ? b ? a|b"
      })
  void uncertainAndEmptyCellsMeanWhatTheSiteSays(String keys, String expected) throws IOException {
    SiteImages images =
        SiteImages.read(source(Kind.IMAGES, table(Kind.IMAGES, "i", 4, FINDINGS), keys), null)
            .get("");
    List<String> rows = List.of(expected.replace("?", "").split(" ", -1));
    assertThat(IntStream.range(0, 4).mapToObj(images::label)).isEqualTo(rows);

    Path json =
        here.write(
            "t.jsonl",
            """
            {"text": "w", "a": 1, "b": null, "c": 0}
            {"text": "x", "a": -1, "b": 1, "c": 0}
            {"text": "y", "a": 0, "b": 0}
            {"text": "z", "a": true, "b": 1, "c": false}
            """);
    for (Path table : List.of(table(Kind.TEXTS, "t", 4, FINDINGS), json)) {
      DataReading texts = DataReader.read(source(Kind.TEXTS, table, keys), DataLimits.standard());
      assertThat(labels(texts.sound()))
          .isEqualTo(
              rows.stream()
                  .filter(row -> !row.isEmpty())
                  .map(row -> row.replace("[]", ""))
                  .toList());
      assertThat(texts.problems().toString()).doesNotContain("no text here has");
    }
  }

  @Test
  void anEmptyCellOfASingleColumnIsMappedToo() throws IOException {
    Path config = here.write("site.yaml", "data: {labels: {'': none}, missing-values: [x]}");
    Path table = here.write("t.csv", "text,label\nu,\nv,x\nw,some\n");
    TextDataset texts =
        DataReader.read(
                new DataOptions(config, Map.of(), null, null)
                    .texts(table, List.of("text"), "label"),
                DataLimits.standard())
            .sound();
    assertThat(IntStream.range(0, texts.textCount()).mapToObj(texts::label))
        .containsExactly("none", "some");
  }

  @Test
  void aTableOfMeasurementsRefusesToMapEmptyLabels() throws IOException {
    here.write("site.yaml", "data: {labels: {'': none}}");
    here.write("t.csv", "age,y\n" + "61,some\n47,\n55,none\n".repeat(5));
    here.run(0, "job new --from ~t.csv --label y --out ~job.yaml");
    assertThat(here.run(2, "simulate --job ~job.yaml --data ~t.csv --sites 2 --config ~site.yaml"))
        .contains("data.labels maps empty cells");
  }

  @ParameterizedTest
  @EnumSource
  void aDraftAsksAboutEveryOtherCellAndItsAdviceWorks(Kind kind) throws IOException {
    table(kind, "t", 8, FINDINGS);
    String draft = "job new --from ~t.csv" + named(kind);
    String advice = "data: {labels: {\"\": 0, \"-1.0\": 0}}";
    assertThat(here.run(1, draft)).contains("empty cells (first in line 2, column b)", advice);
    here.write("site.yaml", "data: {labels: {-1: 0}}");
    assertThat(here.run(1, draft + " --config ~site.yaml")).contains("{labels: {\"\": 0}}");
    here.write("site.yaml", advice);
    assertThat(here.run(0, draft + " --config ~site.yaml"))
        .contains("objective: multi-label", "classes: [a, b]");
  }

  @ParameterizedTest
  @EnumSource
  void columnsAreOneClassOnlyIfEveryRowHasExactlyOne(Kind kind) throws IOException {
    table(kind, "t", 6, ONE_HOT);
    String draft = "job new --from ~t.csv" + named(kind);
    assertThat(here.run(0, draft))
        .contains("classes: [a, b, c]", "exactly one 1")
        .doesNotContain("objective:");
    assertThat(here.run(0, draft + " --objective multi-label")).contains("objective: multi-label");
    for (String other : List.of("0,0,0", "1,0,1")) {
      table(kind, "t", 8, ONE_HOT[0], ONE_HOT[1], ONE_HOT[2], other);
      assertThat(here.run(0, draft)).contains("objective: multi-label");
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void sitesSimulateAndEvaluateReadOneHotColumnsAsOneClass(Kind kind) throws IOException {
    Path train = table(kind, "train", 24, ONE_HOT);
    table(kind, "test", 7, ONE_HOT);
    job(kind, here.run(0, "job new --from ~train.csv" + named(kind)).replaceAll("(?m)^warn.*", ""));
    assertThat(refusal(kind, train)).isNull();
    assertThat(refusal(kind, table(kind, "mixed", 8, ONE_HOT[0], ONE_HOT[1], "1,1,0")))
        .contains("exactly one");
    here.run(0, "simulate --job ~job.yaml --data ~train.csv --sites 2 --test ~test.csv --out ~run");
    JsonNode scores = here.json("evaluate --model ~run --data ~test.csv");
    assertThat(scores.get("byClass").findValuesAsText("support")).containsExactly("3", "2", "2");
    assertThat(scores.get("confusionMatrix")).hasSize(3);
  }

  private String refusal(Kind kind, Path table) throws IOException {
    return DataForJob.of(
            JobFiles.read(here.directory().resolve("job.yaml")),
            SiteData.read(source(kind, table, ""), null))
        .refusal();
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void mappedFindingsGetAnAucEachOnATestSet(Kind kind) throws IOException {
    table(kind, "train", 24, FINDINGS);
    table(kind, "test", 9, FINDINGS);
    job(
        kind,
        "name: a\nrounds: 1\nmodel: {from: x, tuning: {kind: head-only}}\nobjective: multi-label\ndata: {classes: [a, b, c]}\n");
    here.write("site.yaml", "data: {labels: {-1: 0, '': 0}}");
    String simulate =
        "simulate --job ~job.yaml --data ~train.csv --sites 2 --test ~test.csv" + named(kind);
    assertThat(here.run(1, simulate)).contains("data: {labels: {\"-1.0\": 0}}");
    JsonNode run = here.json(simulate + " --config ~site.yaml --out ~run");
    JsonNode simulated = run.get("testScores");
    String evaluate = "evaluate --model ~run --data ~test.csv --config ~site.yaml" + named(kind);
    JsonNode evaluated = here.json(evaluate);
    assertThat(evaluated.get("loss").asDouble())
        .isCloseTo(run.get("testLoss").asDouble(), within(1e-5));
    for (JsonNode scores : List.of(simulated, evaluated)) {
      assertThat(scores.at("/byClass/0/support").asInt()).isEqualTo(5);
      assertThat(scores.at("/byClass/1/support").asInt()).isEqualTo(4);
      List<JsonNode> aucs = scores.get("byClass").findValues("auc");
      assertThat(aucs).hasSize(2).isEqualTo(simulated.get("byClass").findValues("auc"));
      assertThat(scores.get("auc").asDouble())
          .isCloseTo((aucs.get(0).asDouble() + aucs.get(1).asDouble()) / 2, within(1e-12));
    }
    assertThat(here.run(0, evaluate)).containsPattern("F1 +AUC").contains("2 of the 3 labels");
  }
}
