package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.training.torch.TorchImport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tributary.shaded.commons.csv.CSVFormat;
import tributary.shaded.commons.csv.CSVParser;
import tributary.shaded.commons.csv.CSVRecord;

/** A pretrained model of images through the commands, with their defaults. */
class VisionTest {
  @TempDir static Path shared;
  @TempDir Path directory;
  private Workspace here;

  @BeforeEach
  void begin() {
    here = new Workspace(directory);
  }

  private void threeSites() throws IOException {
    ImageSites.folders(directory.resolve("sites/east"), 0, 40);
    ImageSites.folders(directory.resolve("sites/north"), 40, 80);
    ImageSites.folders(directory.resolve("sites/south"), 80, 120);
    ImageSites.folders(directory.resolve("test"), 120, 140);
  }

  private void job(String from, String tuning, String keys) throws IOException {
    here.write(
        "job.yaml",
        "{name: a, rounds: 3, model: {from: '%s', tuning: {kind: %s}}, %s}"
            .formatted(from, tuning, keys));
  }

  /** Works beside a model that is trained once for all tests that only inspect it. */
  private void enterSharedRun(String family, String tuning) throws IOException {
    directory = shared.resolve(family + "-" + tuning);
    here = new Workspace(directory);
    if (!Files.exists(directory)) {
      ImageSites.folders(directory.resolve("all"), 0, 40);
      job(
          Path.of(ImageSites.VIT).resolveSibling(family).toString(),
          tuning,
          "data: {classes: [dark, bright]}, local: {learning-rate: 0.005}");
      here.run(0, "simulate --job ~job.yaml --data ~all --sites 2 --out ~run");
    }
  }

  private List<CSVRecord> predict(String model, String data) throws IOException {
    Files.deleteIfExists(directory.resolve("answers.csv"));
    here.run(0, "predict --model " + model + " --data " + data + " --out ~answers.csv");
    return CSVParser.parse(
            Files.readString(directory.resolve("answers.csv")),
            CSVFormat.RFC4180.builder().setHeader().get())
        .getRecords();
  }

  private static double[] probabilities(List<CSVRecord> rows) {
    return rows.stream()
        .flatMap(row -> row.stream().skip(3).limit(row.size() - 4L))
        .mapToDouble(Double::parseDouble)
        .toArray();
  }

  private String digest(String run) {
    return ModelDirectory.at(directory.resolve(run)).description().digest();
  }

  @Test
  void aTrainedHeadAnswersAsInTransformersUnderNamesThatAJobCanHave() throws IOException {
    for (String model : List.of(ImageSites.VIT, ImageSites.DINOV2)) {
      List<CSVRecord> rows = predict(model, "../examples/pictures/new");
      assertThat(rows.get(0).getParser().getHeaderNames())
          .contains("probability of crane", "probability of tench", "probability of crane 2");
      assertThat(probabilities(rows))
          .containsExactly(
              Stream.of(
                      Json.MAPPER.readValue(
                          Path.of(model, "probabilities.json").toFile(), double[][].class))
                  .flatMapToDouble(DoubleStream::of)
                  .toArray(),
              within(2e-4));
    }
  }

  @Test
  @Tag("slow")
  void foldersBecomeADraftAndAModelThatIsComparedScoredAndAsked() throws IOException {
    threeSites();
    assertThat(here.run(0, "job new --from ~sites"))
        .contains("facebook/dinov2-small", "classes: [bright, dark]");
    here.run(0, "job new --from ~sites --model " + ImageSites.DINOV2 + " --out ~job.yaml");
    assertThat(
            here.run(0, "simulate --job ~job.yaml --data ~sites --test ~test --compare --out ~run"))
        .contains("north", "pooled", "images");
    assertThat(here.run(0, "evaluate --model ~run --data ~test"))
        .contains("20 images")
        .containsPattern("accuracy\\s+1.0");
    assertThat(predict("~run", "~test"))
        .hasSize(20)
        .allMatch(row -> row.get("file").contains("/" + row.get("prediction") + "/"));
    assertThat(here.run(0, "model show --model ~run"))
        .contains("images, resized to 16 x 12")
        .doesNotContain("tokenizer");
  }

  @ParameterizedTest
  @CsvSource({
    "vit,lora,peft",
    "dinov2,lora,peft",
    "dinov2,lora,safetensors",
    "vit,full,safetensors",
    "dinov2,full,safetensors"
  })
  @Tag("slow")
  void anExportAnswersAsTheModelDoes(String family, String tuning, String format)
      throws IOException {
    enterSharedRun(family, tuning);
    here.run(0, "model export --model ~run --format %s --out ~%1$s".formatted(format));
    List<CSVRecord> ours = predict("~run", "~all");
    assertThat(ours).allMatch(row -> row.get("file").contains("/" + row.get("prediction") + "/"));
    assertThat(probabilities(predict("~" + format, "~all")))
        .containsExactly(probabilities(ours), within(2e-4));
    assertThat(directory.resolve(format + "/preprocessor_config.json")).exists();
  }

  @Test
  @Tag("slow")
  void tablesGiveSeveralLabelsOrANumber() throws IOException {
    for (int site = 0; site < 2; site++) {
      ImageSites.table(
          directory.resolve("flags/" + site),
          40 * site,
          40 * site + 40,
          "bright,dark,rare",
          n -> n % 2 + "," + (1 - n % 2) + ",0".replace("0", n % 10 == 0 ? "1" : "0"));
      ImageSites.table(
          directory.resolve("ages/" + site),
          40 * site,
          40 * site + 40,
          "age",
          n -> n % 2 == 0 ? "20.5" : "60.5");
    }
    for (String data : List.of("flags", "ages")) {
      here.run(
          0, "job new --from ~%s --model %s --out ~%1$s.yaml".formatted(data, ImageSites.DINOV2));
      Files.writeString(
          directory.resolve(data + ".yaml"),
          "local: {learning-rate: 0.02}\n",
          StandardOpenOption.APPEND);
      assertThat(
              here.run(0, "simulate --job ~%s.yaml --data ~%1$s --out ~%1$s-run".formatted(data)))
          .contains("Patient ID is taken to name the patients");
    }
    assertThat(predict("~flags-run", "~flags/0/labels.csv").subList(1, 3))
        .extracting(row -> row.get("prediction"))
        .containsExactly("bright", "dark");
    assertThat(predict("~flags-run", "~flags/0/labels.csv").get(0).toMap())
        .containsEntry("file", "scans/0.png")
        .containsKey("Patient ID");
    assertThat(predict("~ages-run", "~ages/0/scans/1.png").get(0).get("prediction"))
        .asDouble()
        .isCloseTo(60.5, within(8.0));
    assertThat(here.run(0, "evaluate --model ~ages-run --data ~ages/1/labels.csv"))
        .contains("10 persons");
  }

  @Test
  @Tag("slow")
  @Tag("heavy")
  void aRunGivesTheSameBitsWithOtherWorkersAndAugmentationChangesThem() throws IOException {
    threeSites();
    String simulate = "simulate --job ~job.yaml --data ~sites --out ";
    for (String tuning : List.of("head-only", "lora")) {
      job(ImageSites.DINOV2, tuning, "data: {classes: [dark, bright], augment: false}");
      here.run(0, simulate + "~plain-" + tuning + " --workers 1");
      here.run(0, simulate + "~again-" + tuning + " --workers 3");
      assertThat(digest("again-" + tuning)).isEqualTo(digest("plain-" + tuning));
    }
    job(ImageSites.DINOV2, "lora", "data: {classes: [dark, bright], augment: true}");
    here.run(0, simulate + "~augmented --workers 1");
    here.run(0, simulate + "~augmented-again --workers 3");
    assertThat(digest("augmented"))
        .isEqualTo(digest("augmented-again"))
        .isNotEqualTo(digest("plain-lora"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"head-only", "lora"})
  @Tag("slow")
  @Tag("heavy")
  void dpSgdWithSecureAggregationLearns(String tuning) throws IOException {
    threeSites();
    job(
        ImageSites.DINOV2,
        tuning,
        "data: {classes: [dark, bright]}, local: {learning-rate: 0.03}, privacy: {protect: record, epsilon: 30, delta: 0.0001, masked: true}");
    assertThat(here.run(0, "simulate --job ~job.yaml --data ~sites --masks --out ~run"))
        .contains("The loss is capped at")
        .doesNotContain("counts as nothing");
    assertThat(
            predict("~run", "~test").stream()
                .filter(row -> row.get("file").contains("/" + row.get("prediction") + "/")))
        .hasSizeGreaterThan(15);
  }

  @Test
  void missingAndDamagedFilesAreNamed() throws IOException {
    ImageSites.table(directory, 0, 20, "label", ImageSites::label);
    job(ImageSites.VIT, "lora", "data: {classes: [dark, bright]}");
    String simulate = "simulate --job ~job.yaml --data ~labels.csv --sites 2";
    here.write("scans/3.png", "no image");
    assertThat(here.run(1, simulate)).contains("scans/3.png cannot be read as an image");
    assertThat(predict(ImageSites.VIT, "~scans"))
        .filteredOn(row -> row.get("prediction").isEmpty())
        .singleElement()
        .extracting(row -> row.get("note"))
        .asString()
        .contains("3.png cannot be read");
    here.write("new.csv", "id,file\n1,scans/1.png\n,\n3,scans/2.png\n");
    assertThat(predict(ImageSites.VIT, "~new.csv"))
        .map(row -> row.get("id") + row.get("note"))
        .containsExactly("1", "no image", "3");
    Files.delete(directory.resolve("scans/5.png"));
    assertThat(here.run(1, simulate))
        .contains("labels.csv line 7: the image scans/5.png is missing");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          context-length: 8 |                                  | brings its own size of images
          head: {pooling: mean} |                              | model.head.pooling
          | objective: token-classification,                   | it reads images
          """)
  void keysOfTextsAreRefusedByName(String inModel, String inJob, String words) throws IOException {
    here.write(
        "job.yaml",
        "{name: a, rounds: 1, %s data: {classes: [a, b]}, model: {from: '%s', %s}}"
            .formatted(Objects.toString(inJob, ""), ImageSites.VIT, Objects.toString(inModel, "")));
    assertThat(here.run(2, "simulate --job ~job.yaml --data ~ --sites 2")).contains(words);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"model_type": "whisper", "num_mel_bins": 80, "vocab_size": 9} | reads sound, and neither text nor images
          {"model_type": "wav2vec2", "feat_extract_norm": "group"}       | reads sound
          {"model_type": "videomae", "num_channels": 3, "num_frames": 8} | reads video
          {"model_type": "detr", "num_channels": 3, "num_queries": 100}  | finds objects
          {"architecture": "resnet18", "pretrained_cfg": {}}             | timm
          {"model_type": "vit"}                                          | preprocessor_config.json
          """)
  void aModelIsRefusedByItsConfigurationAlone(String config, String words) throws IOException {
    here.write("model/config.json", config);
    assertThatThrownBy(() -> TorchImport.requireSupported(directory.resolve("model")))
        .hasMessageContaining(words);
  }

  @Test
  @Tag("slow")
  void aFileWithoutAnEndingIsAnsweredByItsContent() throws IOException {
    enterSharedRun("dinov2", "lora");
    Files.copy(directory.resolve("all/bright/1.png"), directory.resolve("upload"));
    assertThat(predict("~run", "~upload").get(0).get("prediction")).isEqualTo("bright");
  }
}
