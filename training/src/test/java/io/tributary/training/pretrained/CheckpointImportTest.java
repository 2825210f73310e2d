package io.tributary.training.pretrained;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import io.tributary.training.pretrained.checkpoint.ImportOptions;
import io.tributary.training.pretrained.checkpoint.TaskHead;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.TensorFile;
import java.io.IOException;
import java.nio.FloatBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a flat vector cannot hold is imported all the same, and comes back in an export. */
class CheckpointImportTest {
  @TempDir Path directory;

  private CheckpointImport source(HuggingFaceFiles files, String config) throws IOException {
    return new CheckpointImport(
        files.write(directory.resolve("source"), config.replace('\'', '"')), "m", null);
  }

  private CheckpointImport bertFor(String task, int logits) throws IOException {
    return source(
        HuggingFaceFiles.bert("bert.", "weight", "bias")
            .with("bert.pooler.dense.weight", 8, 8)
            .with("bert.pooler.dense.bias", 8)
            .with("classifier.weight", logits, 8)
            .with("classifier.bias", logits),
        HuggingFaceFiles.BERT.replace(
            "{", "{'architectures':['BertFor" + task + "'],'id2label':{'0':'O','1':'B-PER'},"));
  }

  private ModelDirectory imported(CheckpointImport source) throws IOException {
    assertThat(
            new CheckpointImport(source.from(), "m", "commit").isNeededFor(ImportOptions.DEFAULTS))
        .isTrue();
    assertThat(source.write(directory.resolve("ours"), ImportOptions.DEFAULTS)).isEmpty();
    return new ModelDirectory(directory.resolve("ours"));
  }

  private Path exported(ModelDirectory model) throws IOException {
    Path out = directory.resolve("exported");
    ModelExport.plan(model.description(), ModelExport.Format.SAFETENSORS, WeightType.F32, out)
        .write(model.weights(model.description()), out);
    return out;
  }

  private static Map<String, FloatBuffer> tensors(Path model) {
    Map<String, FloatBuffer> all = new TreeMap<>();
    try (TensorFile file = SourceFiles.in(model).tensors()) {
      file.tensors()
          .forEach((name, tensor) -> {
            float[] values = new float[(int) tensor.size()];
            file.readValues(name, 0, values, values.length);
            all.put(name, FloatBuffer.wrap(values));
          });
    }
    return all;
  }

  @Test
  void aTaggerKeepsItsTagsAndAJobFromItHasTheSameBase() throws IOException {
    ModelDirectory ours = imported(bertFor("TokenClassification", 2));
    TransformerConfig model = ours.description().model();
    assertThat(model.head().kind()).isEqualTo(HeadRules.Kind.TOKEN_CLASSIFICATION);
    assertThat(ours.description().classes()).containsExactly("O", "B-PER");
    assertThat(model.base().in(ours.path())).exists();
    assertThat(
            JobFiles.fromYaml("{name: a, rounds: 1, model: {from: ours}}", directory, "job")
                .model()
                .base())
        .isEqualTo(model.base());
  }

  @Test
  void oneLogitIsANumberAndIsExportedAsItCame() throws IOException {
    CheckpointImport source = bertFor("SequenceClassification", 1);
    ModelDirectory ours = imported(source);
    Path out = exported(ours);
    assertThat(ours.description().model().head().kind()).isEqualTo(HeadRules.Kind.REGRESSION);
    assertThat(tensors(out)).isEqualTo(tensors(source.from()));
    assertThat(Files.readString(out.resolve("config.json"))).doesNotContain("problem_type");
  }

  @Test
  void theOptionsOfAFlatImportStillMakeOne() throws IOException {
    CheckpointImport source = bertFor("SequenceClassification", 2);
    assertThat(
            List.of(
                new ImportOptions(HeadRules.Kind.CLASSIFICATION, 2, null, null, false, 1),
                new ImportOptions(HeadRules.Kind.MASKED_LM, null, null, null, false, 1)))
        .noneMatch(source::isNeededFor);
  }

  @Test
  void aFlatImportKeepsWhatItLeavesOutForTheExport() throws IOException {
    CheckpointImport source =
        source(
            HuggingFaceFiles.bert("", "weight", "bias").with("pooler.dense.weight", 8, 8),
            HuggingFaceFiles.BERT);
    Files.writeString(source.from().resolve("modules.json"), "[]");
    PretrainedModel flat = PretrainedImport.read(source.from(), ImportOptions.DEFAULTS);
    ModelDirectory ours = new ModelDirectory(directory.resolve("ours"));
    flat.write(ours.path());
    source.keepIn(ours, flat);
    Path out = exported(CheckpointImport.sourceOf(ours).orElseThrow());
    assertThat(tensors(out)).isEqualTo(tensors(source.from()));
    assertThat(out.resolve("modules.json")).hasContent("[]");
  }

  @Test
  void robertaHasTwoPositionsFewerThanRows() throws IOException {
    CheckpointImport source =
        source(
            HuggingFaceFiles.bert("roberta.", "weight", "bias"),
            HuggingFaceFiles.BERT.replace("bert", "roberta").replace("id\":0", "id\":1"));
    assertThatThrownBy(() ->
            source.write(
                directory.resolve("ours"), new ImportOptions(null, null, null, 9, false, 1)))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("8 positions");
    assertThat(tensors(exported(imported(source)))).isEqualTo(tensors(source.from()));
  }

  @Test
  void aBaseMayHaveMoreWeightsThanAVectorUnlessAllAreTrained() throws IOException {
    Path llama3b =
        source(
                HuggingFaceFiles.llama(),
                """
                {"model_type":"llama","vocab_size":128256,"hidden_size":3072,"num_hidden_layers":28,
                 "num_attention_heads":24,"num_key_value_heads":8,"intermediate_size":8192,
                 "max_position_embeddings":131072}
                """)
            .from();
    try (Checkpoint checkpoint = new Checkpoint(SourceFiles.in(llama3b))) {
      TransformerConfig model =
          checkpoint
              .described()
              .model(
                  new BaseModel("m", null, "0".repeat(64), 7L << 30, false, false),
                  new TaskHead(HeadRules.Kind.CAUSAL_LM, null));
      JobSpec job =
          UnresolvedJob.of(
                  "{name: a, rounds: 1, model: {from: m}}".getBytes(StandardCharsets.UTF_8), "job")
              .orElseThrow()
              .resolved(model, null, () -> 2);
      assertThat(model.wholeLayout().valueCount()).isGreaterThan(3_200_000_000L);
      assertThat(job.modelConfig().layout().parameterCount())
          .isEqualTo(28 * 8 * (8192 + 6144 + 19456 + 11264));
      assertThatThrownBy(() -> model.edit().tuning(TuningRules.FULL).build())
          .hasMessageContaining("choose model.tuning.kind lora");
    }
  }

  @Test
  void aClassifierThatTheReleasesImportedStaysFlatAndKeepsItsHeadBesideThat() throws IOException {
    CheckpointImport source = bertFor("SequenceClassification", 2);
    assertThat(source.isNeededFor(ImportOptions.DEFAULTS)).isFalse();
    PretrainedModel flat = PretrainedImport.read(source.from(), ImportOptions.DEFAULTS);
    ModelDirectory ours = new ModelDirectory(directory.resolve("ours"));
    flat.write(ours.path());
    source.keepIn(ours, flat);
    assertThat(CheckpointImport.sourceOf(ours).orElseThrow().description().classes())
        .containsExactly("O", "B-PER");
  }
}
