package io.tributary.training.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.model.VisionRules;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.common.store.NewTarget;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.chat.ChatExport;
import io.tributary.training.chat.ChatHabits;
import io.tributary.training.pretrained.ChatFiles;
import io.tributary.training.pretrained.ClassNames;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import io.tributary.training.pretrained.checkpoint.ConstrainedTags;
import io.tributary.training.pretrained.checkpoint.LlamaRelative;
import io.tributary.training.pretrained.formats.ImageProcessor;
import io.tributary.training.tokens.SpecialTokens;
import io.tributary.training.tokens.TokenizerFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A model with a base, back as it came: the source's configuration, tokenizer and chat template,
 * with merged weights or with a PEFT adapter.
 *
 * @param classes the names of a classifier's answers; null for a language model, or if they are not
 *     known
 */
record TunedDirectory(
    TransformerConfig config,
    List<String> classes,
    WeightType type,
    boolean asAdapter,
    ChatHabits habits)
    implements ModelExport.Plan {
  private static final String CONFIG = "config.json";
  private static final String TOKENIZER_CONFIG = "tokenizer_config.json";
  private static final String AS_IT_IS = "PreTrainedTokenizerFast";
  private static final List<String> LABEL_KEYS =
      List.of("id2label", "label2id", "num_labels", "_num_labels", "problem_type");

  TunedDirectory {
    if (asAdapter
        && config.tuning().kind() != TuningRules.Kind.LORA
        && (config.tuning().kind() != TuningRules.Kind.HEAD_ONLY
            || config.head().languageModel())) {
      throw UserErrorException.usage(
          "model.tuning.kind is "
              + config.tuning().kind()
              + " but a PEFT adapter needs lora: export as safetensors");
    }
  }

  @Override
  public boolean directory() {
    return true;
  }

  @Override
  public ModelExport.Plan with(ChatHabits learned) {
    return new TunedDirectory(config, classes, type, asAdapter, learned);
  }

  @Override
  public void write(float[] weights, Map<String, String> metadata, Path out) throws IOException {
    if (asAdapter && config.tuning().kind() == TuningRules.Kind.HEAD_ONLY) {
      writeWithZeroAdapters(weights, metadata, out);
      return;
    } else if (config.base().architecture() != null) {
      NewTarget.directory(out, directory -> ArchitectureDirectory.write(this, weights, directory));
      return;
    }
    try (Checkpoint base = Checkpoint.of(config.base())) {
      TunedTensors tensors = new TunedTensors(base, config, weights);
      List<ExportTensor> plain = asAdapter ? tensors.adapter() : tensors.merged();
      List<ExportTensor> written =
          pooling(base)
              .map(layer -> layer.addedTo(plain, asAdapter ? TunedTensors.PEFT : ""))
              .orElse(plain);
      NewTarget.directory(
          out,
          directory -> {
            SmallFiles.write(smallFiles(base, tensors), directory);
            if (asAdapter) {
              ObjectNode adapter = Json.MAPPER.valueToTree(adapterConfig(base, tensors));
              pooling(base).ifPresent(layer -> layer.describeAdapter(adapter));
              HuggingFaceDirectory.write(directory.resolve("adapter_config.json"), adapter);
            }
            DurableFiles.write(
                directory.resolve(asAdapter ? "adapter_model.safetensors" : "model.safetensors"),
                file -> SafetensorsOutput.write(file, written, type));
          });
    }
  }

  /** PEFT loads a head only beside adapters. */
  private void writeWithZeroAdapters(float[] weights, Map<String, String> metadata, Path out)
      throws IOException {
    TuningRules lora =
        Kinds.create(
            TuningRules.class,
            Map.of(
                "kind",
                TuningRules.Kind.LORA,
                "rank",
                8,
                "targets",
                TuningRules.BLOCK_LAYERS,
                "freeze-a",
                true));
    TransformerConfig adapted =
        Kinds.with(
            config, "tuning", Kinds.with(lora, "quantization", config.tuning().quantization()));
    Layout layout = adapted.layout();
    float[] all = new float[layout.parameterCount()];
    new InitialWeights(layout, 0).next(all, all.length);
    for (TensorSpec tensor : config.layout().tensors()) {
      TensorSpec place =
          layout
              .find(tensor.name())
              .orElseThrow(() ->
                  UserErrorException.usage(
                      "a PEFT adapter of this model cannot hold "
                          + tensor.name()
                          + ": export as safetensors"));
      System.arraycopy(weights, (int) tensor.offset(), all, (int) place.offset(), tensor.size());
    }
    new TunedDirectory(adapted, classes, type, true, habits).write(all, metadata, out);
  }

  private Optional<PoolingLayer> pooling(Checkpoint base) {
    return PoolingLayer.of(config, base.family().modelType(), type);
  }

  private Map<String, byte[]> smallFiles(Checkpoint base, TunedTensors tensors) throws IOException {
    Map<String, byte[]> files = base.smallFiles();
    ChatExport.restate(config, habits, files);
    ImageProcessor.restate(config.base().vision(), files);
    ObjectNode model = keys(files, CONFIG);
    Optional<LlamaRelative> relative = LlamaRelative.of(config);
    if (!tensors.headless()) {
      model
          .putArray("architectures")
          .add(
              relative
                  .map(own -> own.architecture(config.head()))
                  .orElse(base.family().architecture(config.head())));
    }
    nameArithmetic(model, model);
    model.remove("auto_map");
    PooledExports.unmark(model);
    pooling(base).ifPresent(layer -> layer.describe(model));
    if (asAdapter && VisionRules.of(config).isEmpty()) {
      String usual =
          relative.map(LlamaRelative::tokenizerClass).orElse(base.family().tokenizerClass());
      nameTokenizer(config, model.path("tokenizer_class").asText(usual), files);
    }
    if (config.head().languageModel()) {
      if (!tensors.headless()) {
        model.remove(LABEL_KEYS).put("tie_word_embeddings", config.head().tied());
      }
    } else {
      if (!tensors.classifierUntouched()) {
        nameAnswers(model);
      }
      addOwnKeys(model);
      files.remove("generation_config.json");
      if (config.causal()) {
        namePadding(base.tokenizer(), model, files);
      }
    }
    if (asAdapter) {
      keepOnlyForAdapter(files);
    }
    files.put(
        asAdapter ? "base_config.json" : CONFIG,
        model.toPrettyString().getBytes(StandardCharsets.UTF_8));
    return files;
  }

  /**
   * Says in which numbers transformers computes. In the source's bfloat16, much of a small change
   * would be rounded away. And float16 overflows in some models that were not made for it.
   */
  void nameArithmetic(JsonNode source, ObjectNode model) {
    String own = source.path("dtype").asText(source.path("torch_dtype").asText());
    String numbers = type == WeightType.F16 && own.equals("float16") ? own : "float32";
    model.put("dtype", numbers).put("torch_dtype", numbers);
    model
        .valueStream()
        .filter(part -> part.has("dtype"))
        .forEach(part -> ((ObjectNode) part).put("dtype", numbers));
  }

  /** Adds what Tributary needs to give the same answers with the export. */
  void addOwnKeys(ObjectNode model) {
    model.remove(
        List.of(TextWindows.EXPORT_KEY, TextWindows.PREFIX_EXPORT_KEY, ConstrainedTags.EXPORT_KEY));
    if (ConstrainedTags.suit(config)) {
      model.put(ConstrainedTags.EXPORT_KEY, true);
    }
    if (TextWindows.areInAnswers(config)) {
      model.put(TextWindows.EXPORT_KEY, TextWindows.length(config));
    }
    if (config.head().prefix() != null) {
      model.put(TextWindows.PREFIX_EXPORT_KEY, config.head().prefix());
    }
  }

  /** By {@code problem_type}, pipelines choose between softmax, sigmoid and the plain number. */
  private void nameAnswers(ObjectNode model) {
    model.remove(LABEL_KEYS).setAll(ClassNames.keys(classes, config.head().classes()));
    switch (config.head().kind()) {
      case CLASSIFICATION -> model.put("problem_type", "single_label_classification");
      case MULTI_LABEL -> model.put("problem_type", "multi_label_classification");
      case REGRESSION -> model.put("problem_type", "regression");
      default -> {}
    }
  }

  /**
   * In a batch, transformers finds a text's last token by the padding behind it, and GPT-2 has no
   * token for that.
   */
  static void namePadding(TokenizerFile tokenizer, ObjectNode model, Map<String, byte[]> files)
      throws IOException {
    int pad =
        tokenizer.special().pad() == SpecialTokens.NONE
            ? tokenizer.special().end()
            : tokenizer.special().pad();
    if (tokenizer.added().containsKey(pad)) {
      model.put("pad_token_id", pad);
      ObjectNode settings =
          keys(files, TOKENIZER_CONFIG)
              .put("pad_token", tokenizer.added().get(pad))
              .put("padding_side", "right");
      files.put(TOKENIZER_CONFIG, settings.toPrettyString().getBytes(StandardCharsets.UTF_8));
    }
  }

  /** With the others, transformers and sentence-transformers would look for whole weights here. */
  static void keepOnlyForAdapter(Map<String, byte[]> files) {
    files
        .keySet()
        .removeIf(name ->
            name.equals(CONFIG)
                || name.matches("modules.json|.*sentence.*|1_Pooling/.*|2_Dense/.*"));
  }

  private static ObjectNode keys(Map<String, byte[]> files, String name) throws IOException {
    return files.containsKey(name)
        ? Json.MAPPER.readValue(files.get(name), ObjectNode.class)
        : Json.MAPPER.createObjectNode();
  }

  private Map<String, Object> adapterConfig(Checkpoint base, TunedTensors tensors) {
    Map<String, Object> keys = new LinkedHashMap<>();
    keys.put("peft_type", "LORA");
    keys.put(
        "task_type",
        switch (config.head().kind()) {
          case CAUSAL_LM -> "CAUSAL_LM";
          case MASKED_LM -> null;
          case TOKEN_CLASSIFICATION -> "TOKEN_CLS";
          case CLASSIFICATION, MULTI_LABEL, REGRESSION ->
              VisionRules.of(config).isPresent() ? null : "SEQ_CLS";
        });
    keys.put("base_model_name_or_path", config.base().name());
    keys.put("revision", config.base().revision());
    keys.put("r", config.tuning().rank());
    keys.put("lora_alpha", config.tuning().alpha());
    keys.put("fan_in_fan_out", base.family() == Checkpoint.Family.GPT2);
    keys.put("inference_mode", true);
    keys.put("modules_to_save", config.head().languageModel() ? null : tensors.modulesToSave());
    keys.put("target_modules", tensors.targetModules());
    if (config.tuning().tokens() != null) {
      keys.put("trainable_token_indices", tensors.trainedTokens());
    }
    return keys;
  }

  /** An adapter has no config.json, from which the class and its special tokens would follow. */
  static void nameTokenizer(TransformerConfig config, String usual, Map<String, byte[]> files)
      throws IOException {
    ObjectNode settings = keys(files, TOKENIZER_CONFIG);
    String stated = settings.path("tokenizer_class").asText(usual);
    if (config.causal() && !family(stated).equals(family(usual))) {
      // A publisher may name a class that splits otherwise. This one reads tokenizer.json as it is.
      settings.put("tokenizer_class", AS_IT_IS);
      ChatFiles.of(config.base())
          .tokens()
          .forEach((role, token) -> settings.putIfAbsent(role, TextNode.valueOf(token)));
      settings.putIfAbsent(
          "model_input_names", settings.arrayNode().add("input_ids").add("attention_mask"));
    } else if (settings.hasNonNull("tokenizer_class")) {
      return;
    } else {
      settings.put("tokenizer_class", usual);
    }
    files.put(TOKENIZER_CONFIG, settings.toPrettyString().getBytes(StandardCharsets.UTF_8));
  }

  private static String family(String tokenizerClass) {
    return tokenizerClass.replaceFirst("Fast$", "");
  }
}
