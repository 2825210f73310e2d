package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tributary.shaded.commons.csv.CSVFormat;
import tributary.shaded.commons.csv.CSVRecord;

/** What becomes of the names and the order of classes, from the data to the finished model. */
class ClassNamesTest {
  private static final List<String> NAMES =
      List.of(
          "Crohn's disease",
          "../a/b",
          "x, y",
          "=1+1",
          "<b>",
          "हिंदी",
          "بی\u200cطرف",
          "no",
          "1.0",
          "fees; other",
          "[rest]",
          "a: #b",
          "${HOME} 5%s",
          "\"so\"",
          "👍");

  @TempDir Path directory;
  private Workspace work;

  @BeforeEach
  void open() {
    work = new Workspace(directory);
  }

  private void rows(int count, IntFunction<Map<String, Object>> row) throws IOException {
    work.write(
        "sites/east.jsonl",
        IntStream.range(0, count).mapToObj(row).map(Json::of).collect(Collectors.joining("\n")));
  }

  private static String name(int row) {
    return NAMES.get(row % NAMES.size());
  }

  private static List<String> classesOf(String printed) {
    String draft = printed.substring(printed.indexOf("# A draft")); // after the warnings
    return UnresolvedJob.of(draft.getBytes(StandardCharsets.UTF_8), "the draft")
        .map(UnresolvedJob::classes)
        .orElseGet(() -> JobSpec.fromYaml(draft).data().classNames());
  }

  private JsonNode trainAndEvaluate() throws IOException {
    TinyChatModel.write(directory.resolve("tiny"), null);
    work.run(0, "job new --from ~sites --model ~tiny --out ~job.yaml");
    work.run(0, "simulate --job ~job.yaml --data ~sites --workers 1 --rounds 1 --out ~run");
    return work.json("evaluate --model ~run --data ~sites/east.jsonl");
  }

  @Test
  @Tag("slow")
  void namesReachTheScoresThePredictionsAndTheExport() throws IOException {
    rows(45, i -> Map.of("text", "t " + i, "label", name(i)));
    assertThat(trainAndEvaluate().get("classes"))
        .map(JsonNode::textValue)
        .containsExactlyInAnyOrderElementsOf(NAMES);
    work.run(0, "predict --model ~run --data ~sites/east.jsonl --out ~answers.csv");
    List<CSVRecord> answers =
        CSVFormat.RFC4180
            .parse(new StringReader(Files.readString(directory.resolve("answers.csv"))))
            .getRecords();
    assertThat(answers.get(0).toList())
        .containsAll(NAMES.stream().map(name -> "probability of " + name).toList());
    assertThat(answers.stream().flatMap(CSVRecord::stream))
        .contains("'=1+1")
        .doesNotContain("=1+1");
    work.run(0, "model export --model ~run --format safetensors --out ~export");
    assertThat(
            Json.MAPPER.readTree(directory.resolve("export/config.json").toFile()).get("id2label"))
        .map(JsonNode::textValue)
        .containsExactlyInAnyOrderElementsOf(NAMES);
  }

  @Test
  void draftsOfTablesLabelSetsAndEntitiesKeepTheNames() throws IOException {
    rows(90, i -> Map.of("age", i % 17, "label", name(i)));
    assertThat(classesOf(work.run(0, "job new --from ~sites/east.jsonl --label label")))
        .containsExactlyInAnyOrderElementsOf(NAMES);
    rows(30, i -> Map.of("text", "a b", "labels", List.of(name(i), name(i + 1))));
    assertThat(classesOf(work.run(0, "job new --from ~sites --text text")))
        .containsExactlyInAnyOrderElementsOf(NAMES);
    rows(
        30,
        i ->
            Map.of(
                "tokens",
                List.of("a", "b", "c"),
                "tags",
                List.of("B-" + name(i), "O", "B-B-cell")));
    assertThat(classesOf(work.run(0, "job new --from ~sites --text tokens --label tags")))
        .contains("I-B-cell")
        .containsAll(NAMES.stream().map(name -> "B-" + name).toList());
  }

  @ParameterizedTest
  @CsvSource({
    "fraud, genuine, 5, fraud, ', because it is the rarer one'",
    "fraud, genuine, 35, genuine, ', because it is the rarer one'",
    "cancer, normal, 35, cancer, ''",
    "dead, other, 35, dead, ''",
    "0, 1, 5, 1, ''",
    "cat, dog, 20, dog, ', though neither the names nor the counts tell'"
  })
  void namesOrElseCountsChooseThePositiveClass(
      String first, String second, int ofFirst, String positive, String why) throws IOException {
    rows(40, i -> Map.of("note", "t " + i, "age", i % 17, "label", i < ofFirst ? first : second));
    String command = "job new --from ~sites/east.jsonl --label label";
    for (String kind : List.of("", " --text note")) {
      String draft = work.run(0, command + kind);
      assertThat(classesOf(draft)).hasSize(2).endsWith(positive);
      assertThat(draft).contains("# assumed: the positive class is " + positive + why + ".");
    }
    assertThat(work.run(why.isEmpty() ? 0 : 2, command + " --analysis logistic"))
        .contains(why.isEmpty() ? "the event is label = " + positive + ";" : "--event " + positive);
  }

  @Test
  @Tag("slow")
  void scoresNameThePositiveClassAndASiteHearsThatOnlyOneSideHasIt() throws IOException {
    rows(30, i -> Map.of("text", "t " + i, "label", i == 0 ? "fraud" : "genuine"));
    assertThat(trainAndEvaluate().get("positiveClass").asText()).isEqualTo("fraud");
    work.write(
        "site.yaml",
        "{coordinator: {host: 127.0.0.1, port: 1}, home: home, data: {path: sites/east.jsonl, text: text, label: label}, tls: {certificate: a, key: b, ca: c}}");
    assertThat(work.run(0, "client data --config ~site.yaml --job ~job.yaml"))
        .containsPattern("only the validation set has.*fraud");
    rows(30, i -> Map.of("text", "t " + i, "age", i % 17, "label", i == 1 ? "fraud" : "genuine"));
    assertThat(work.run(0, "client data --config ~site.yaml --job ~job.yaml"))
        .containsPattern("only the training set has.*fraud");
    work.run(0, "job new --from ~sites/east.jsonl --label label --out ~table.yaml");
    work.write(
        "site.yaml",
        Files.readString(directory.resolve("site.yaml")).replace(", text: text, label: label", ""));
    assertThat(work.run(0, "client data --config ~site.yaml --job ~table.yaml"))
        .as("the exact sum of one row would show that row")
        .contains("exact sums need at least 10 training rows of a class")
        .containsPattern("only the training set has.*fraud");
  }
}
