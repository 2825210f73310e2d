package io.tributary.training.pretrained.checkpoint;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.RotaryBands;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import java.util.Map;
import java.util.Set;

/**
 * Rotary positions in a {@code config.json}: {@code rope_theta} and {@code rope_scaling} of
 * transformers 4, or {@code rope_parameters} of transformers 5.
 *
 * @param bands null but for Llama 3
 */
record RotaryKeys(PositionRules position, RotaryBands bands) {
  private static final String ORIGINAL = "original_max_position_embeddings";
  private static final String PARTIAL = "partial_rotary_factor";
  private static final Set<String> KNOWN =
      Set.of(
          "rope_type",
          "type",
          "rope_theta",
          "factor",
          "low_freq_factor",
          "high_freq_factor",
          ORIGINAL,
          PARTIAL);

  /** Where a file has both spellings, they rank as in transformers. */
  static RotaryKeys of(HuggingFaceConfig config, double usualBase) {
    HuggingFaceConfig.Group older = config.group("rope_scaling");
    HuggingFaceConfig.Group newer = config.group("rope_parameters");
    return checked(
        config, older.node().isEmpty() ? newer : older, config.number("rope_theta", usualBase));
  }

  /** Those of Gemma 3's layers without a window. */
  static RotaryKeys ofGemma(HuggingFaceConfig config, double usualBase) {
    HuggingFaceConfig.Group older = config.group("rope_scaling");
    if (older.node().isEmpty()) {
      return checked(
          config, ofLayers(config, "full_attention"), config.number("rope_theta", usualBase));
    }
    config.requireAbsent("rope_parameters", "setting rope_scaling too");
    if (!older.node().has("rope_type")) { // in this family, transformers 5 ignores the key type
      throw older.refused("rope_type", "Gemma 3 needs it");
    }
    return of(config, usualBase);
  }

  static double localBaseOfGemma(HuggingFaceConfig config) {
    HuggingFaceConfig.Group rope = ofLayers(config, "sliding_attention");
    RotaryKeys keys = checked(config, rope, config.number("rope_local_base_freq", 10_000));
    if (keys.bands != null || keys.position.scaling() != PositionRules.Scaling.NONE) {
      throw rope.refused("rope_type", "supported is default");
    }
    return keys.position.base();
  }

  private static HuggingFaceConfig.Group ofLayers(HuggingFaceConfig config, String type) {
    JsonNode all = config.group("rope_parameters").node();
    if (!all.valueStream().allMatch(JsonNode::isObject)) {
      throw config.refused("rope_parameters", "a group for each type of layer is needed");
    }
    return new HuggingFaceConfig.Group(config, "rope_parameters." + type, all.path(type));
  }

  private static RotaryKeys checked(
      HuggingFaceConfig config, HuggingFaceConfig.Group rope, double outerBase) {
    RotaryKeys keys = read(config, rope, rope.number("rope_theta", outerBase));
    if (rope.number(PARTIAL, config.number(PARTIAL, 1)) != 1) {
      String why = "heads turned in part are not supported";
      throw rope.node().has(PARTIAL) ? rope.refused(PARTIAL, why) : config.refused(PARTIAL, why);
    }
    for (Map.Entry<String, JsonNode> key : rope.node().properties()) {
      if (!KNOWN.contains(key.getKey()) && !key.getValue().isNull()) {
        throw rope.refused(key.getKey(), UnknownKeys.WHY);
      }
    }
    return keys;
  }

  private static RotaryKeys read(
      HuggingFaceConfig config, HuggingFaceConfig.Group rope, double base) {
    double original =
        config.number(ORIGINAL, rope.number(ORIGINAL, config.size("max_position_embeddings")));
    PositionRules plain = PositionRules.rotary(base, PositionRules.Scaling.NONE, null);
    String key = rope.node().hasNonNull("rope_type") ? "rope_type" : "type";
    return switch (rope.text(key, "default")) {
      case "default" -> new RotaryKeys(plain, null);
      case "linear" ->
          new RotaryKeys(
              PositionRules.rotary(base, PositionRules.Scaling.LINEAR, rope.number("factor", 1)),
              null);
      case "llama3" ->
          new RotaryKeys(
              plain,
              new RotaryBands(
                  needed(rope, "factor"),
                  needed(rope, "low_freq_factor"),
                  needed(rope, "high_freq_factor"),
                  (int) original));
      default -> throw rope.refused(key, "supported are default, linear and llama3");
    };
  }

  private static double needed(HuggingFaceConfig.Group rope, String key) {
    if (!rope.node().hasNonNull(key)) {
      throw rope.refused(key, "llama3 needs it");
    }
    return rope.number(key, 0);
  }
}
