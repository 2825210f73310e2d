package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.store.Json;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.training.jobs.JobFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Jobs with {@code model.from} on the PyTorch engine, by the commands that people give. */
@Timeout(600)
class PyTorchFineTuningTest extends ExampleFederation {
  private static final String PYTHON = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
  private static final String PRIVATE = "privacy: {protect: record, epsilon: 8, delta: 1.0e-5";
  private static final String QUANTIZED = "llama, tuning: {quantization: nf4}";

  @BeforeEach
  void writeCheckpoints() throws IOException {
    TinyAssistant.write("llama", directory);
    TinyAssistant.write("ministral", directory);
  }

  @AfterEach
  void forgetPython() {
    System.clearProperty("tributary.python");
  }

  private static void usePython() {
    assumeTrue(
        PYTHON != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with transformers and PEFT");
    System.setProperty("tributary.python", PYTHON);
  }

  private void job(String name, String type, String more) throws IOException {
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: %s, rounds: 2, model: {from: %s}, local: {steps: 3, batch-size: 4}, %s}"
            .formatted(name, type, more));
  }

  private JobSummary submit(String name, String type, int quorum, String more) throws Exception {
    job(
        name,
        type,
        // Under DP-SGD a site's secret draws the validation set: a tenth of 40 texts may be none.
        "data: {classes: [visit, bill], held-out-share: 0.4}, round: {cohort: 2, quorum: %d, max-attempts: 1}%s"
            .formatted(quorum, more));
    run(0, "job submit --job ~job.yaml --config ~coordinator.yaml");
    JobSummary summary = coordinator.jobs().ended(name).get();
    assertThat(summary.outcome()).as(summary.reason()).isEqualTo("completed");
    return summary;
  }

  @Test
  void aSubmitterWithoutPythonLearnsWhatToInstall() throws IOException {
    System.setProperty("tributary.python", directory.resolve("no-python").toString());
    Files.writeString(directory.resolve("talks.jsonl"), TinyAssistant.conversations(20));
    job("a", "ministral", "seed: 1");
    assertThat(run(1, "simulate --job ~job.yaml --data ~talks.jsonl --sites 2"))
        .contains("pip install torch transformers peft", "TRIBUTARY_PYTHON");
  }

  @Test
  void withoutPythonAVariantIsRefusedByItsKeyAndAnUnknownKeyNeverGoesToPyTorch()
      throws IOException {
    System.setProperty("tributary.python", directory.resolve("no-python").toString());
    Files.writeString(directory.resolve("talks.jsonl"), TinyAssistant.conversations(20));
    job("a", "llama", "seed: 1");
    String simulate = "simulate --job ~job.yaml --data ~talks.jsonl --sites 2";
    File config = directory.resolve("llama/config.json").toFile();
    ObjectNode keys = (ObjectNode) Json.MAPPER.readTree(config);
    Json.MAPPER.writeValue(config, keys.deepCopy().put("attention_bias", true));
    assertThat(run(1, simulate)).contains("attention_bias is true", "pip install");
    Json.MAPPER.writeValue(config, keys.put("embedding_multiplier", 2));
    assertThat(run(1, simulate)).contains("embedding_multiplier is 2").doesNotContain("PyTorch");
  }

  @Test
  @Tag("slow")
  void sitesWithoutPyTorchDeclineAQuantizedBaseBeforeTheyFetchIt() throws Exception {
    federate("messages");
    start("north", "south");
    job("a", QUANTIZED, "data: {classes: [visit, bill]}, round: {cohort: 2, max-attempts: 1}");
    assertThat(coordinator.run(JobFiles.read(directory.resolve("job.yaml"))).get().outcome())
        .isEqualTo("failed");
    assertThat(run(0, "job show a --config ~coordinator.yaml"))
        .containsPattern("south.*pip install torch transformers peft bitsandbytes");
    assertThat(directory.resolve("south-home")).exists();
    assertThat(directory.resolve("south-home/bases")).doesNotExist();
  }

  @Test
  @Tag("slow")
  @Tag("heavy")
  void aQuantizedBaseIsTrainedWhereBitsandbytesIsAndServesTheOtherCommands() throws Exception {
    usePython();
    federate("messages");
    // This Python finds the record of an old release before the real one.
    Path old = Files.createDirectories(directory.resolve("old/bitsandbytes-0.41.0.dist-info"));
    Files.writeString(old.resolve("METADATA"), "Name: bitsandbytes\nVersion: 0.41.0\n");
    String engine =
        "engine: {kind: pytorch, device: cpu, python: '%s', environment: {%s}}\ntraining:";
    change("north.yaml", "training:", engine.formatted(PYTHON, ""));
    change(
        "south.yaml",
        "training:",
        engine.formatted(PYTHON, "PYTHONPATH: '" + old.getParent() + "'"));
    start("north", "south");
    String model = " --model " + submit("a", QUANTIZED, 1, ", " + PRIVATE + "}").modelDirectory();
    assertThat(run(0, "job show a --config ~coordinator.yaml"))
        .containsPattern("south.*pip install --upgrade bitsandbytes");
    assertThat(directory.resolve("north-home/bases")).exists();
    assertThat(directory.resolve("south-home/bases")).doesNotExist();

    assertThat(run(0, "model show" + model)).containsPattern("quantization +nf4");
    assertThat(run(0, "predict --data ~new.csv" + model)).contains("probability of bill");
    assertThat(run(0, "model export --format peft --out ~adapter" + model))
        .contains("load_in_4bit");
    assertThat(run(0, "model export --format safetensors --out ~whole" + model))
        .contains("answers differ");
    assertThat(run(2, "model merge --out ~merged" + model)).contains("model.tuning.quantization");
  }

  @Test
  @Tag("slow")
  void sitesWithBothEnginesShareAJobAndOnlyPyTorchTakesAnotherArchitecture() throws Exception {
    usePython();
    federate("messages");
    change(
        "north.yaml",
        "training:",
        "engine: {kind: pytorch, device: cpu, python: '" + PYTHON + "'}\ntraining:");
    start("north", "south");
    JobSummary mixed = submit("mixed", "llama", 2, "");
    Path sites = Files.createDirectory(directory.resolve("sites"));
    for (String file : List.of("north.csv", "south.csv")) {
      Files.copy(directory.resolve(file), sites.resolve(file));
    }
    JsonNode onDl4j = json("simulate --job ~job.yaml --data ~sites --label topic");
    assertThat(mixed.modelDigest()).isNotEqualTo(onDl4j.get("modelDigest").asText());
    assertThat(mixed.heldOutLossFinal())
        .isCloseTo(onDl4j.get("finalLoss").asDouble(), within(1e-3));

    JobSummary other = submit("other", "ministral", 1, ", " + PRIVATE + "}");
    assertThat(run(0, "job show other --config ~coordinator.yaml"))
        .containsPattern("south.*pip install torch transformers peft");
    assertThat(directory.resolve("north-home/privacy/spend"))
        .content()
        .contains("\"kind\":\"train\"");
    assertThat(run(0, "predict --data ~new.csv --model " + other.modelDirectory()))
        .contains("probability of bill");
  }

  @Test
  @Tag("slow")
  void anotherArchitectureIsSimulatedWithBothProtectionsAndExported() throws IOException {
    usePython();
    Files.writeString(directory.resolve("talks.jsonl"), TinyAssistant.conversations(300));
    job("a", "ministral", PRIVATE + ", masked: true}");
    run(0, "simulate --job ~job.yaml --data ~talks.jsonl --sites 3 --masks --out ~run");
    run(0, "model merge --model ~run --out ~merged");
    assertThat(run(0, "model show --model ~merged")).contains("q_proj.weight");
    run(0, "generate --model ~run --chat --prompt 7? --temperature 0 --max-tokens 6");
    run(0, "model export --model ~run --format peft --out ~adapter");
    assertThat(directory.resolve("adapter/adapter_config.json"))
        .content()
        .contains("CAUSAL_LM", "q_proj");
    assertThat(directory.resolve("adapter/tokenizer_config.json"))
        .content()
        .contains("tokenizer_class", "chat_template");
    assertThat(run(0, "model show --model ~run")).contains("q_proj.lora.up");
  }
}
