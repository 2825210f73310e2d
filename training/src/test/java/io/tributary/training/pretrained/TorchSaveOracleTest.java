package io.tributary.training.pretrained;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.training.ModelEngines;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.formats.TensorFile;
import io.tributary.training.pretrained.formats.WeightFormat;
import io.tributary.training.tokens.TextTokenizer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reads what the real {@code torch.save} writes. */
@Tag("slow")
@Timeout(300)
class TorchSaveOracleTest {
  @TempDir Path directory;

  @AfterEach
  void forgetPython() {
    System.clearProperty("tributary.python");
  }

  private void write(String python, String what) throws IOException, InterruptedException {
    Process oracle =
        new ProcessBuilder(
                python, "src/test/python/torch_save_oracle.py", directory.toString(), what)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile())
            .start();
    int status = oracle.waitFor();
    String log = Files.readString(directory.resolve("log"));
    assumeTrue(!log.contains("No module named 'torch'"), python + " has no PyTorch");
    assertThat(status).as(log).isZero();
  }

  private JsonNode json(String file) throws IOException {
    return Json.MAPPER.readTree(directory.resolve(file).toFile());
  }

  private static float[] floats(JsonNode numbers) {
    return Json.MAPPER.convertValue(numbers, float[].class);
  }

  private void assertTensors() throws IOException {
    JsonNode expected = json("tensors.json");
    for (String format : List.of("zip", "zip-protocol-4", "legacy")) {
      try (TensorFile file = WeightFormat.open(directory.resolve(format + ".bin"))) {
        assertThat(file.tensors()).hasSize(expected.size());
        for (Map.Entry<String, JsonNode> each : expected.properties()) {
          String name = each.getKey();
          assertThat(file.shape(name))
              .contains(each.getValue().get("shape").valueStream().map(JsonNode::asLong).toList());
          JsonNode values = each.getValue().get("values");
          if (values.isArray()) {
            float[] found = new float[values.size()];
            file.readValues(name, 0, found, found.length);
            assertThat(found).as("%s of %s", name, format).isEqualTo(floats(values));
          }
        }
      }
    }
    assertThatThrownBy(() -> WeightFormat.open(directory.resolve("module.bin")).close())
        .hasMessageContaining("asks for torch.nn.modules.linear.Linear");
  }

  @SuppressWarnings("InlineFormatString")
  private TransformerConfig model(String from) {
    String job =
        "{name: a, rounds: 1, model: {from: %s, context-length: 4}, objective: masked-language-model}";
    return (TransformerConfig)
        JobFiles.fromYaml(job.formatted(from), directory, "job.yaml").modelConfig();
  }

  @Test
  void tensorsOfTheSystemsPyTorchAreReadExactly() throws IOException, InterruptedException {
    String python = System.getenv().getOrDefault("TRIBUTARY_TEST_PYTHON", "/usr/bin/python3");
    assumeTrue(Files.isExecutable(Path.of(python)), "there is no " + python);
    write(python, "tensors");
    assertTensors();
  }

  @Test
  @Tag("heavy")
  void checkpointsAndAdaptersAnswerAsInTransformersOnBothEngines()
      throws IOException, InterruptedException {
    String python = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
    assumeTrue(python != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with PEFT");
    System.setProperty("tributary.python", python);
    write(python, "models");
    assertTensors();
    JsonNode expected = json("models.json");
    for (String name : List.of("bert", "adapter", "electra")) {
      TransformerConfig model = model(name);
      TokenBatch batch = TokenBatch.of(model, 1);
      int[] tokens = {5, 1, 8, 3};
      IntStream.range(0, tokens.length).forEach(i -> batch.setInput(0, i, tokens[i]));
      try (LanguageModelEngine engine = ModelEngines.open(model, 1, false)) {
        assertThat(engine.logits(InitialWeights.create(model.layout(), 0), batch))
            .as(name)
            .containsExactly(floats(expected.get(name)), within(1e-4f));
      }
    }
    try (TextTokenizer words = BaseTokenizers.open(model("bert"), directory)) {
      assertThat(
              List.of(words.prefix(), words.encode("ALS also"), words.suffix()).stream()
                  .flatMapToInt(IntStream::of))
          .containsExactlyElementsOf(
              expected.get("ids").valueStream().map(JsonNode::asInt).toList());
    }
  }
}
