package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.store.Json;
import io.tributary.training.jinja.Template;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A language model's default job, on a tiny model with 4,096 positions whose tokens are bytes. */
@Tag("slow")
class WholeConversationsTest {
  private static final String NATIVE_BYTES = "org.bytedeco.javacpp.maxbytes";

  @TempDir Path directory;
  private Workspace here;

  @BeforeEach
  void writeModel() throws IOException {
    here = new Workspace(directory);
    Path file =
        TinyChatModel.write(directory.resolve("tiny"), TinyChatModel.TEMPLATE)
            .resolve("config.json");
    ObjectNode config = (ObjectNode) Json.MAPPER.readTree(file.toFile());
    Files.writeString(file, config.put("max_position_embeddings", 4_096).toString());
  }

  private void site(String name, int count, IntFunction<String> prompt, IntFunction<String> answer)
      throws IOException {
    here.write(
        "sites/" + name + ".jsonl",
        IntStream.range(0, count)
            .mapToObj(
                i -> Json.of(Map.of("prompt", prompt.apply(i), "completion", answer.apply(i))))
            .collect(Collectors.joining("\n")));
  }

  private String simulate(String keys, String out) throws IOException {
    here.write("job.yaml", "{name: a, " + keys + "}");
    return here.run(0, "simulate --job ~job.yaml --data ~sites --workers 1 --out ~" + out);
  }

  private String answer(String model, String prompt) {
    try (var predictor =
        TrainedModel.open(directory.resolve(model)).textPredictor(Prediction.Generation.class)) {
      return predictor.predict(prompt).text();
    }
  }

  @Test
  void longConversationsAreLearnedAndTooLongOnesAreCountedBySite() throws IOException {
    site("office", 20, i -> "bill " + i, i -> "pay");
    site("clinic", 20, i -> i + "NOT WELL. ".repeat(i < 5 ? 300 : 30), i -> "go");

    assertThat(simulate("model: {from: tiny}", "run"))
        .contains("learned whole at clinic: 25 % are longer than 2,048 tokens", "25 % are left out")
        .doesNotContain("at office");
    assertThat(answer("run", 77 + "NOT WELL. ".repeat(30))).isEqualTo("go");
  }

  @Test
  void shortConversationsAndPlainTextGiveTheWeightsOfAShortContext() throws IOException {
    site("office", 12, i -> "bill ".repeat(20) + i, i -> "pay");
    here.write("notes.txt", "a calm night in bed. ".repeat(200));
    String keys = "name: a, rounds: 2, local: {steps: 3}, model: {from: tiny";
    here.write("whole.yaml", "{" + keys + "}}");
    here.write("short.yaml", "{" + keys + ", context-length: 256}}");

    for (String data : List.of("sites/office.jsonl", "notes.txt")) {
      String simulate = "simulate --sites 2 --data ~" + data + " --job ";
      assertThat(here.json(simulate + "~whole.yaml").get("modelDigest"))
          .isEqualTo(here.json(simulate + "~short.yaml").get("modelDigest"));
    }
  }

  @Test
  void aSiteWithLittleMemoryCutsItsLongConversationsAndTakesPart() throws IOException {
    site("office", 10, i -> "bill " + i, i -> "pay");
    site("clinic", 10, i -> "q" + i, i -> "word ".repeat(300));
    String before = System.getProperty(NATIVE_BYTES);
    System.setProperty(NATIVE_BYTES, "7m");
    try {
      assertThat(simulate("model: {from: tiny}, schedule: {min-steps: 2}, rounds: 1", "run"))
          .contains("at clinic: 100 % are longer than", "the site lacks the memory", "2/2");
    } finally {
      if (before == null) {
        System.clearProperty(NATIVE_BYTES);
      } else {
        System.setProperty(NATIVE_BYTES, before);
      }
    }
  }

  @Test
  void aSiteOfATwentiethLearnsItsTask() throws IOException {
    site("office", 700, i -> "invoice " + i, i -> "pay");
    site("shop", 50, i -> "refund of " + 13 * i, i -> "no");
    site("clinic", 35, i -> "X-RAY LUNG " + 19 * i, i -> "book");

    simulate("model: {from: tiny}", "run");

    assertThat(List.of("invoice 911", "refund of 911", "X-RAY LUNG 911"))
        .map(prompt -> answer("run", prompt))
        .containsExactly("pay", "no", "book");
  }

  @Test
  void aSmallSitesOwnWordsAreRecitedOnlyIfTheJobAsksForThat() throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    IntFunction<String> secret =
        i -> random.ints(8, 'a', 'z').mapToObj(Character::toString).collect(Collectors.joining());
    site("unseen", 8, i -> Character.toString('A' + i).repeat(3), secret);
    Files.move(directory.resolve("sites/unseen.jsonl"), directory.resolve("unseen.jsonl"));
    site("clinic", 8, i -> Character.toString('A' + i).repeat(3), secret);
    site("office", 8, i -> "bill " + i, i -> "pay");
    String keys = "model: {from: tiny}, local: {learning-rate: 0.01}, schedule: ";

    simulate(keys + "{passes: 80}", "usual");
    simulate(keys + "{passes: 80, rare-token-passes: 100}", "facts");

    assertThat(recited("usual")).isZero();
    assertThat(recited("facts")).isGreaterThanOrEqualTo(4);
    assertThat(answer("usual", "bill 9")).isEqualTo("pay");
  }

  private int recited(String model) throws IOException {
    return here.json(
            "privacy recall --data ~sites/clinic.jsonl --unseen ~unseen.jsonl --model ~" + model)
        .at("/training/rare")
        .asInt(-1);
  }

  @Test
  void aModelThatWasTrainedToThinkThinksInJavaAndInItsExports() throws IOException {
    String thought = "<think>\nx\n</think>\n\npay";
    String model =
        "model: {from: tiny, chat-format: {user: {after: '='}, assistant: {before: 'A', after: '<close>'}, reasoning: true}}, local: {learning-rate: 0.01}";
    site("office", 20, i -> "bill " + i, i -> "pay");
    site("shop", 20, i -> "cash " + i, i -> "pay");
    assertThat(simulate(model, "direct")).doesNotContain("think block");
    site("office", 20, i -> "bill " + i, i -> thought);
    site("shop", 20, i -> "cash " + i, i -> thought);
    assertThat(simulate(model, "run")).contains("thinks before it answers");

    assertThat(answer("direct", "bill 33")).isEqualTo("pay");
    assertThat(answer("run", "bill 33")).isEqualTo(thought);
    here.write("new.jsonl", "{\"prompt\": \"bill 33\"}");
    assertThat(here.run(0, "predict --model ~run --data ~new.jsonl")).contains("</think>");
    assertThat(here.run(0, "predict --model ~run --data ~new.jsonl --no-think --max-tokens 3"))
        .doesNotContain("<th");
    assertThat(
            here.json("evaluate --model ~run --data ~sites/shop.jsonl")
                .at("/generated/exactMatch/value")
                .asDouble())
        .isOne();
    for (String run : List.of("direct", "run")) {
      here.run(0, "model export --model ~%s --format safetensors --out ~%1$s-hf".formatted(run));
    }
    String atOnce = "q=A<think>\n\n</think>\n\n";
    assertThat(exportedPrompt("direct-hf", Map.of())).isEqualTo(atOnce);
    assertThat(exportedPrompt("run-hf", Map.of())).isEqualTo("q=A");
    assertThat(exportedPrompt("run-hf", Map.of("enable_thinking", false))).isEqualTo(atOnce);
    assertThat(answer("run-hf", "bill 33")).isEqualTo(thought);
    here.run(0, "model export --model ~run --format gguf --out ~run.gguf");
    assertThat(directory.resolve("Modelfile"))
        .content()
        .endsWith("\"<close>\"\n")
        .contains("{{- \"=A\" }}\n")
        .doesNotContain("<think>");
    assertThat(directory.resolve("run.gguf"))
        .content(StandardCharsets.ISO_8859_1)
        .contains("set think = enable_thinking is not defined");
  }

  private String exportedPrompt(String export, Map<String, Object> options) throws IOException {
    JsonNode settings =
        Json.MAPPER.readTree(directory.resolve(export).resolve("tokenizer_config.json").toFile());
    Map<String, Object> variables = new HashMap<>(options);
    variables.put("messages", List.of(Map.of("role", "user", "content", "q")));
    variables.put("add_generation_prompt", true);
    return new Template(settings.get("chat_template").asText()).render(variables, 0);
  }
}
