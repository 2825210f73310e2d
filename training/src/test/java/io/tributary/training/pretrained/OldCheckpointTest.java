package io.tributary.training.pretrained;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.store.Json;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.checkpoint.Families;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.TensorFile;
import io.tributary.training.pretrained.formats.WeightFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A BERT as it was published before safetensors, {@code model_type} and {@code tokenizer.json}. */
class OldCheckpointTest {
  private static final String CONFIG =
      HuggingFaceFiles.BERT.replace("\"model_type\":\"bert\",", "");

  @TempDir Path directory;
  private Path modern;
  private Path old;

  @BeforeEach
  void write() throws IOException {
    modern =
        HuggingFaceFiles.bert("bert.", "gamma", "beta")
            .with("cls.seq_relationship.weight", 2, 8)
            .write(directory.resolve("modern"), HuggingFaceFiles.BERT);
    old = Files.createDirectories(directory.resolve("old"));
    Files.writeString(old.resolve("config.json"), CONFIG);
    Files.writeString(old.resolve("vocab.txt"), "[PAD]\n[UNK]\n[CLS]\n[SEP]\n[MASK]\nill\n");
  }

  private static Map<String, float[]> values(TensorFile file) {
    Map<String, float[]> all = new TreeMap<>();
    try (file) {
      file.tensors()
          .forEach((name, tensor) -> {
            float[] values = new float[(int) tensor.size()];
            file.readValues(name, 0, values, values.length);
            all.put(name, values);
          });
    }
    return all;
  }

  /** Writes some tensors of a safetensors file in PyTorch's format. */
  private static void save(Path from, Path to, Predicate<String> which) throws IOException {
    TorchWriter writer = new TorchWriter(TorchWriter.Format.LEGACY);
    try (TensorFile file = WeightFormat.open(from)) {
      values(WeightFormat.open(from))
          .forEach((name, values) -> {
            List<Long> shape = file.shape(name).orElseThrow();
            List<Long> strides = shape.size() == 1 ? List.of(1L) : List.of(shape.get(1), 1L);
            if (which.test(name)) {
              writer.floats(values).tensor(name, 0, shape, strides);
            }
          });
    }
    Files.write(to, writer.bytes());
  }

  private void save(String file, Predicate<String> which) throws IOException {
    save(modern.resolve("model.safetensors"), old.resolve(file), which);
  }

  @SuppressWarnings("InlineFormatString")
  private BaseModel base(String from) {
    String job = "{name: a, rounds: 1, model: {from: %s}, data: {classes: [a, b]}}";
    return JobFiles.fromYaml(job.formatted(from), directory, "job.yaml").model().base();
  }

  private SourceFiles packed(String from) {
    return SourceFiles.packedIn(BaseFiles.locate(base(from)));
  }

  private void assertSameWeights(String one, String other) {
    assertThat(values(packed(one).tensors()))
        .isNotEmpty()
        .usingRecursiveComparison()
        .isEqualTo(values(packed(other).tensors()));
  }

  @Test
  void sitesReceiveSafetensorsAndAModelType() throws IOException {
    save("pytorch_model.bin", name -> true);
    assertSameWeights("old", "modern");
    assertThat(new String(packed("old").read("config.json"), StandardCharsets.UTF_8))
        .contains("\"model_type\":\"bert\"");
  }

  @Test
  void shardsAreOneModel() throws IOException {
    save("a.bin", name -> name.contains("layer.0"));
    save("b.bin", name -> !name.contains("layer.0"));
    Path index = old.resolve("pytorch_model.bin.index.json");
    Files.writeString(index, Json.of(Map.of("weight_map", Map.of("x", "a.bin", "y", "b.bin"))));
    assertSameWeights("old", "modern");
    Files.writeString(index, Files.readString(index).replace("b.bin", "../old/b.bin"));
    assertThatThrownBy(() -> base("old")).hasMessageContaining("NAME.bin beside it");
  }

  @Test
  void besideSafetensorsPyTorchsFileIsNeitherReadNorPartOfTheDigest() throws IOException {
    String digest = base("modern").digest();
    Files.writeString(modern.resolve("pytorch_model.bin"), "damaged");
    assertThat(base("modern").digest()).isEqualTo(digest);
  }

  @Test
  void theLastLayerOfSentenceTransformersIsConvertedToo() throws IOException {
    save("pytorch_model.bin", name -> true);
    Files.writeString(Files.createDirectory(old.resolve("2_Dense")).resolve("config.json"), "{}");
    save("2_Dense/pytorch_model.bin", name -> name.startsWith("cls."));
    byte[] dense = SourceFiles.in(old).read("2_Dense/model.safetensors");
    assertThat(packed("old").read("2_Dense/model.safetensors")).isEqualTo(dense);
    assertThat(values(WeightFormat.open(Files.write(old.resolve("dense.safetensors"), dense))))
        .containsOnlyKeys("cls.seq_relationship.weight");
  }

  @Test
  void onlyTheKeysOfBertStandForAMissingModelType() throws IOException {
    Path config = old.resolve("config.json");
    assertThat(Families.isNative(HuggingFaceConfig.read(old.resolve("config.json")))).isTrue();
    for (String other :
        List.of(
            CONFIG.replace("\"type_vocab_size\":2", "\"type_vocab_size\":1"),
            CONFIG.replace("\"pad_token_id\":0", "\"pad_token_id\":1"),
            CONFIG.replace("{", "{\"embedding_size\":4,"),
            CONFIG.replace("{", "{\"architectures\":[\"ElectraModel\"],"))) {
      Files.writeString(config, other);
      assertThat(Families.isNative(HuggingFaceConfig.read(old.resolve("config.json"))))
          .as(other)
          .isFalse();
    }
  }
}
