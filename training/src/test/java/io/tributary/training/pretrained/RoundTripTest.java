package io.tributary.training.pretrained;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.pretrained.checkpoint.ImportOptions;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.TensorFile;
import io.tributary.training.tokens.TextTokenizer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What no weight says survives import and export. */
class RoundTripTest {
  @TempDir Path directory;

  private ModelDirectory imported(Path source, ImportOptions options) throws IOException {
    Path out = Files.createTempDirectory(directory, "model");
    var unused = PretrainedImport.read(source, options).write(out);
    return new ModelDirectory(out);
  }

  private Path exported(ModelDirectory model) throws IOException {
    Path out = Files.createTempDirectory(directory, "export");
    ModelExport.plan(
            model.description(),
            ModelExport.Format.SAFETENSORS,
            WeightType.F32,
            model.path().resolve("tokenizer.json"))
        .write(model.weights(model.description()), out);
    return out;
  }

  private static String value(Path export, String file, String key) {
    return HuggingFaceConfig.read(export.resolve(file)).keys().path(key).toString();
  }

  private static int[] ends(ModelDirectory model) {
    try (TextTokenizer tokenizer =
        BaseTokenizers.open(model.description(), model.path().resolve("tokenizer.json"))) {
      return IntStream.range(0, 9).filter(tokenizer::endsText).toArray();
    }
  }

  @Test
  void aChatModelKeepsItsEndTokensAndItsTemplate() throws IOException {
    Path source =
        HuggingFaceFiles.llama()
            .write(
                directory.resolve("m"),
                HuggingFaceFiles.LLAMA.replace("{", "{\"eos_token_id\":6,"));
    Files.writeString(source.resolve("generation_config.json"), "{\"eos_token_id\":[1,5]}");
    Files.writeString(source.resolve("chat_template.jinja"), "{{ messages }}");
    ModelDirectory model = new ModelDirectory(directory.resolve("copy"));
    String digest = NewModelDirectory.keep(model.path(), imported(source, ImportOptions.DEFAULTS));
    Path export = exported(model);

    assertThat(ends(model)).containsExactly(1, 5, 6);
    assertThat(value(export, "generation_config.json", "eos_token_id")).isEqualTo("[1,5,6]");
    assertThat(value(export, "tokenizer_config.json", "eos_token")).contains("[UNK]");
    assertThat(value(export, "tokenizer_config.json", "chat_template")).contains("{{ messages }}");
    assertThat(ends(imported(export, ImportOptions.DEFAULTS))).containsExactly(1, 5, 6);

    model.describe(ModelDescription.of("tuned", 1, digest, model.description().config()));
    assertThat(ends(model)).as("sites end their texts with [SEP]").containsExactly(1, 3, 5, 6);
    assertThat(value(exported(model), "config.json", "eos_token_id")).isEqualTo("[1,5,6,3]");
  }

  @Test
  void aClassifierKeepsItsClassesInTheirOrder() throws IOException {
    ModelDirectory model =
        imported(
            HuggingFaceFiles.bert("", "weight", "bias")
                .write(directory.resolve("m"), HuggingFaceFiles.BERT),
            new ImportOptions(HeadRules.Kind.CLASSIFICATION, 3, null, null, false, 1));
    assertThat(imported(exported(model), ImportOptions.DEFAULTS).description().classes()).isNull();
    model.describe(model.description().naming(List.of("urgent", "later", "01")));
    Path export = exported(model);

    assertThat(value(export, "config.json", "id2label"))
        .isEqualTo("{\"0\":\"urgent\",\"1\":\"later\",\"2\":\"01\"}");
    assertThat(imported(export, ImportOptions.DEFAULTS).description().classes())
        .containsExactly("urgent", "later", "01");

    Path config = export.resolve("config.json");
    Files.writeString(config, Files.readString(config).replace("\"2\"", "\"3\""));
    assertThatThrownBy(() -> imported(export, ImportOptions.DEFAULTS))
        .hasMessageContainingAll("id2label", "0 to 2");
  }

  @Test
  void aTrainedHeadOfAGpt2ThatSaysTiedIsExportedUntied() throws IOException {
    HuggingFaceFiles files = HuggingFaceFiles.gpt2("transformer.").with("lm_head.weight", 9, 8);
    Path export =
        exported(
            imported(
                files.write(directory.resolve("m"), HuggingFaceFiles.GPT2),
                ImportOptions.DEFAULTS));
    assertThat(value(export, "config.json", "tie_word_embeddings")).isEqualTo("false");
    try (TensorFile file = SourceFiles.in(export).tensors()) {
      float[] head = new float[72];
      file.readValues("lm_head.weight", 0, head, head.length);
      assertThat(head[2 * 8 + 5]).isEqualTo(files.at("lm_head.weight", 2, 5));
    }
  }
}
