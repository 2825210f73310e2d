package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.store.Json;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.training.jinja.Template;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.ChatFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Conversations from a site's file to an answer, by the commands that people give. */
@Timeout(300)
@Tag("slow")
class ChatTest extends ExampleFederation {
  private static final String ANSWER =
      "generate --model ~run --chat --temperature 0 --max-tokens 9 --prompt ";

  private static final String SHOW = "job show chat --config ~coordinator.yaml";
  private static final String EXPLAIN = "client explain --config ~north.yaml --job ~job.yaml";

  @BeforeEach
  void federate() throws IOException {
    federate("messages");
    TinyChatModel.write(directory.resolve("tiny"), TinyChatModel.TEMPLATE);
    site(
        "north",
        "a.jsonl",
        "",
        "{\"messages\": [{\"role\": \"user\", \"content\": \"%s\"}, {\"role\": \"assistant\", \"content\": \"ok\"}]}\n");
    site("south", "a.csv", "prompt,completion\n", "%s,ok\n");
  }

  /** The last of its 20 prompts leaves no room for an answer. */
  private void site(String name, String file, String header, String row) throws IOException {
    Files.writeString(
        Files.createDirectories(directory.resolve("sites/" + name)).resolve(file),
        IntStream.range(0, 20)
            .mapToObj(i -> row.replace("%s", i == 19 ? "long ".repeat(9) : "q" + i))
            .collect(Collectors.joining("", header, "")));
    Path config = directory.resolve(name + ".yaml");
    Files.writeString(
        config,
        Files.readString(config).replaceFirst("(?m)^data:.*(\n .*)*", "data: sites/" + name));
  }

  private void job(String model) throws IOException {
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: chat, rounds: 2, model: {context-length: 32, %s}, local: {learning-rate: 0.03, steps: 15}, round: {cohort: 2, max-attempts: 1}}"
            .formatted(model));
  }

  /** Generated text goes straight to the process's output. */
  private String printed(String command) {
    PrintStream terminal = System.out;
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (PrintStream caught = new PrintStream(bytes, true, StandardCharsets.UTF_8)) {
      System.setOut(caught);
      run(0, command);
    } finally {
      System.setOut(terminal);
    }
    return bytes.toString(StandardCharsets.UTF_8);
  }

  private JsonNode simulate(String data) throws IOException {
    return json("simulate --job ~job.yaml --out ~run --data " + data);
  }

  @Test
  void realSitesLearnWhatASimulationLearnsAndTheAnswerEndsWithItsTurn() throws Exception {
    job("from: tiny");
    assertThat(run(0, "client data --config ~north.yaml --job ~job.yaml"))
        .contains(
            "<open>u:q0<close>;<open>a:[[ok<close>]];",
            "1 of 20 are cut off at 32 tokens, 1 of them before any answer");
    assertThat(run(0, "client explain --config ~north.yaml --job ~job.yaml")).doesNotContain("q0");
    start("north", "south");
    run(0, "job submit --job ~job.yaml --config ~coordinator.yaml");
    JobSummary real = coordinator.jobs().ended("chat").get();
    assertThat(run(0, SHOW)).containsPattern("learned whole at.*north.*and 5 % are left out");
    assertThat(real.heldOutLossFinal()).isLessThan(real.heldOutLossInitial() / 2);
    assertThat(simulate("~sites").path("modelDigest").asText()).isEqualTo(real.modelDigest());
    assertThat(printed(ANSWER + "q7")).isEqualTo("ok\n");
    assertThat(printed(ANSWER + "q7 --output json")).contains("end-of-text");
    assertThat(run(2, ANSWER + "q7 --think")).contains("no think block");
  }

  @Test
  void aModelWithoutATemplateLearnsOnePooledFileInThePlainFormat() throws IOException {
    TinyChatModel.write(directory.resolve("bare"), null);
    job("from: bare");
    simulate("~sites/south/a.csv --sites 2");
    assertThat(printed(ANSWER + "q7")).isEqualTo("ok\n");
  }

  @Test
  void aSecondTemplateWritesTheConversationsThatHaveTools() throws IOException {
    Path settings =
        TinyChatModel.write(directory.resolve("two"), "").resolve("tokenizer_config.json");
    String forTools = "{{ tools[0].function.name ~ '!' }}" + TinyChatModel.TEMPLATE;
    ObjectNode keys = Json.MAPPER.readValue(settings.toFile(), ObjectNode.class);
    keys.putArray("chat_template")
        .add(Json.MAPPER.valueToTree(Map.of("name", "default", "template", TinyChatModel.TEMPLATE)))
        .add(Json.MAPPER.valueToTree(Map.of("name", "tool_use", "template", forTools)));
    Json.MAPPER.writeValue(settings.toFile(), keys);
    job("from: two");
    Template both =
        new Template(
            ChatFiles.of(JobFiles.read(directory.resolve("job.yaml")).model().base())
                .templateWithTools()
                .orElseThrow());
    List<?> asked = List.of(Map.of("role", "user", "content", "q"));
    List<?> tools = List.of(Map.of("function", Map.of("name", "ring")));
    assertThat(both.render(Map.of("messages", asked, "tools", tools), 0))
        .isEqualTo("ring!" + both.render(Map.of("messages", asked), 0));
  }

  @Test
  void aTemplateThatWeCannotRunIsRefusedUntilTheJobStatesAFormatWhichIsThenExported()
      throws IOException {
    TinyChatModel.write(
        directory.resolve("odd"),
        TinyChatModel.TEMPLATE.replace("m.content", "m.content | wordwrap"));
    job("from: odd");
    assertThat(run(3, "client data --config ~north.yaml --job ~job.yaml"))
        .contains("set model.chat-format");
    job("from: odd, chat-format: chatml");
    assertThat(run(2, "client data --config ~north.yaml --job ~job.yaml"))
        .contains("no answer would end");
    job("from: odd, chat-format: {user: {after: '='}, assistant: {after: '<open>'}}");
    simulate("~sites");
    run(0, "model export --model ~run --format safetensors --out ~merged");
    assertThat(directory.resolve("merged/generation_config.json"))
        .content()
        .contains("[ 256, 258 ]");
    job("from: merged");
    assertThat(run(0, "client data --config ~north.yaml --job ~job.yaml"))
        .contains("q0=[[ok<open>]]");
  }

  /** The model learns north's answer. South's answers are arbitrary in their last token. */
  private void unlikeSites() throws IOException {
    job("from: tiny");
    Files.writeString(
        directory.resolve("sites/south/a.csv"),
        IntStream.range(0, 20)
            .mapToObj(i -> "q" + i + ",ok" + (char) ('A' + i) + "\n")
            .collect(Collectors.joining("", "prompt,completion\n", "")));
    change("job.yaml", "rounds: 2", "rounds: 2, data: {held-out-share: 0.3}");
  }

  @Test
  void theRightAnswersAreThoseThatGreedyDecodingWrites() throws IOException {
    unlikeSites();
    List<String> wanted = List.of("ok", "o", "okk", "ok", "no", "ok", "ox");
    String turn =
        "{\"role\": \"user\", \"content\": \"q%s\"}, {\"role\": \"assistant\", \"content\": \"%s\"}";
    StringBuilder test = new StringBuilder();
    for (int i = 0; i < wanted.size(); i++) {
      // A second answer that is cut off is not counted, and neither is one that never begins.
      String more = i > 1 ? "" : ", " + turn.formatted("1".repeat(40 * i), "k".repeat(40));
      test.append("{\"messages\": [")
          .append(turn.formatted(i, wanted.get(i)))
          .append(more)
          .append("]}\n");
    }
    Files.writeString(directory.resolve("test.jsonl"), test);

    JsonNode result = simulate("~sites --test ~test.jsonl");

    long right =
        IntStream.range(0, wanted.size())
            .filter(i -> printed(ANSWER + "q" + i).equals(wanted.get(i) + "\n"))
            .count();
    assertThat(right).isPositive();
    assertThat(result.path("testRightAnswers"))
        .hasToString("{\"right\":" + right + ",\"total\":7}");
    String evaluate = "evaluate --model ~run --data ~test.jsonl";
    assertThat(json(evaluate).path("answerAccuracy").asDouble()).isEqualTo(right / 7.0);
    assertThat(run(0, evaluate)).contains("token accuracy", "the " + right + " of 7 answers");
  }

  private RoundRecord.HeldOut atRealSites() throws Exception {
    start("north", "south");
    run(0, "job submit --job ~job.yaml --config ~coordinator.yaml");
    assertThat(coordinator.jobs().ended("chat").get().outcome()).isEqualTo("completed");
    return Json.MAPPER.treeToValue(
        json(SHOW).at("/status/history/2/heldOut"), RoundRecord.HeldOut.class);
  }

  @Test
  void theSiteThatTheModelFailsIsNamed() throws Exception {
    unlikeSites();
    assertThat(run(0, EXPLAIN)).contains("right in every token", "gets right");
    RoundRecord.HeldOut last = atRealSites();
    assertThat(last.sites()).map(site -> site.rightAnswers().share()).containsExactly(1.0, 0.0);
    assertThat(last.scores()).isNull();

    String named = "The model fails [^:]*: south 0.000";
    assertThat(run(0, SHOW)).containsPattern(named);
    run(0, "job report chat --out ~r.html --config ~coordinator.yaml");
    assertThat(directory.resolve("r.html"))
        .content()
        .containsPattern(named)
        .contains("validation tokens");
    assertThat(directory.resolve("r-sites.csv"))
        .content()
        .contains("\"held-out examples\",\"loss\",\"accuracy\"");
    assertThat(run(0, "simulate --job ~job.yaml --out ~run --data ~sites --compare"))
        .containsPattern("warning: " + named)
        .containsPattern("north +\\d+ +1.0000 +1.0000");
    assertThat(
            json("client compare chat --config ~north.yaml")
                .findPath("federated")
                .path("answerAccuracy")
                .asDouble())
        .isEqualTo(1);
  }

  @Test
  void aPolicyWithoutScoresKeepsTheCountAtTheSite() throws Exception {
    job("from: tiny");
    change("north.yaml", "(?m)^home:", "policy: {metrics: [held-out-loss]}\nhome:");
    assertThat(run(0, EXPLAIN)).doesNotContain("right in every token", "gets right");
    RoundRecord.HeldOut last = atRealSites();
    assertThat(last.sites().get(0).loss()).isNotNull();
    assertThat(last.sites())
        .map(RoundRecord.SiteLoss::rightAnswers)
        .containsExactly(null, last.rightAnswers());
    assertThat(run(0, SHOW)).contains("unknown, without a count from north");
  }

  @Test
  void aPrivateJobHasNoCount() throws Exception {
    unlikeSites();
    change(
        "job.yaml",
        "rounds: 2",
        "rounds: 2, privacy: {protect: record, epsilon: 8, delta: 0.00001}");
    change("job.yaml", "steps: 15", "steps: 1");
    assertThat(run(0, EXPLAIN)).doesNotContain("right in every token", "gets right");
    assertThat(Json.of(atRealSites())).contains("capped-loss").doesNotContain("rightAnswers");
  }

  @Test
  void aDraftNeedsOnlyTheConversations() {
    assertThat(run(0, "job new --from ~sites"))
        .contains("model: {from: HuggingFaceTB/SmolLM2-135M-Instruct}", "up to 2048 tokens")
        .doesNotContain("q0");
  }
}
