package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.BlockTensors;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerBuilder;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.mapping.TensorMapping;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.TensorFile;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * ModernBERT (Warner et al., 2024): rotary positions, GeGLU, no biases, and local attention in most
 * layers.
 */
@NullMarked
final class ModernBertKind implements ModelKind {
  private static final String GLOBAL = "full_attention";
  private static final String LOCAL = "sliding_attention";

  private final HuggingFaceConfig config;
  private final String prefix;
  private final BaseVariant variant;

  public ModernBertKind(HuggingFaceConfig config, TensorFile file) {
    this.config = config;
    this.prefix = Families.prefixIn(Checkpoint.Family.MODERNBERT, file);
    for (String key : List.of("attention_bias", "mlp_bias", "norm_bias", "classifier_bias")) {
      config.requireOff(key, "a ModernBERT with biases");
    }
    config.choice("hidden_activation", "gelu", Map.of("gelu", true));
    // This counts in a checkpoint without a head too, since transformers builds the new head by it.
    boolean siluHead =
        config.choice(
            "classifier_activation", "gelu", Map.of("gelu", false, "silu", true, "swish", true));
    if (!config.flag("decoder_bias", true)) {
      throw config.refused("decoder_bias", "an output layer without a bias is not supported");
    }
    config.requireAbsent("rope_scaling", "scaling the positions of ModernBERT");
    config.requireAbsent("quantization_config", "a quantized model");
    // Published files have these keys, which change no logit in transformers.
    boolean refusedEarlier =
        config.has("position_embedding_type")
            && !config.text("position_embedding_type").matches("absolute|sans_pos");
    boolean unusedSparse = config.flag("sparse_prediction", false);
    double unusedIndex = config.number("sparse_pred_ignore_index", 0);
    this.variant =
        new BaseVariant(
            false,
            false,
            null,
            null,
            null,
            false,
            null,
            new BaseVariant.ModernBert(
                config.size("global_attn_every_n_layers", 3),
                config.size("local_attention", 128) / 2,
                rotaryBase(LOCAL, "local_rope_theta", 10_000),
                config.choice("classifier_pooling", "cls", Map.of("cls", false, "mean", true)),
                (siluHead || refusedEarlier) ? siluHead : null),
            null);
    requireRegularLayers();
  }

  private void requireRegularLayers() {
    for (int layer = 0;
        config.has("layer_types") && layer < config.size("num_hidden_layers");
        layer++) {
      if (!config
          .keys()
          .path("layer_types")
          .path(layer)
          .asText()
          .equals(variant.attendsLocally(layer) ? LOCAL : GLOBAL)) {
        throw config.refused("layer_types", "supported is the order of global_attn_every_n_layers");
      }
    }
  }

  /** The key of transformers 5 ranks before that of transformers 4. */
  private double rotaryBase(String layerType, String olderKey, double otherwise) {
    HuggingFaceConfig.Group rope =
        new HuggingFaceConfig.Group(
            config,
            "rope_parameters." + layerType,
            config.group("rope_parameters").node().path(layerType));
    if (!rope.text("rope_type", rope.text("type", "default")).equals("default")) {
      throw rope.refused("rope_type", "supported is default");
    }
    if (config.keys().path(olderKey).isNull()) {
      throw config.refused(olderKey, "it must be a number");
    }
    return rope.number("rope_theta", config.number(olderKey, otherwise));
  }

  @Override
  public BaseVariant variant() {
    return variant;
  }

  @Override
  public TransformerBuilder parts(ImportOptions options) {
    return new TransformerConfig(
            2, 1, 1, 1, 1, ImportChoices.contextOf(options, config.size("max_position_embeddings")))
        .edit()
        .vocabularySize(config.size("vocab_size"))
        .width(config.size("hidden_size"))
        .layers(config.size("num_hidden_layers"))
        .heads(config.size("num_attention_heads"))
        .feedForwardWidth(config.size("intermediate_size"))
        .stack(Stack.ENCODER)
        .position(
            PositionRules.rotary(
                rotaryBase(GLOBAL, "global_rope_theta", 160_000), PositionRules.Scaling.NONE, null))
        .norm(
            new NormRules(
                NormRules.Kind.LAYER_NORM, NormRules.Place.BEFORE, config.number("norm_eps", 1e-5)))
        .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.GEGLU))
        .head(
            ImportChoices.headOr(options, HeadRules.languageModel(HeadRules.Kind.MASKED_LM, true)))
        .biases(false);
  }

  @Override
  public void fill(TensorMapping to, TransformerConfig model) {
    to.matrix(prefix + "embeddings.tok_embeddings.weight", ModelTensors.TOKEN_EMBEDDING, false);
    to.vector(prefix + "embeddings.norm.weight", ModelTensors.gain(ModelTensors.EMBEDDING_NORM));
    for (int layer = 0; layer < model.layers(); layer++) {
      String from = prefix + "layers." + layer + ".";
      BlockTensors names = ModelTensors.layer(layer);
      if (layer > 0) {
        to.vector(from + "attn_norm.weight", ModelTensors.gain(names.attentionNorm()));
      }
      to.matrix(from + "attn.Wqkv.weight", ModelTensors.weight(names.attentionInput()), true);
      to.matrix(from + "attn.Wo.weight", ModelTensors.weight(names.attentionOutput()), true);
      to.vector(from + "mlp_norm.weight", ModelTensors.gain(names.feedForwardNorm()));
      to.matrix(from + "mlp.Wi.weight", ModelTensors.weight(names.feedForwardInput()), true);
      to.matrix(from + "mlp.Wo.weight", ModelTensors.weight(names.feedForwardOutput()), true);
    }
    to.vector(prefix + "final_norm.weight", ModelTensors.gain(ModelTensors.FINAL_NORM));
  }
}
