package io.tributary.training.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.hub.Hub;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.tokens.TextTokenizer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real weights from the hub, against real transformers and PEFT. */
@Tag("slow")
class TransformersOracleTest {
  private static final String PYTHON = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
  private static final String MINILM = "sentence-transformers/all-MiniLM-L6-v2";
  private static final String CLASSES = ", data: {classes: [visit, bill, other]}";
  private static final List<String> TEXTS =
      List.of(
          "The Café's nurse said that the wound heals well, and sent him home. ".repeat(5).strip(),
          "Where is my invoice?");

  @TempDir Path directory;

  @Test
  void adaptersAndMergedModelsAnswerInTransformersAsTheyDoHere() throws Exception {
    assumeTrue(
        PYTHON != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with transformers and PEFT");
    Path sharded = directory.resolve("sharded");
    python(
        "shard",
        Hub.fromEnvironment().fetch(MINILM, null, (file, done, total) -> {}).directory(),
        sharded);

    String said =
        python(
            "check",
            export("llama", "HuggingFaceTB/SmolLM2-135M-Instruct", "lora", ""),
            export("llama-classifier", "HuggingFaceTB/SmolLM2-135M-Instruct", "lora", CLASSES),
            export("gpt2", "distilbert/distilgpt2", "lora", ""),
            export("gpt2-classifier", "distilbert/distilgpt2", "lora", CLASSES),
            export("bert", MINILM, "lora", CLASSES),
            export("bert-sharded-full", sharded.toString(), "full", CLASSES));

    System.out.print(said);
    assertThat(said.lines().filter(line -> line.contains("gradients differ"))).hasSize(5);
  }

  private Path export(String name, String from, String tuning, String data) throws IOException {
    JobSpec job =
        JobFiles.fromYaml(
            "{name: a, rounds: 1, model: {from: '%s', context-length: 96, tuning: {kind: %s}}%s}"
                .formatted(from, tuning, data),
            directory,
            name);
    TransformerConfig config = (TransformerConfig) job.modelConfig();
    float[] weights = InitialWeights.create(config.layout(), 1);
    SplittableRandom random = new SplittableRandom(2);
    for (int i = 0; i < weights.length; i++) {
      weights[i] += random.nextFloat(-0.01f, 0.01f);
    }
    float[] gradient = new float[weights.length];
    Map<String, Object> expected = answers(config, weights, gradient);
    expected.putAll(Map.of("source", from, "texts", TEXTS));
    expected.put("classes", job.data().classes());
    Path out = Files.createDirectory(directory.resolve(name));
    Files.writeString(out.resolve("case.json"), Json.of(expected));
    ModelDescription model =
        ModelDescription.of(name, 1, "0".repeat(64), config).naming(job.data().classes());
    ModelExport.plan(model, ModelExport.Format.SAFETENSORS, WeightType.F32, out)
        .write(weights, out.resolve("merged"));
    if (tuning.equals("lora")) {
      ModelExport adapter = ModelExport.plan(model, ModelExport.Format.PEFT, WeightType.F32, out);
      adapter.write(weights, out.resolve("adapter"));
      adapter.write(gradient, out.resolve("gradient"));
    }
    return out;
  }

  private Map<String, Object> answers(TransformerConfig config, float[] weights, float[] gradient) {
    try (TextTokenizer words = BaseTokenizers.open(config, directory);
        FineTuningEngine engine = new FineTuningEngine(config)) {
      List<int[]> ids =
          TEXTS.stream()
              .map(
                  text ->
                      Stream.of(words.prefix(), words.encode(text), words.suffix())
                          .flatMapToInt(IntStream::of)
                          .toArray())
              .toList();
      boolean writes = config.head().languageModel();
      TokenBatch batch = TokenBatch.of(config, ids.size());
      for (int s = 0; s < ids.size(); s++) {
        for (int i = 0; i < ids.get(s).length; i++) {
          batch.setInput(s, i, ids.get(s)[i]);
        }
        if (writes) {
          batch.setTarget(s, ids.get(s).length - 1, 0);
        } else {
          batch.setLabel(s, 1);
        }
      }
      List<float[]> logits = new ArrayList<>();
      engine.logitsAtTargets(weights, batch, (values, slot) -> logits.add(values.clone()));
      if (writes) {
        batch.clear();
        batch.setWindow(0, ids.get(0));
      } else {
        batch.setLabel(1, TokenBatch.NO_TARGET);
      }
      return new HashMap<>(
          Map.of(
              "ids",
              ids,
              "logits",
              logits,
              "loss",
              engine.lossAndGradient(weights, batch, gradient)));
    }
  }

  private String python(Object... words) throws IOException, InterruptedException {
    Path log = directory.resolve("python.log");
    Process process =
        new ProcessBuilder(
                Stream.concat(
                        Stream.of(PYTHON, "src/test/python/transformers_oracle.py"),
                        Stream.of(words).map(Object::toString))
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
