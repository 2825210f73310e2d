package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.job.Scores;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Default jobs on texts of three windows, of which only the last tells the answer. */
@Tag("slow")
class LongTextsTest {
  private Workspace here;

  @BeforeEach
  void writeEncoder(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    TransformerConfig config =
        new TransformerConfig(256, 16, 1, 2, 8, 32)
            .edit()
            .stack(Stack.ENCODER)
            .norm(NormRules.Kind.LAYER_NORM, NormRules.Place.AFTER)
            .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.GELU_ERF))
            .head(HeadRules.languageModel(HeadRules.Kind.MASKED_LM, true))
            .build();
    ModelExport.plan(
            "tiny",
            config,
            ModelExport.Format.SAFETENSORS,
            WeightType.F32,
            directory.resolve("tiny"))
        .write(InitialWeights.create(config.layout(), 1), directory.resolve("tiny"));
    here.write("tiny/1_Pooling/config.json", "{\"pooling_mode_mean_tokens\": true}");
  }

  /** A text has the label of its last letters in so many of the cases. */
  private void draft(double share, String options) throws IOException {
    Random random = new Random(1);
    for (String file : List.of("sites/a", "sites/b", "test")) {
      StringBuilder rows = new StringBuilder("text,label\n");
      for (int i = 0; i < (file.endsWith("a") ? 400 : 150); i++) {
        String label = List.of("x", "y", "z").get(i % 3);
        rows.append(
            "%s%09d%s,%s\n"
                .formatted(
                    "-".repeat(55),
                    random.nextInt(1 << 29),
                    label.repeat(24),
                    random.nextDouble() < share ? label : "[]"));
      }
      here.write(file + ".csv", rows.toString());
    }
    here.run(0, "job new --from ~sites --model ~tiny --out ~job.yaml" + options);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "privacy: {protect: record, epsilon: 8, delta: 1e-5}"})
  void theEndOfADocumentDecidesAndTheDocumentIsOneRecord(String keys) throws IOException {
    draft(1, "");
    Files.writeString(here.directory().resolve("job.yaml"), keys, StandardOpenOption.APPEND);
    assertThat(here.run(0, "simulate --job ~job.yaml --data ~sites --out ~run"))
        .doesNotContain("cut off");
    JsonNode scores = here.json("evaluate --model ~run --data ~test.csv");
    assertThat(scores.get("predictions").asInt()).isEqualTo(150);
    assertThat(scores.get("accuracy").asDouble()).isGreaterThan(0.9);
  }

  @Test
  void theFittedThresholdAndTheWindowReachTheTestSetEvaluatePredictAndTheExport()
      throws IOException {
    draft(0.3, " --objective multi-label");
    here.write(
        "job.yaml",
        Files.readString(here.directory().resolve("job.yaml"))
            .replace("model: {", "model: {head: {window: 20}, "));
    String said = here.run(0, "simulate --job ~job.yaml --data ~sites --test ~test.csv --out ~run");
    JsonNode scores = here.json("evaluate --model ~run --data ~test.csv");
    double threshold = scores.get("threshold").asDouble();
    assertThat(threshold).isLessThan(0.4);
    assertThat(here.directory().resolve("run/report.html"))
        .content()
        .contains("at the fitted threshold " + threshold);
    assertThat(scores.get("f1").asDouble()).isGreaterThan(0.3);
    assertThat(said)
        .contains(
            "F1 %s on 150 examples at the fitted threshold %s"
                .formatted(Scores.shown(scores.get("f1").asDouble(), null), threshold));
    assertThat(here.run(0, "predict --model ~run --data ~test.csv"))
        .contains(
            here.run(0, "predict --model ~run --data ~test.csv --threshold " + threshold)
                .lines()
                .filter(line -> line.contains("---"))
                .toList());
    for (String format : List.of("safetensors", "peft")) {
      here.run(0, "model export --model ~run --format %s --out ~%<s".formatted(format));
      assertThat(here.directory().resolve(format + "/README.md"))
          .content()
          .contains("window=20", "threshold=" + threshold);
      JsonNode exported = here.json("evaluate --data ~test.csv --model ~" + format);
      assertThat(exported.get("threshold")).isEqualTo(scores.get("threshold"));
      assertThat(exported.get("loss").asDouble())
          .isCloseTo(scores.get("loss").asDouble(), within(1e-5));
    }
    here.write(
        "few.csv",
        Files.readString(here.directory().resolve("test.csv"))
            .lines()
            .limit(40)
            .collect(Collectors.joining("\n")));
    here.write("next.yaml", "{name: next, rounds: 1, model: {from: run}}");
    here.run(0, "simulate --job ~next.yaml --data ~few.csv --sites 2 --out ~next");
    assertThat(here.run(0, "predict --model ~next --data ~few.csv"))
        .contains("probability of " + threshold);
    assertThat(here.run(0, "model show --model ~next")).contains("windows of 20 tokens");
  }
}
