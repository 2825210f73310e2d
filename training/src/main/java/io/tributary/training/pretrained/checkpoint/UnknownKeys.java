package io.tributary.training.pretrained.checkpoint;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.stated.TextWindows;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Judges the keys of a {@code config.json} that nobody has read. Files are full of notes, and of
 * settings for training and generation, so not every such key can be refused: only one that is
 * switched on and is named after a part of the computation.
 */
public final class UnknownKeys {
  static final String WHY =
      "this key is not known here, and may change what the model computes: choose another model, or remove the key if it has no effect";

  private static final Pattern COMPUTES =
      Pattern.compile(
          "attention|attn|rope|rotary|alibi|position|norm|bias|scal(e|ing|ar)|multiplier|softcap"
              + "|softmax|window|expert|quant|compress|activation|residual|logit|embed|layer|sparse"
              + "|(^|_)(act|moe|mlp|ffn|qk|qkv|kv|mup|clip|heads?|gated?|swiglu|eps)(_|$)");

  /**
   * Those that only concern training, generation, speed or heads that are never built; and those
   * that the stored tensors already show.
   */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "(_|output_|summary_|pooler_|sbert_|unsloth|init).*|.*(drop|flash|implementation|grad|loss|freeze|token_id).*"
              + "|max_window_layers|reorder_and_upcast_attn|renormalize_logits|guidance_scale|num_logits_to_keep"
              + "|layerscale_value|apply_layernorm|hidden_act|layer_norm_eps|max_position_embeddings|num_attention_heads|num_hidden_layers");

  private UnknownKeys() {}

  /** To be called once the model's parts have been read. */
  public static void refuse(HuggingFaceConfig config) {
    for (Map.Entry<String, JsonNode> each : config.keys().properties()) {
      String key = each.getKey();
      if (!config.wasRead(key)
          && !key.equals(TextWindows.PREFIX_EXPORT_KEY)
          && isOn(each.getValue())
          && COMPUTES.matcher(key).find()
          && !HARMLESS.matcher(key).matches()) {
        throw config.refused(key, WHY);
      }
    }
  }

  private static boolean isOn(JsonNode value) {
    return value.isContainerNode()
        ? !value.isEmpty()
        : value.isBoolean() ? value.asBoolean() : !value.isNull();
  }
}
