package io.tributary.training.pretrained;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.store.Json;
import io.tributary.training.ModelEngines;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.checkpoint.ImportOptions;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.tokens.TextTokenizer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code model.from} makes of checkpoints as they really are. */
class ModelFromTest {
  @TempDir Path directory;

  private JobSpec job(String model, String more) {
    return JobFiles.fromYaml(
        "{name: a, rounds: 3, model: {%s}%s}".formatted(model, more), directory, "job.yaml");
  }

  private Path llama() throws IOException {
    return HuggingFaceFiles.llama().write(directory.resolve("m"), HuggingFaceFiles.LLAMA);
  }

  private static float[] logits(JobSpec job) {
    TokenBatch batch = new TokenBatch(1, 4);
    batch.setWindow(0, 5, 1, 8, 3, 0);
    try (LanguageModelEngine engine = ModelEngines.open(job.model().textConfig(), 1, false)) {
      return engine.logits(InitialWeights.create(job.modelConfig().layout(), 0), batch);
    }
  }

  private static void assertLogits(JobSpec job, double[][] expected) {
    float[] found = logits(job);
    assertThat(IntStream.range(0, found.length).mapToDouble(i -> found[i]).toArray())
        .containsExactly(
            Stream.of(expected).flatMapToDouble(Arrays::stream).toArray(), within(1e-4));
  }

  @Test
  void theCohortOfAJobThatNamesItsSitesIsTheirNumber() throws IOException {
    llama();
    Path file =
        Files.writeString(
            directory.resolve("job.yaml"),
            "{name: a, rounds: 3, model: {from: m}, sites: [x, y, z], dataset: notes, reference: 007}");
    JobSpec job = JobFiles.read(file, () -> 9);
    assertThat(List.of(job.round().cohort(), job.round().quorum())).containsExactly(3, 2);
    assertThat(List.of(job.dataset(), job.reference())).containsExactly("notes", "007");
  }

  @Test
  void nameRoundsAndModelAreAWholeJobWhoseLayoutHasOnlyAdapters() throws IOException {
    llama();
    Path file =
        Files.writeString(
            directory.resolve("job.yaml"),
            "name: a\nrounds: 3\nmodel: {from: m, tuning: {kind: lora}}\n");
    JobSpec job = JobFiles.read(file, () -> 5);
    assertThat(job.modelConfig().layout().tensors())
        .hasSize(16)
        .allMatch(tensor -> tensor.name().contains(".lora."));
    assertThat(List.of(job.round().cohort(), job.round().quorum())).containsExactly(5, 3);
    assertThat(JobSpec.fromJson(job.toJson()))
        .isEqualTo(job)
        .isEqualTo(JobSpec.fromYaml(ConfigReader.toYaml(job)));
    assertThatThrownBy(() -> JobSpec.read(file))
        .hasMessageContainingAll("model.from", "job submit");
  }

  @Test
  void whatAJobStatesWinsAndClassesStayAsTheyAreWritten() throws IOException {
    llama();
    JobSpec job =
        job(
            "from: m, tuning: {rank: 2}",
            ", data: {classes: [01, no, 1.50]}, local: {epochs: 2}, round: {cohort: 7}");
    assertThat(job.data().classes()).containsExactly("01", "no", "1.50");
    assertThat(List.of(job.model().tuning().rank(), job.local().epochs(), job.round().quorum()))
        .containsExactly(2, 2, 7);
  }

  @Test
  void shardsAreOneModel() throws IOException {
    Path model =
        HuggingFaceFiles.llama()
            .without("lm_head.weight")
            .write(directory.resolve("m"), HuggingFaceFiles.LLAMA);
    Files.move(model.resolve("model.safetensors"), model.resolve("a.safetensors"));
    new HuggingFaceFiles().with("lm_head.weight", 9, 16).write(model, HuggingFaceFiles.LLAMA);
    Files.move(model.resolve("model.safetensors"), model.resolve("b.safetensors"));
    Path index =
        Files.writeString(
            model.resolve("model.safetensors.index.json"),
            Json.of(
                Map.of(
                    "weight_map",
                    Map.of(
                        "model.norm.weight", "a.safetensors", "lm_head.weight", "b.safetensors"))));
    assertLogits(
        job("from: m", ""),
        new NaiveHuggingFace(HuggingFaceFiles.llama()).llama(new int[] {5, 1, 8, 3}));

    Files.writeString(index, Files.readString(index).replace("b.safe", "../m/b.safe"));
    assertThatThrownBy(() -> job("from: m", "")).hasMessageContaining("NAME.safetensors beside it");
  }

  @Test
  void aHeadOfItsOwnIsKeptThoughTheConfigurationSaysTied() throws IOException {
    HuggingFaceFiles.llama()
        .write(
            directory.resolve("m"),
            HuggingFaceFiles.LLAMA.replace("embeddings\":false", "embeddings\":true"));
    assertLogits(
        job("from: m", ""),
        new NaiveHuggingFace(HuggingFaceFiles.llama()).llama(new int[] {5, 1, 8, 3}));
    assertThat(
            PretrainedImport.read(directory.resolve("m"), ImportOptions.DEFAULTS)
                .config()
                .head()
                .tied())
        .isFalse();
  }

  @Test
  void aTiedMatrixMayBeStoredAsTheHeadAlone() throws IOException {
    HuggingFaceFiles files =
        HuggingFaceFiles.gpt2("").without("wte.weight").with("lm_head.weight", 9, 8);
    PretrainedModel model =
        PretrainedImport.read(
            files.write(directory.resolve("m"), HuggingFaceFiles.GPT2), ImportOptions.DEFAULTS);
    assertThat(model.weights()[2 * 8 + 3]).isEqualTo(files.at("lm_head.weight", 2, 3));
    assertThat(job("from: m", "").model().head().tied()).isTrue();
  }

  @Test
  void aVocabularyIsEnoughAndKeepsItsLetterCase() throws IOException {
    Path model =
        HuggingFaceFiles.bert("", "weight", "bias")
            .write(directory.resolve("m"), HuggingFaceFiles.BERT);
    Files.delete(model.resolve("tokenizer.json"));
    Files.writeString(
        model.resolve("vocab.txt"), "[PAD]\n[UNK]\n[CLS]\n[SEP]\n[MASK]\nill\nIll\n##ness\n");
    for (boolean lower : List.of(true, false)) {
      Files.writeString(
          model.resolve("tokenizer_config.json"), Json.of(Map.of("do_lower_case", lower)));
      try (TextTokenizer words =
          BaseTokenizers.open(
              job("from: m", ", data: {classes: [a, b]}").model().textConfig(), model)) {
        assertThat(List.of(words.prefix(), words.encode("Illness x"), words.suffix()))
            .containsExactly(new int[] {2}, new int[] {lower ? 5 : 6, 7, 1}, new int[] {3});
      }
    }
    assertThatThrownBy(() -> job("from: m", "")).hasMessageContaining("set data.classes");
  }

  @Test
  void aTextEndsAtEveryTokenThatTheModelsFilesName() throws IOException {
    Files.writeString(
        llama().resolve("generation_config.json"), Json.of(Map.of("eos_token_id", List.of(7, 6))));
    try (TextTokenizer words =
        BaseTokenizers.open(job("from: m", "").model().textConfig(), directory)) {
      assertThat(words.special().end()).isEqualTo(7);
      assertThat(IntStream.range(0, 9).filter(new TokenizerText(words, 9)::endsText))
          .containsExactly(6, 7);
    }
  }

  @Test
  void aTrainedHeadServesOnlyItsOwnClassesInTheirOrder() throws IOException {
    HuggingFaceFiles.llama()
        .with("score.weight", 2, 16)
        .write(
            directory.resolve("m"),
            HuggingFaceFiles.LLAMA.replace(
                "{",
                "{'architectures':['LlamaForSequenceClassification'],'id2label':{'1':'a','0':'b'},"
                    .replace('\'', '"')));
    assertThat(job("from: m", "").data().classes()).containsExactly("b", "a");
    assertThat(job("from: m", "").model().base().classifier()).isTrue();
    assertThat(job("from: m", ", data: {classes: [x, y]}").model().base().classifier()).isFalse();
    assertThatThrownBy(() -> job("from: m", ", data: {classes: [a, b]}"))
        .hasMessageContaining("answers [b, a]");
  }

  @Test
  void badInputIsNamed() throws IOException {
    Path model = llama();
    Map.of(
            "from: m, width: 3",
            "model.width does not go with model.from",
            "from: m, context-length: 11",
            "has 10 positions",
            "from: m, revision: main",
            "is the directory",
            "from: ./none",
            "no directory and no name",
            "from: [m]",
            "must be a text",
            "from: m, tuning: lora",
            "a group of keys",
            "from: m, r: 2",
            "unknown key model.r: the key is model.tuning.rank",
            "from: m, tuning: {lora_alpha: 2}",
            "unknown key model.tuning.lora_alpha: the key is model.tuning.alpha",
            "from: m, tuning: {rnak: 2}",
            "model.tuning.rank")
        .forEach((keys, words) ->
            assertThatThrownBy(() -> job(keys, ""))
                .isInstanceOf(UserErrorException.class)
                .hasMessageContaining(words));
    Path weights = model.resolve("model.safetensors");
    Files.write(weights, Arrays.copyOf(Files.readAllBytes(weights), 5_000));
    assertThatThrownBy(() -> job("from: m", ""))
        .hasMessageContainingAll("model.safetensors", "fetch the file again");
    Files.move(weights, model.resolve("pytorch_model.bin"));
    assertThatThrownBy(() -> job("from: m", ""))
        .hasMessageContaining("pytorch_model.bin: is neither a zip file nor a pickle");
  }

  @Test
  @Tag("slow")
  void aDamagedListOfEntriesIsRefusedOrNamesOnlyKnownFiles() throws IOException {
    llama();
    byte[] sound = Files.readAllBytes(BaseFiles.locate(job("from: m", "").model().base()));
    SplittableRandom random = new SplittableRandom(1);
    int refused = 0;
    for (int i = 0; i < 500; i++) {
      byte[] damaged = sound.clone();
      damaged[random.nextInt(93)] ^= (byte) random.nextInt(1, 256);
      try {
        assertThat(SourceFiles.packedIn(Files.write(directory.resolve("damaged"), damaged)).small())
            .containsExactly("config.json", "tokenizer.json");
      } catch (UserErrorException e) {
        refused++;
      }
    }
    assertThat(refused).isGreaterThan(450);
  }
}
