package io.tributary.training.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.training.backend.BackendKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The contract of every family and head: tokens, logits, gradients and exports are those of
 * transformers and PEFT, on both back ends.
 */
@Tag("slow")
class TransformersOracleTest {
  private static final String PYTHON = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
  private static final String CLASSES = ", data: {classes: [visit, bill, other]}";
  private static final String TAGS =
      ", objective: token-classification, data: {classes: [O, B-DRUG, I-DRUG]}";
  private static final String MASKED = ", objective: masked-language-model";

  @TempDir Path directory;
  private final List<Path> cases = new ArrayList<>();
  private String prefix = "";
  private long seed = 2;
  private BackendKind backend = BackendKind.CPU; // of the cases that are added next

  @BeforeEach
  void requirePython() {
    assumeTrue(
        PYTHON != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with transformers and PEFT");
  }

  @Test
  @Tag("heavy")
  void otherRealWeightsAnswerAndLearnAsInTransformers() throws Exception {
    add(
        "lora",
        "",
        "HuggingFaceTB/SmolLM2-135M-Instruct",
        "distilbert/distilgpt2",
        "distilbert/distilbert-base-uncased-finetuned-sst-2-english",
        "cross-encoder/ms-marco-MiniLM-L6-v2");
    backend = BackendKind.ND4J;
    add(
        "lora",
        "",
        "HuggingFaceTB/SmolLM2-135M-Instruct",
        "distilbert/distilgpt2",
        "cross-encoder/ms-marco-MiniLM-L6-v2");
    assertAllHold();
  }

  @Test
  @Tag("heavy")
  void soDoTheLargerRealEncoders() throws Exception {
    add("lora", "", "dslim/bert-base-NER");
    add("lora", CLASSES, "FacebookAI/xlm-roberta-base");
    add("lora", MASKED, "FacebookAI/roberta-base");
    assertAllHold();
  }

  @Test
  @Tag("heavy")
  void soDoesRealModernBertOnBothBackEnds() throws Exception {
    // For about one in ten random adapters, its gradient on a long text is so ill-conditioned that
    // PyTorch's own float32 misses the bound. Those of the usual seed are close to that.
    seed = 3;
    add("lora", CLASSES, "answerdotai/ModernBERT-base");
    backend = BackendKind.ND4J;
    add("lora", TAGS, "answerdotai/ModernBERT-base");
    assertAllHold();
  }

  @Test
  @Tag("heavy")
  void soDoesGraniteWhoseNewHeadHasSilu() throws Exception {
    add("lora", CLASSES, "ibm-granite/granite-embedding-small-english-r2");
    backend = BackendKind.ND4J;
    add("lora", TAGS, "ibm-granite/granite-embedding-small-english-r2");
    assertAllHold();
  }

  @Test
  @Tag("heavy")
  void soDoesDenseGranite4() throws Exception {
    // The default's special tokens are so unlikely here that their gradient is lost in an export.
    add("lora, tokens: [1, 40]", "", "ibm-granite/granite-4.0-350m");
    assertThat(
            JobFiles.fromYaml(
                    "{name: a, model: {from: ibm-granite/granite-4.0-350m}}", directory, "a")
                .model()
                .base()
                .architecture())
        .as("what PyTorch would compute")
        .isNull();
    assertAllHold();
  }

  @Test
  void realMiniLmAndRandomCheckpointsAnswerAndLearnAsInTransformers() throws Exception {
    python("random_checkpoints.py", List.of(directory));
    add("lora", CLASSES, "sentence-transformers/all-MiniLM-L6-v2");
    add("lora", "", "llama3", "llama3-v4", "qwen2", "qwen2-v4", "qwen3");
    add("lora", "", "qwen2-reward", "qwen3-tagger", "roberta-vocabulary", "xlm-r-tagger");
    add("lora", MASKED, "bert", "bert-untied", "distilbert");
    add("lora", CLASSES, "llama3", "qwen3-bare", "gpt2", "bert", "distilbert", "roberta");
    add("lora", TAGS, "gpt2", "distilbert");
    add("full", "", "qwen2", "qwen3", "gemma3", "mistral", "smollm3", "granite");
    add("full", MASKED, "roberta");
    add("full", CLASSES, "bert", "distilbert");
    add("lora", CLASSES, "camembert", "modernbert", "modernbert-bare", "modernbert-silu");
    add("lora", "", "modernbert-tagger");
    add("full", MASKED, "camembert", "modernbert");
    backend = BackendKind.ND4J;
    add("full", CLASSES, "camembert", "modernbert", "modernbert-silu");
    add("lora", CLASSES, "sentence-transformers/all-MiniLM-L6-v2");
    add("lora", "", "llama3", "qwen2", "qwen3-tagger", "roberta-vocabulary");
    add("full", "", "qwen3");
    add("full", MASKED, "distilbert");
    assertAllHold();
  }

  @Test
  @Tag("heavy")
  void soDoLlamasRelativesAlsoBeyondTheirWindows() throws Exception {
    python("random_checkpoints.py", List.of(directory));
    add("lora", "", "gemma3-v4", "mistral-v4");
    add("lora", CLASSES, "gemma3", "mistral");
    add("lora", TAGS, "smollm3");
    add("lora, tokens: [1, 40]", "", "gemma3", "granite");
    for (BackendKind kind : BackendKind.values()) {
      backend = kind;
      add("lora", "", "gemma3", "mistral", "smollm3", "granite");
      add("full", "", "gemma3", "mistral", "smollm3", "granite");
    }
    assertAllHold();
  }

  @Test
  @Tag("heavy")
  void theCardsCodePutsThePrefixIntoEachWindow() throws Exception {
    python("random_checkpoints.py", List.of(directory));
    prefix = "a \"query\": ";
    add("lora", CLASSES, "bert", "camembert", "gpt2");
    assertAllHold();
  }

  private void add(String tuning, String keys, String... models) throws IOException {
    for (String model : models) {
      String yaml =
          "{name: a, rounds: 1, model: {from: '%s', context-length: 320, head: {prefix: '%s'}, tuning: {kind: %s}}%s}"
              .formatted(
                  model.contains("/") ? model : directory.resolve(model), prefix, tuning, keys);
      Path out = directory.resolve(cases.size() + "-" + model.replace('/', '-'));
      new OracleCase(JobFiles.fromYaml(yaml, directory, model), backend, seed).write(out);
      cases.add(out);
    }
  }

  private void assertAllHold() throws IOException, InterruptedException {
    String said = python("transformers_oracle.py", cases);
    System.out.print(said);
    assertThat(said.lines().filter(line -> line.endsWith(" holds"))).hasSameSizeAs(cases);
  }

  private String python(String script, List<Path> paths) throws IOException, InterruptedException {
    Path log = directory.resolve("python.log");
    Process process =
        new ProcessBuilder(
                Stream.concat(
                        Stream.of(PYTHON, "src/test/python/" + script),
                        paths.stream().map(Path::toString))
                    .toList())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(process.waitFor(20, TimeUnit.MINUTES) && process.exitValue() == 0)
          .as("%s", Files.readString(log))
          .isTrue();
      return Files.readString(log);
    } finally {
      process.destroyForcibly();
    }
  }
}
