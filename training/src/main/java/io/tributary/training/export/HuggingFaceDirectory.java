package io.tributary.training.export;

import com.fasterxml.jackson.databind.ObjectWriter;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.common.store.NewTarget;
import io.tributary.training.export.ModelExport.Plan;
import io.tributary.training.mapping.BertTensors;
import io.tributary.training.mapping.Gpt2Tensors;
import io.tributary.training.mapping.LlamaTensors;
import io.tributary.training.pretrained.ClassNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A directory as Hugging Face's libraries make it: {@code model.safetensors}, {@code config.json},
 * {@code tokenizer.json}, {@code tokenizer_config.json}, and {@code generation_config.json} where
 * there is something to generate.
 *
 * <p>A classifier goes behind its encoder in the layout of the sentence-transformers library: a
 * chain of encoder, pooling and one linear layer, whose answers are the classes' logits. Hugging
 * Face's own {@code BertForSequenceClassification} is no twin: between encoder and classifier it
 * has a pooler, a layer with tanh that no weights make vanish.
 */
final class HuggingFaceDirectory implements Plan {
  private static final ObjectWriter JSON = Json.MAPPER.writerWithDefaultPrettyPrinter();

  private final Twin twin;
  private final TransformerConfig config;
  private final WeightType type;
  private final TokenizerChoice tokenizer;
  private final List<String> classes; // null if they have no names

  private HuggingFaceDirectory(
      Twin twin,
      TransformerConfig config,
      WeightType type,
      TokenizerChoice tokenizer,
      List<String> classes) {
    this.classes = classes;
    this.twin = twin;
    this.config = config;
    this.type = type;
    this.tokenizer = tokenizer;
  }

  static Plan plan(
      ModelConfig config, WeightType type, Path tokenizer, List<String> classes, boolean trained) {
    Twin twin = Twin.of(config);
    TransformerConfig transformer = (TransformerConfig) config;
    return new HuggingFaceDirectory(
        twin, transformer, type, TokenizerChoice.of(transformer, tokenizer, trained), classes);
  }

  /** The tensors of a family's file as views of our vector. */
  static List<ExportTensor> tensors(Twin twin, TransformerConfig config, float[] weights) {
    ExportTensors list = new ExportTensors(config.layout(), weights);
    switch (twin) {
      case BERT -> BertTensors.BARE.describe(config, list);
      case GPT2 -> Gpt2Tensors.describe(config, Gpt2Tensors.PREFIX, list);
      case LLAMA -> LlamaTensors.describe(config, list);
    }
    return list.whole(
        config.head().languageModel()
            ? Set.of()
            : Set.of(
                ModelTensors.weight(ModelTensors.CLASSIFIER),
                ModelTensors.bias(ModelTensors.CLASSIFIER)));
  }

  @Override
  public boolean directory() {
    return true;
  }

  @Override
  public void write(float[] weights, Map<String, String> metadata, Path out) throws IOException {
    NewTarget.directory(out, directory -> fill(directory, weights));
  }

  private void fill(Path directory, float[] weights) throws IOException {
    DurableFiles.write(
        directory.resolve("model.safetensors"),
        out -> SafetensorsOutput.write(out, tensors(twin, config, weights), type));
    Map<String, Object> settings = HuggingFaceSettings.of(twin, config, tokenizer, type);
    if (!config.head().languageModel()) {
      settings.putAll(ClassNames.keys(classes, config.head().classes()));
    }
    write(directory.resolve("config.json"), settings);
    DurableFiles.write(directory.resolve(TokenizerChoice.FILE), tokenizer.file());
    write(
        directory.resolve("tokenizer_config.json"),
        tokenizer.configuration(config.contextLength(), twin == Twin.BERT));
    if (config.head().kind() == HeadRules.Kind.CAUSAL_LM) {
      write(directory.resolve("generation_config.json"), HuggingFaceSettings.generation(tokenizer));
    } else if (config.head().kind() == HeadRules.Kind.CLASSIFICATION) {
      writeClassifier(directory, config, weights, type);
    }
  }

  static void write(Path file, Object json) throws IOException {
    DurableFiles.write(file, JSON.writeValueAsBytes(json));
  }

  private static final String POOLING = "1_Pooling";
  private static final String DENSE = "2_Dense";

  /** Adds the files to a directory that holds the encoder. */
  private static void writeClassifier(
      Path directory, TransformerConfig config, float[] weights, WeightType type)
      throws IOException {
    write(
        directory.resolve("modules.json"),
        List.of(
            module(0, "", "Transformer"),
            module(1, POOLING, "Pooling"),
            module(2, DENSE, "Dense")));
    write(
        directory.resolve("sentence_bert_config.json"),
        Map.of("max_seq_length", config.contextLength(), "do_lower_case", false));
    Path pooling = Files.createDirectory(directory.resolve(POOLING));
    write(pooling.resolve("config.json"), pooling(config));
    Path dense = Files.createDirectory(directory.resolve(DENSE));
    write(dense.resolve("config.json"), linear(config));
    ExportTensors tensors = new ExportTensors(config.layout(), weights);
    tensors.matrix("linear.weight", ModelTensors.weight(ModelTensors.CLASSIFIER), true);
    tensors.vector("linear.bias", ModelTensors.bias(ModelTensors.CLASSIFIER));
    DurableFiles.write(
        dense.resolve("model.safetensors"),
        out -> SafetensorsOutput.write(out, tensors.listed(), type));
    DurableFiles.syncDirectory(directory);
  }

  private static Map<String, Object> module(int index, String path, String type) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("idx", index);
    json.put("name", Integer.toString(index));
    json.put("path", path);
    json.put("type", "sentence_transformers.models." + type);
    return json;
  }

  private static Map<String, Object> pooling(TransformerConfig config) {
    boolean first = config.head().pooling() == HeadRules.Pooling.FIRST;
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("word_embedding_dimension", config.width());
    json.put("pooling_mode_cls_token", first);
    json.put("pooling_mode_mean_tokens", !first);
    json.put("pooling_mode_max_tokens", false);
    json.put("pooling_mode_mean_sqrt_len_tokens", false);
    return json;
  }

  private static Map<String, Object> linear(TransformerConfig config) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("in_features", config.width());
    json.put("out_features", config.head().classes());
    json.put("bias", true);
    json.put("activation_function", "torch.nn.modules.linear.Identity");
    return json;
  }
}
