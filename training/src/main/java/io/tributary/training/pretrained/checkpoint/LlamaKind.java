package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.model.AttentionRules;
import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.TransformerBuilder;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.PyTorchDescription;
import io.tributary.training.mapping.LlamaTensors;
import io.tributary.training.mapping.TensorMapping;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import java.util.Map;

/**
 * Llama (Touvron et al., 2023) and what is built like it: RMSNorm, rotary positions, keys and
 * values shared by groups of heads, SwiGLU, no biases. Qwen2 has biases on queries, keys and
 * values, and Qwen3 a norm on queries and keys. {@link LlamaRelative} reads the options of further
 * types. {@link LlamaTensors} says which tensor goes where.
 */
public final class LlamaKind implements ModelKind {
  private final HuggingFaceConfig config;
  private final boolean tied;
  private final int keyValueHeads;
  private final RotaryKeys rotary;
  private final BaseVariant variant;

  public LlamaKind(HuggingFaceConfig config) {
    this.config = config;
    this.tied = config.flag("tie_word_embeddings", LlamaRelative.tiesByDefault(config));
    LlamaRelative relative = LlamaRelative.of(config).orElse(null);
    boolean gemma = relative == LlamaRelative.GEMMA3_TEXT;
    String activation = gemma ? "gelu_pytorch_tanh" : "silu";
    config.choice(gemma ? "hidden_activation" : "hidden_act", activation, Map.of(activation, true));
    config.requireOff("attention_bias", "attention with biases on its output");
    config.requireOff("mlp_bias", "a feed-forward with biases in Llama");
    config.requireAbsent("quantization_config", "a quantized model");
    if (!config.flag("token_classification_bias", true)) {
      throw config.refused("token_classification_bias", "a tagger without a bias is not supported");
    }
    Checkpoint.Family family = Families.of(config);
    if (relative == LlamaRelative.GRANITEMOEHYBRID) {
      requireDense(config);
    } else if (!gemma && relative != LlamaRelative.MISTRAL) {
      requireFullAttention(config);
    }
    double base = relative == null ? 10_000 : relative.rotaryBase;
    this.rotary = gemma ? RotaryKeys.ofGemma(config, base) : RotaryKeys.of(config, base);
    int width = config.size("hidden_size");
    int heads = config.size("num_attention_heads");
    String shared = "num_key_value_heads";
    this.keyValueHeads =
        relative == null || config.keys().has(shared)
            ? config.size(shared, heads)
            : relative.usualKeyValueHeads(heads);
    int headWidth =
        config.size(
            "head_dim", gemma ? 256 : family == Checkpoint.Family.QWEN3 ? 128 : width / heads);
    this.variant =
        new BaseVariant(
            family == Checkpoint.Family.QWEN2,
            gemma || family == Checkpoint.Family.QWEN3,
            (long) headWidth * heads == width ? null : headWidth,
            rotary.bands(),
            null,
            false,
            null,
            null,
            relative == null ? null : relative.read(config));
  }

  private static void requireDense(HuggingFaceConfig config) {
    if (LlamaRelative.isHybrid(config)) {
      throw config.refused(
          "layer_types", "Mamba, experts and a Granite without rotary positions need PyTorch");
    }
    config.choice("normalization_function", "rmsnorm", Map.of("rmsnorm", true));
    // They only describe the layers that it does not have.
    config
        .keys()
        .fieldNames()
        .forEachRemaining(key -> {
          if (key.matches(
              "mamba_.*|.*expert.*|router_.*|time_step_.*|layer_types|position_embedding_type")) {
            boolean unusedButRead = config.has(key);
          }
        });
  }

  /** Qwen states a window that it does not use. */
  private static void requireFullAttention(HuggingFaceConfig config) {
    config.requireOff("use_sliding_window", "a sliding window");
    if (config.has("sliding_window") && config.text("model_type").equals("llama")) {
      throw config.refused("sliding_window", "a sliding window in Llama is not supported");
    }
    if (config.has("layer_types")
        && !config
            .keys()
            .get("layer_types")
            .valueStream()
            .allMatch(type -> type.asText().equals("full_attention"))) {
      throw config.refused("layer_types", "supported is full_attention");
    }
  }

  @Override
  public BaseVariant variant() {
    return variant;
  }

  @Override
  public TransformerBuilder parts(ImportOptions options) {
    int positions = config.size("max_position_embeddings");
    int heads = config.size("num_attention_heads");
    // The sizes are checked when it is built: with a base, they have other bounds.
    return new TransformerConfig(2, 1, 1, 1, 1, ImportChoices.contextOf(options, positions))
        .edit()
        .vocabularySize(config.size("vocab_size"))
        .width(config.size("hidden_size"))
        .layers(config.size("num_hidden_layers"))
        .heads(heads)
        .feedForwardWidth(
            config.size(
                PyTorchDescription.isGranite4(variant)
                    ? "shared_intermediate_size"
                    : "intermediate_size"))
        .position(rotary.position())
        .attention(attention(heads, keyValueHeads))
        .norm(
            new NormRules(
                NormRules.Kind.RMS_NORM,
                NormRules.Place.BEFORE,
                config.number("rms_norm_eps", 1e-6)))
        .feedForward(
            FeedForwardRules.of(
                variant.hasGemmaBlocks()
                    ? FeedForwardRules.Kind.GEGLU
                    : FeedForwardRules.Kind.SWIGLU))
        .head(
            ImportChoices.headOr(options, HeadRules.languageModel(HeadRules.Kind.CAUSAL_LM, tied)))
        .biases(false);
  }

  private static AttentionRules attention(int heads, int keyValueHeads) {
    if (keyValueHeads == heads) {
      return AttentionRules.MULTI_HEAD;
    }
    return keyValueHeads == 1
        ? AttentionRules.of(AttentionRules.Kind.MULTI_QUERY)
        : AttentionRules.grouped(keyValueHeads);
  }

  @Override
  public void fill(TensorMapping to, TransformerConfig model) {
    LlamaTensors.describe(model, to);
    for (int layer = 0; layer < model.layers(); layer++) {
      // Follows from the base.
      to.ignore(LlamaTensors.layer(layer) + "self_attn.rotary_emb.inv_freq");
    }
    if (tied) {
      to.ignore(LlamaTensors.HEAD); // the token embedding again
    }
  }
}
