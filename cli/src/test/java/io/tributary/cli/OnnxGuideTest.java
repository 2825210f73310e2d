package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.store.Json;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(600)
class OnnxGuideTest {
  @Test
  @Tag("heavy")
  void theGuidesCodeGivesOurProbabilitiesInOnnxRuntime(@TempDir Path directory) throws Exception {
    String python = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
    assumeTrue(python != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with transformers");
    Workspace here = new Workspace(directory);
    here.run(
        0,
        "simulate --job ../examples/java/job.yaml --data ../examples/messages/north.csv --label topic --sites 1 --rounds 1 --out ~run");
    here.run(0, "model export --model ~run --format safetensors --out ~classifier");
    List<String> texts =
        List.of(
            "Hello",
            "Can I pay for my Friday visit later, or must I bring the money?",
            "The weather is fine",
            "Move my visit. ".repeat(20) + "The bill is too high. ".repeat(13));
    String guide = Files.readString(Path.of("../docs/reference/export.md"));
    here.write(
        "guide.py",
        guide.substring(guide.indexOf("### A text classifier"))
                .split("```python", -1)[1]
                .split("```", -1)[0]
            + "open('found.json', 'w').write(str([torch.tensor(logits(text)).softmax(0).tolist() for text in %s]))"
                .formatted(Json.of(texts)));
    Process process =
        new ProcessBuilder(python, "guide.py")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(said).isZero();

    double[][] found =
        Json.MAPPER.readValue(directory.resolve("found.json").toFile(), double[][].class);
    try (var predictor =
        TrainedModel.open(directory.resolve("run"))
            .textPredictor(Prediction.Classification.class)) {
      var ours = predictor.predictAll(texts);
      assertThat(ours)
          .as("saturated answers would agree in any case")
          .anyMatch(each -> each.probability() > 0.55 && each.probability() < 0.99);
      for (int i = 0; i < texts.size(); i++) {
        assertThat(found[i])
            .containsExactly(
                ours.get(i).probabilities().values().stream().mapToDouble(each -> each).toArray(),
                within(1e-4));
      }
    }
  }
}
