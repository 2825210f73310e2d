package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.data.DataSource;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.program.PrivateOutlook;
import io.tributary.common.tensor.Layout;
import io.tributary.training.TrainingEngine;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A job that differs from a plain one by its line {@code privacy}. */
@Timeout(300)
class PrivateFineTuningTest {
  private static final String DP_SGD = "protect: record, epsilon: 8, delta: 1.0e-5";
  private static Workspace here;

  @BeforeAll
  static void writeFiles(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    TinyAssistant.write("llama", directory);
    for (String site : List.of("a", "b", "c")) {
      here.write("chat/" + site + ".jsonl", TinyAssistant.conversations(150));
      here.write("classes/" + site + ".csv", "text,label\n" + "fine,good\npoor,bad\n".repeat(75));
      // Wrong labels keep the loss far above zero. Noise often takes a perfect model's loss below
      // zero, and such a loss is not shown.
      here.write(
          "mislabelled/" + site + ".csv",
          "text,label\n"
              + ("fine,good\npoor,bad\n".repeat(4) + "fine,bad\npoor,good\n").repeat(100));
    }
  }

  private static JobSpec job(String tuning, String more) throws IOException {
    return JobFiles.read(
        here.write(
            "job.yaml",
            "{name: a, rounds: 1, model: {from: llama, tuning: {%s}}, %s}"
                .formatted(tuning, more)));
  }

  static Stream<Arguments> allCombinations() {
    return Stream.of("chat", "classes")
        .flatMap(data ->
            Stream.of(DP_SGD, "masked: true", DP_SGD + ", masked: true")
                .flatMap(privacy ->
                    Stream.of(false, true).map(frozen -> Arguments.of(data, privacy, frozen))));
  }

  /** The loss is measured without noise, by a plain job on the same model. */
  @ParameterizedTest
  @MethodSource("allCombinations")
  @Tag("slow")
  void itLearnsWithTheDefaultRateAndBatch(
      String data, String privacy, boolean frozen, @TempDir Path out) throws IOException {
    String task = data.equals("chat") ? "data: {}" : "data: {classes: [bad, good]}";
    JobSpec plain = job("freeze-a: " + frozen, task);
    job("freeze-a: " + frozen, task + ", local: {steps: 4}, privacy: {" + privacy + "}");
    here.run(
        0,
        "simulate --job ~job.yaml --data ~%s --out %s%s"
            .formatted(data, out.resolve("run"), privacy.contains("masked") ? " --masks" : ""));
    ModelDirectory model = ModelDirectory.at(out.resolve("run"));
    Layout layout = model.description().config().layout();
    assertThat(layout.tensors().stream().anyMatch(tensor -> tensor.name().endsWith(".lora.down")))
        .isNotEqualTo(frozen);
    try (ModelTrainer site = site(data)) {
      ToDoubleFunction<float[]> loss =
          weights ->
              site.evaluate(new EvaluationTask(plain, 1, weights), new Unwatched()).lossTotal();
      assertThat(loss.applyAsDouble(model.weights(model.description())))
          .isLessThan(0.99 * loss.applyAsDouble(InitialWeights.create(layout, plain.seed())));
    }
  }

  private static ModelTrainer site(String data) {
    String source =
        data.equals("chat")
            ? "{path: '%s/chat/a.jsonl'}"
            : "{path: '%s/classes/a.csv', text: text, label: label}";
    return ModelTrainer.watching(
        ConfigReader.readYamlText(
            source.formatted(here.directory()).getBytes(StandardCharsets.UTF_8),
            DataSource.class,
            "data"),
        null,
        new TrainingEngine(),
        true);
  }

  @Test
  void aConversationIsOneRecordHoweverManyTurnsItHas() throws IOException {
    try (ModelTrainer site = site("chat")) {
      assertThat(site.records(job("", "privacy: {" + DP_SGD + "}")).records().count())
          .isEqualTo(150);
    }
  }

  @Test
  void dpSgdFreezesAAndLowersItsRateInALongJob() throws IOException {
    JobSpec brief = job("", "local: {steps: 10}, privacy: {" + DP_SGD + "}");
    assertThat(brief.model().tuning().freezesA()).isTrue();
    assertThat(job("", "local: {steps: 400}, privacy: {" + DP_SGD + "}").local().learningRate())
        .isEqualTo(brief.local().learningRate() / 2);
    assertThat(job("", "privacy: {masked: true}").model().tuning().freezesA()).isFalse();
  }

  @Test
  void aLanguageModelsRateFallsWithEpsilonDownToAFloor() throws IOException {
    for (var rate : Map.of(50.0, 0.02, 8.0, 0.02, 2.0, 0.01, 0.1, 0.007).entrySet()) {
      String privacy = "privacy: {protect: record, delta: 1.0e-5, epsilon: " + rate.getKey() + "}";
      JobSpec job = job("", privacy);
      assertThat(job("", "server: {optimizer: momentum}, " + privacy).local().learningRate())
          .isEqualTo(rate.getValue());
      assertThat(job.local().learningRate()).isCloseTo(0.7 * rate.getValue(), within(1e-9));
      assertThat(job.model().tuning().freezesA()).isTrue();
    }
  }

  @Test
  void whatAPrivateJobStatesGoesBeforeItsDefaults() throws IOException {
    LocalTraining local =
        job("", "local: {batch-size: 3, learning-rate: 0.5}, privacy: {" + DP_SGD + "}").local();
    assertThat(local.batchSize()).isEqualTo(3);
    assertThat(local.learningRate()).isEqualTo(0.5);
  }

  private record Unwatched() implements TaskControl {
    @Override
    public void progress(long done, long total) {}

    @Override
    public void checkNotCancelled() {}
  }

  @Test
  @Tag("slow")
  void aClassifierSolvesItsHeadAndStillExportsAsAnAdapter(@TempDir Path out) throws IOException {
    here.write(
        "head.yaml",
        "{name: a, model: {from: llama}, data: {classes: [bad, good]}, privacy: {" + DP_SGD + "}}");
    assertThat(
            here.run(
                0,
                "simulate --job ~head.yaml --data ~mislabelled --test ~classes/a.csv --out "
                    + out.resolve("run")))
        .contains(
            "a frozen base with a head that is fitted from noisy sums",
            "The interval includes the noise",
            "right for 150 of 150")
        // On a line of its own, since a terminal gets no notes.
        .containsPattern("(?m)^Noise gives each loss a 95% margin of about \\d")
        .doesNotContain("unread", "next to nothing");
    assertThat(out.resolve("run/report.html")).content().contains(">loss, with noise<");
    here.run(
        0,
        "model export --model %s --format peft --out %s"
            .formatted(out.resolve("run"), out.resolve("adapter")));
    assertThat(out.resolve("adapter/adapter_model.safetensors")).exists();
    assertThat(out.resolve("adapter/README.md")).content().contains("accuracy_lower_95");
  }

  @Test
  void localStepsCannotShareTheirNoise() {
    assertThatThrownBy(() ->
            job(
                "",
                "local: {steps: 4}, privacy: {" + DP_SGD + ", masked: true, shared-noise: true}"))
        .hasMessageContaining("local steps cannot share their noise");
    assertThatThrownBy(
            () -> job("", "data: {classes: [a, b]}, privacy: {" + DP_SGD + ", shared-noise: true}"))
        .hasMessageContaining("privacy.masked: true");
  }

  @Test
  void sitesWithOneRecordAreToldThatTheyCannotLearn() throws IOException {
    JobSpec job = job("", "privacy: {" + DP_SGD + "}");
    assertThat(PrivateOutlook.warning(job, List.of(1L, 1L)).orElseThrow())
        .contains("only one record");
  }

  @Test
  void aLanguageModelsSitesAreToldHowManyRecordsExactAnswersNeed() throws IOException {
    JobSpec job =
        job("", "local: {steps: 4}, privacy: {protect: record, epsilon: 8, delta: 1.0e-5}");
    JobSpec stricter =
        job("", "local: {steps: 4}, privacy: {protect: record, epsilon: 3, delta: 1.0e-5}");

    assertThat(PrivateOutlook.warning(job, List.of(1L, 300L)).orElseThrow())
        .contains("about 1,000 records", "largest site has only 300")
        .doesNotContain("learn next to nothing");
    assertThat(PrivateOutlook.warning(job, List.of(40L, 1_500L)).orElseThrow())
        .contains("smallest site has only 40");
    assertThat(PrivateOutlook.warning(job, List.of(1_200L, 1_500L))).isEmpty();
    assertThat(PrivateOutlook.warning(stricter, List.of(1_200L, 1_500L))).isPresent();
  }
}
