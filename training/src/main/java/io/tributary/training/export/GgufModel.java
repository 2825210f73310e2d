package io.tributary.training.export;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.NewTarget;
import io.tributary.training.chat.ChatEncoder;
import io.tributary.training.chat.ChatHabits;
import io.tributary.training.export.ModelExport.Plan;
import io.tributary.training.pretrained.ChatFiles;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import io.tributary.training.pretrained.checkpoint.LlamaRelative;
import io.tributary.training.tokens.ByteVocabulary;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** A GGUF file for llama.cpp: a language model of Llama, Qwen or a {@link LlamaRelative}. */
final class GgufModel implements Plan {
  /** What llama.cpp calls a file of singles, and one of halves. */
  private static final int ALL_F32 = 0;

  private static final int MOSTLY_F16 = 1;

  private static final String LLAMA = "llama";

  private final String name;
  private final TransformerConfig config;
  private final WeightType type;
  private final Path tokenizer;
  private final GgufVocabulary vocabulary;
  private final String architecture;

  private GgufModel(
      String name, TransformerConfig config, WeightType type, Path tokenizer, ChatHabits habits) {
    this.name = name;
    this.tokenizer = tokenizer;
    this.config = config;
    this.type = type;
    this.vocabulary =
        ChatEncoder.readsBytes(config) && config.vocabularySize() == ByteVocabulary.SIZE
            ? new GgufBytes()
            : new GgufTokenizer(config, ChatFiles.of(config, tokenizer), habits);
    this.architecture =
        LlamaRelative.of(config)
            .map(GgufModel::architecture)
            .orElse(
                config.variant().queryKeyNorm()
                    ? "qwen3"
                    : config.variant().inputBias() ? "qwen2" : LLAMA);
  }

  private static String architecture(LlamaRelative relative) {
    return switch (relative) {
      case GEMMA3_TEXT -> "gemma3";
      case MISTRAL -> LLAMA;
      case SMOLLM3 -> "smollm3";
      case GRANITE, GRANITEMOEHYBRID -> "granite";
    };
  }

  static Plan plan(String name, ModelConfig config, WeightType type, Path tokenizer) {
    if (config.base() != null) {
      requireFamily((TransformerConfig) config);
    } else if (Twin.of(config) != Twin.LLAMA) {
      throw UserErrorException.usage(
          "the model is of the kind of "
              + Twin.of(config)
              + " but --format gguf writes Llama's only: use --format safetensors");
    } else {
      var unusedChecked = TokenizerChoice.of((TransformerConfig) config, tokenizer, false);
    }
    return new GgufModel(name, (TransformerConfig) config, type, tokenizer, ChatHabits.NONE);
  }

  @Override
  public Plan with(ChatHabits habits) {
    return new GgufModel(name, config, type, tokenizer, habits);
  }

  /** llama.cpp would ignore biases in Qwen3, and Llama 3's scaling in Qwen, Gemma and SmolLM3. */
  private static void requireFamily(TransformerConfig config) {
    BaseVariant variant = config.variant();
    Integer unrotatedEvery = variant.decoder() == null ? null : variant.decoder().unrotatedEvery();
    if (unrotatedEvery != null && unrotatedEvery != 4) {
      throw UserErrorException.usage(
          "%s has a layer without rotary positions every %d layers, but llama.cpp has one every 4: take safetensors or peft"
              .formatted(config.base(), unrotatedEvery));
    }
    long traits =
        Stream.of(
                unrotatedEvery != null,
                variant.queryKeyNorm(),
                variant.inputBias(),
                variant.rotaryBands() != null)
            .filter(has -> has)
            .count();
    if (config.base().architecture() != null
        || config.position().kind() != PositionRules.Kind.ROTARY
        || !config.head().languageModel()
        || config.biases()
        || traits > 1
        || (variant.inputBias() && config.attentionWidth() != config.width())) {
      throw UserErrorException.usage(
          "--format gguf writes models that generate text and are built like Llama, Qwen2, Qwen3, Gemma 3, Mistral, SmolLM3 or Granite on the built-in engine, and this one on %s is none: take safetensors or peft"
              .formatted(config.base()));
    }
  }

  @Override
  public boolean directory() {
    return false;
  }

  @Override
  public void write(float[] weights, Map<String, String> metadata, Path out) throws IOException {
    if (config.base() == null) {
      NewTarget.file(
          out,
          stream ->
              write(
                  HuggingFaceDirectory.tensors(Twin.LLAMA, config, weights),
                  config.contextLength(),
                  metadata,
                  stream));
      return;
    }
    try (Checkpoint base = Checkpoint.of(config.base())) {
      NewTarget.file(
          out,
          stream ->
              write(
                  new TunedTensors(base, config, weights).merged(),
                  base.positions(),
                  metadata,
                  stream));
    }
  }

  private void write(
      List<ExportTensor> huggingFace, int positions, Map<String, String> metadata, OutputStream out)
      throws IOException {
    boolean turnsNeighbours = Set.of(LLAMA, "smollm3", "granite").contains(architecture);
    List<ExportTensor> tensors =
        vocabulary.fitted(GgufTensors.of(config, huggingFace, turnsNeighbours));
    GgufHeader header = new GgufHeader();
    describeModel(header, tensors.get(0).rows(), positions);
    metadata.forEach(header::text);
    vocabulary.describe(header);
    tensors.forEach(tensor -> header.tensor(tensor, typeOf(tensor)));
    out.write(header.bytes());
    for (ExportTensor tensor : tensors) {
      tensor.write(out, typeOf(tensor));
      long bytes = tensor.size() * ExportTensor.bytesOf(typeOf(tensor));
      out.write(new byte[(int) (GgufHeader.padded(bytes) - bytes)]);
    }
  }

  /** llama.cpp multiplies by gains in singles only. */
  private WeightType typeOf(ExportTensor tensor) {
    return tensor.shape().size() == 1 ? WeightType.F32 : type;
  }

  private void describeModel(GgufHeader header, int tokens, int positions) {
    PositionRules position = config.position();
    BaseVariant.Decoder decoder = config.variant().decoder();
    // llama.cpp has no window for Mistral, so its answers are right only within the first one.
    boolean losesWindow = architecture.equals(LLAMA) && config.variant().attendsLocally(0);
    header
        .text("general.architecture", architecture)
        .text("general.name", name)
        .number("general.alignment", GgufHeader.ALIGNMENT)
        .number("general.file_type", type == WeightType.F32 ? ALL_F32 : MOSTLY_F16)
        .number(architecture + ".vocab_size", tokens)
        .number(
            architecture + ".context_length",
            losesWindow ? Math.min(positions, decoder.window()) : positions)
        .number(architecture + ".embedding_length", config.width())
        .number(architecture + ".block_count", config.layers())
        .number(architecture + ".feed_forward_length", config.feedForwardWidth())
        .number(architecture + ".attention.head_count", config.heads())
        .number(architecture + ".attention.head_count_kv", config.keyValueHeads())
        .number(
            architecture + ".attention.layer_norm_rms_epsilon",
            config.norm().epsilon().floatValue())
        .number(architecture + ".rope.dimension_count", config.headWidth())
        .number(architecture + ".rope.freq_base", position.base().floatValue());
    if (config.attentionWidth() != config.width()) {
      header
          .number(architecture + ".attention.key_length", config.headWidth())
          .number(architecture + ".attention.value_length", config.headWidth());
    }
    if (position.scaling() == PositionRules.Scaling.LINEAR) {
      header
          .text(architecture + ".rope.scaling.type", "linear")
          .number(architecture + ".rope.scaling.factor", position.factor().floatValue());
    }
    if (architecture.equals("gemma3")) {
      header
          .number("gemma3.attention.sliding_window", decoder.window())
          .number("gemma3.attention.sliding_window_pattern", decoder.globalEvery())
          .number("gemma3.rope.freq_base_swa", decoder.localRotaryBase().floatValue());
    } else if (architecture.equals("granite")) {
      header
          .number("granite.attention.scale", decoder.attentionScale().floatValue())
          .number("granite.embedding_scale", decoder.embeddingScale().floatValue())
          .number("granite.residual_scale", decoder.residualScale().floatValue())
          .number("granite.logit_scale", decoder.logitDivisor().floatValue());
    }
  }
}
