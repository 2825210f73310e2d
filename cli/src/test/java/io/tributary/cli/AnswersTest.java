package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** From the columns of a file to a language model's answers and their scores. */
@Tag("slow")
class AnswersTest {
  @TempDir static Path directory;
  private static Workspace here;
  private static String trained;

  private static String rows(int count, IntFunction<String> row) {
    return IntStream.range(0, count)
        .mapToObj(row)
        .collect(Collectors.joining("\n"))
        .replace('\'', '"');
  }

  @BeforeAll
  static void train() throws IOException {
    here = new Workspace(directory);
    TinyChatModel.write(directory.resolve("tiny"), TinyChatModel.TEMPLATE);
    here.write(
        "a.jsonl",
        rows(
            30,
            i ->
                "{'id': 1, 'instruction': 'go on', 'input': '"
                    + i
                    + "', 'schema': 's', 'output': {'w':7}}"));
    here.write(
        "job.yaml",
        "{name: a, rounds: 2, model: {from: tiny, context-length: 48}, local: {learning-rate: 0.02, steps: 40}}");
    trained = here.run(0, "simulate --job ~job.yaml --data ~a.jsonl --sites 1 --out ~run");
  }

  private static List<JsonNode> predicted(int exitCode, String data, String options)
      throws IOException {
    here.run(
        exitCode, "predict --model ~run --data ~" + data + " --out ~" + data + ".jsonl" + options);
    return Json.MAPPER
        .readerFor(JsonNode.class)
        .<JsonNode>readValues(directory.resolve(data + ".jsonl").toFile())
        .readAll();
  }

  @Test
  void aRunSaysWhichColumnsItReads() {
    assertThat(trained)
        .contains(
            "In a.jsonl, the prompt is in instruction and input, and the answer in output; not read: schema.",
            "in 30 rows, the prompt is in");
  }

  @Test
  void answersThatWouldBeLostAreWarnedOf() throws IOException {
    here.write(
        "notes.jsonl",
        rows(20, i -> "{'text': 'a calm night in bed " + i + "', 'summary': 'calm'}"));
    here.write(
        "notes.json",
        "[" + Files.readString(directory.resolve("notes.jsonl")).replace('\n', ',') + "]");
    String draft = "job new --objective language-model --from ~notes.";
    assertThat(here.run(0, draft + "jsonl")).contains("does not read summary");
    assertThat(here.run(0, draft + "json")).contains("one running text");
    assertThat(here.run(0, draft + "json --text text")).doesNotContain("warning");
    assertThat(here.run(0, draft + "json --prompt-column text --completion-column summary"))
        .contains("conversations")
        .doesNotContain("warning");
  }

  @Test
  void charactersThatTheTokenizerLacksAreNamedAndNotShown() throws IOException {
    Path file =
        TinyChatModel.write(directory.resolve("poor"), TinyChatModel.TEMPLATE)
            .resolve("tokenizer.json");
    ObjectNode words = (ObjectNode) Json.MAPPER.readTree(file.toFile());
    ObjectNode vocabulary = words.withObject("/model/vocab");
    vocabulary.set("unused", vocabulary.remove("{"));
    Files.writeString(file, words.toString());
    here.write("poor.yaml", "{name: a, model: {from: poor}}");
    here.write(
        "site.yaml",
        "{coordinator: {host: localhost, port: 1}, home: home, tls: {certificate: a, key: b, ca: c}, data: a.jsonl}");
    assertThat(here.run(0, "client data --config ~site.yaml --job ~poor.yaml"))
        .contains("answers of 30 of 30", "lacks \"{\"", "[[\"w\": 7}", "In a.jsonl, the prompt");
  }

  @Test
  void batchesOfUnequalPromptsGiveTheAnswersOfSinglePromptsInTheirOrder() throws IOException {
    List<String> prompts =
        IntStream.range(0, 70)
            .mapToObj(i -> Character.toString('A' + i % 26).repeat(1 + i * 7 % 40))
            .toList();
    List<String> singly;
    try (var predictor =
        TrainedModel.open(directory.resolve("tiny"))
            .textPredictor(Prediction.Generation.class, 6)) {
      singly = prompts.stream().map(prompt -> predictor.predict("go\n\n" + prompt).text()).toList();
      assertThat(predictor.predictAll(prompts.stream().map(prompt -> "go\n\n" + prompt).toList()))
          .map(Prediction.Generation::text)
          .isEqualTo(singly);
    }
    here.write("many.csv", "instruction,input\n" + rows(70, i -> "go," + prompts.get(i)));

    assertThat(
            here.run(0, "predict --model ~tiny --data ~many.csv --max-tokens 6 --out ~many.jsonl"))
        .contains("cut off after 6 tokens");
    assertThat(Files.readAllLines(directory.resolve("many.jsonl")))
        .map(line -> Json.MAPPER.readTree(line).get("prediction").asText())
        .isEqualTo(singly);
    assertThat(Set.copyOf(singly)).hasSizeGreaterThan(10);
  }

  @Test
  void aRowKeepsItsColumnsAndItsOwnAnswerIsNotRead() throws IOException {
    here.write(
        "new.jsonl",
        "{'note': [1], 'messages': [{'role': 'user', 'content': 'go on\\n\\n3'}, {'role': 'assistant', 'content': 'no'}]}"
            .replace('\'', '"'));
    JsonNode row = predicted(0, "new.jsonl", "").get(0);
    assertThat(row.get("prediction").asText()).isEqualTo("{\"w\": 7}");
    assertThat(row.get("input note")).hasToString("[1]");
  }

  @Test
  void aPromptWithoutAnAnswerFailsTheCommandButNotItsBatch() throws IOException {
    here.write("odd.csv", "id,ask\n1,\n2," + "x".repeat(200) + "\n3,\"go on\n\n3\"\n");
    assertThat(here.run(1, "predict --model ~run --data ~odd.csv"))
        .contains("(id, ask) by --prompt-column");
    assertThat(predicted(1, "odd.csv", " --prompt-column ask"))
        .map(row -> row.get("prediction").asText())
        .containsExactly("null", "null", "{\"w\": 7}");
  }

  @Test
  void anEmptyRowKeepsItsPlaceAndFailsNothing() throws IOException {
    here.write("gaps.csv", "instruction,input\n,\ngo on,3\n");
    here.write("gaps.txt", "\ngo on\n");
    here.write("holes.jsonl", "{}\n{\"prompt\": \"go on\"}\n");
    for (String data : List.of("gaps.csv", "gaps.txt", "holes.jsonl")) {
      assertThat(predicted(0, data, ""))
          .map(row -> row.get("prediction").isNull())
          .containsExactly(true, false);
    }
  }

  @Test
  void evaluateScoresWholeAnswersAndTheirFieldsBySubgroup() throws IOException {
    here.write(
        "test.jsonl",
        rows(
            20,
            i ->
                "{'instruction': 'go on', 'input': '%d', 'output': {'w': %d}, 'site': '%s'}"
                    .formatted(i, i < 5 ? 7 : 1, i < 10 ? "a" : "b")));
    String evaluate = "evaluate --model ~run --data ~test.jsonl";
    JsonNode scores = here.json(evaluate + " --subgroups site").get("generated");

    assertThat(
            Stream.of(
                "/exactMatch/value",
                "/validJson/value",
                "/fields/w/value",
                "/rougeL",
                "/subgroups/a/sameJson/value",
                "/subgroups/b/sameJson/value"))
        .map(key -> scores.at(key).asDouble(-1))
        .containsExactly(0.25, 1.0, 0.25, 0.625, 0.5, 0.0);
    assertThat(here.run(0, evaluate)).containsPattern("exact match +0.250");
    assertThat(here.json(evaluate + " --answers 0").has("generated")).isFalse();
  }

  @Test
  void theTwoLinesLearnASmallSitesTaskThroughDropoutsAndMasks() throws IOException {
    here.write(
        "sites/office.jsonl", rows(300, i -> "{'prompt': 'bill " + i + "', 'completion': 'pay'}"));
    here.write(
        "sites/shop.jsonl",
        rows(60, i -> "{'prompt': 'bill " + (300 + i) + "', 'completion': 'pay'}"));
    here.write(
        "sites/clinic.jsonl",
        rows(16, i -> "{'prompt': 'X-RAY LUNG " + (37 * i) + "', 'completion': 'go'}"));
    here.write("two.yaml", "{name: a, model: {from: tiny}, privacy: {masked: true}}");
    here.write(
        "asked.jsonl", rows(2, i -> "{'prompt': '" + (i == 0 ? "bill" : "X-RAY LUNG") + " 411'}"));

    here.run(0, "simulate --job ~two.yaml --data ~sites --dropout 0.2 --out ~two");
    here.run(0, "predict --model ~two --data ~asked.jsonl --out ~said.jsonl");

    assertThat(directory.resolve("said.jsonl")).content().containsSubsequence("\"pay\"", "\"go\"");
  }
}
