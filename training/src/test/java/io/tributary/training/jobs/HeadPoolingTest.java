package io.tributary.training.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.EmbeddedHistory;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.Origin;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.model.HeadRules.Pooling;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.StartingWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.pretrained.BaseImport;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeadPoolingTest {
  private static final String CLASSES = "data: {classes: [a, b, c]}";
  @TempDir Path directory;

  @BeforeEach
  void writeSentenceEncoder() throws IOException {
    TinyCheckpoints.write("bert", directory.resolve("m"));
    trainedFor("pooling_mode_mean_tokens", true);
  }

  private void trainedFor(String key, Object value) throws IOException {
    Files.writeString(
        Files.createDirectories(directory.resolve("m/1_Pooling")).resolve("config.json"),
        Json.of(Map.of(key, value)));
  }

  private TransformerConfig model(String from, String more) {
    return (TransformerConfig)
        JobFiles.fromYaml(
                "{name: a, rounds: 1, model: {from: %s}, %s}".formatted(from, more),
                directory,
                "job")
            .modelConfig();
  }

  private static TokenBatch batch(TransformerConfig model) {
    TokenBatch batch = TokenBatch.of(model, 2);
    for (int text = 0; text < 2; text++) {
      for (int i = 0; i < 3 + 9 * text; i++) {
        batch.setInput(text, i, 7 * i + text);
      }
      batch.setLabel(text, text);
    }
    return batch;
  }

  private static float[] logits(TransformerConfig model, float[] weights) {
    try (FineTuningEngine engine = new FineTuningEngine(model)) {
      return engine.logits(weights, batch(model));
    }
  }

  private static float[] untrained(TransformerConfig model) {
    return logits(model, InitialWeights.create(model.layout(), 0));
  }

  /** Writes the directory "out", and returns the logits that it should give. */
  private float[] export(ModelExport.Format format, WeightType type) throws IOException {
    TransformerConfig model = model("m", CLASSES);
    float[] weights = TinyCheckpoints.shaken(model.layout(), 1);
    ModelExport.plan("a", model, format, type, directory).write(weights, directory.resolve("out"));
    return logits(model, weights);
  }

  @Test
  void aNewHeadPoolsAsTheCheckpointWasTrainedUnlessTheJobSaysOtherwise() throws IOException {
    assertThat(model("m", CLASSES).head().pooling()).isEqualTo(Pooling.MEAN);
    assertThat(model("m", "objective: regression, data: {pairs: true}").head().pooling())
        .isEqualTo(Pooling.MEAN);
    assertThat(model("m, head: {pooling: family}", CLASSES).head().pooling())
        .isEqualTo(Pooling.FAMILY);
    trainedFor("pooling_mode", "cls");
    assertThat(model("m", CLASSES).head().pooling()).isEqualTo(Pooling.FIRST);
    Files.delete(directory.resolve("m/1_Pooling/config.json"));
    assertThat(model("m", CLASSES).head().pooling()).isEqualTo(Pooling.FAMILY);
  }

  @ParameterizedTest
  @CsvSource({"F32, 1e-4", "F16, 1e-2"})
  void theStockHeadComputesTheMeanFromAnExport(WeightType type, float bound) throws IOException {
    float[] expected = export(ModelExport.Format.SAFETENSORS, type);
    TransformerConfig stock = BaseImport.of(directory.resolve("out"), "out", null, null).model();
    assertThat(stock.head().pooling()).isEqualTo(Pooling.FAMILY);
    assertThat(untrained(stock)).containsExactly(expected, within(bound));
  }

  @ParameterizedTest
  @CsvSource({"SAFETENSORS", "PEFT"})
  @Tag("slow")
  void aJobStartsFromAnExportWithoutItsAddedBlock(ModelExport.Format format) throws IOException {
    float[] expected = export(format, WeightType.F32);
    assertThat(untrained(model("out", ""))).containsExactly(expected, within(1e-4f));
    assertThat(model("out", "").head().pooling()).isEqualTo(Pooling.MEAN);
    assertThat(model("out", "data: {entities: [PER]}").layers()).isEqualTo(2);
    assertThat(model("out, head: {pooling: first}", "").base().classifier()).isFalse();
  }

  @Test
  @Tag("slow")
  void anAddedBlockThatWasTrainedElsewhereStays() throws IOException {
    assertThat(export(ModelExport.Format.SAFETENSORS, WeightType.F32)).isNotEmpty();
    Path file = directory.resolve("out/model.safetensors");
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - 1] = 0x3e; // the last norm's bias
    Files.write(file, bytes);
    assertThat(model("out", "").layers()).isEqualTo(3);
    assertThat(model("out", "").head().pooling()).isEqualTo(Pooling.FAMILY);
  }

  @Test
  @Tag("slow")
  void bothBackEndsHaveTheSameGradient() {
    TransformerConfig model = model("m", CLASSES);
    float[] weights = TinyCheckpoints.shaken(model.layout(), 1);
    List<float[]> gradients = new ArrayList<>();
    for (BackendKind kind : BackendKind.values()) {
      try (FineTuningEngine engine = new FineTuningEngine(model, kind, Precision.FLOAT32)) {
        float[] gradient = new float[weights.length];
        assertThat(engine.lossAndGradient(weights, batch(model), gradient)).isPositive();
        gradients.add(gradient);
      }
    }
    assertThat(gradients.get(1)).containsExactly(gradients.get(0), within(1e-4f));
  }

  @Test
  void aHeadThatCannotBeIsRefusedByItsKey() throws IOException {
    TinyCheckpoints.write("gpt2", directory.resolve("decoder"));
    Map.of(
            "m, head: {pooling: max}",
            "model.head.pooling",
            "m, head: {poling: mean}",
            "model.head.pooling",
            "m, head: mean",
            "model.head",
            "m, head: {prior: [0.5, 0.5]}",
            "there are 3 classes",
            "m, head: {prior: [1, 0, 0]}",
            "model.head.prior",
            "decoder, head: {pooling: mean}",
            "is no encoder",
            "decoder, head: {prior: [0.2, 0.3, 0.5]}",
            "has no bias")
        .forEach((from, words) ->
            assertThatThrownBy(() -> model(from, CLASSES))
                .isInstanceOf(UserErrorException.class)
                .hasMessageContaining(words));
    assertThatThrownBy(() -> model("m, head: {pooling: mean}", "data: {entities: [PER]}"))
        .hasMessageContaining("every token");
  }

  @Test
  void initialWeightsKeepTheReleasedHeadAndAnotherPoolingIsRefused() {
    String from = "m, initial-weights: " + "a".repeat(64);
    assertThat(model(from, CLASSES))
        .isEqualTo(model("m, head: {pooling: family, window: 160}", CLASSES));
    assertThat(model(from, "data: {entities: [PER]}").head().prior()).isNull();
    assertThatThrownBy(
            () -> StartingWeights.requireSameMeaning(model(from, CLASSES), model("m", CLASSES)))
        .hasMessageContaining("model.head.pooling is family but mean");
  }

  @ParameterizedTest
  @CsvSource({"SAFETENSORS, config.json", "PEFT, base_config.json"})
  void aHistoryInTheConfigurationAloneReachesTheBaseAndKeepsItsDigest(
      ModelExport.Format format, String config) throws IOException {
    float[] unusedLogits = export(format, WeightType.F32);
    Path out = directory.resolve("out");
    String digest = model("out", CLASSES).base().digest();
    String run = directory.getFileName().toString(); // the cache outlives this test
    ModelHistory history =
        ModelHistory.of(Origin.SUPPLIED)
            .then(
                new TrainingJob(
                    "pilot",
                    run,
                    false,
                    1,
                    null,
                    TrainingJob.Noise.NONE,
                    null,
                    false,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null));
    EmbeddedHistory.write(
        new HistoryFile(Histories.digestOfExport(out), history), out.resolve(config));
    Files.delete(out.resolve(HistoryFile.NAME));

    var base = model("out", CLASSES).base();

    assertThat(base.digest()).isEqualTo(digest);
    assertThat(Histories.ofBase(base).orElseThrow().history().jobs()).isEqualTo(history.jobs());
  }
}
