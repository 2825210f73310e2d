package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.coordinator.job.JobSummary;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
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
  void anIrregularTemplateIsRefusedUntilTheJobStatesAFormatWhichIsThenExported()
      throws IOException {
    TinyChatModel.write(
        directory.resolve("odd"), TinyChatModel.TEMPLATE.replace("m.content", "m.content | upper"));
    job("from: odd");
    assertThat(run(3, "client data --config ~north.yaml --job ~job.yaml"))
        .contains("state model.chat-format");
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

  @Test
  void aDraftNeedsOnlyTheConversations() {
    assertThat(run(0, "job new --from ~sites"))
        .contains("SmolLM2-135M-Instruct, context-length: 256")
        .doesNotContain("q0");
  }
}
