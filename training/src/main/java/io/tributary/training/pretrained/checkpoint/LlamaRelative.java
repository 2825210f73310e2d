package io.tributary.training.pretrained.checkpoint;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.model.BaseVariant.Decoder;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.pretrained.checkpoint.Checkpoint.Family;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The model types that are Llama's decoder with a few options, and the defaults that transformers
 * gives their keys. Their {@link Family} is Llama.
 */
@NullMarked
public enum LlamaRelative {
  GEMMA3_TEXT("Gemma3", 1e6),
  MISTRAL("Mistral", 1e4),
  SMOLLM3("SmolLM3", 2e6),
  GRANITE("Granite", 1e4),
  /** Only its dense form, with attention in every layer and no experts. That is a Granite. */
  GRANITEMOEHYBRID("GraniteMoeHybrid", 1e4);

  private static final String WINDOW = "sliding_window";
  private static final int USUAL_WINDOW = 4096;

  private final String className;
  final double rotaryBase;

  LlamaRelative(String className, double rotaryBase) {
    this.className = className;
    this.rotaryBase = rotaryBase;
  }

  public static Optional<LlamaRelative> of(HuggingFaceConfig config) {
    return named(config.text("model_type"));
  }

  public static Optional<LlamaRelative> of(TransformerConfig model) {
    return Optional.ofNullable(model.variant().decoder()).flatMap(own -> named(own.type()));
  }

  private static Optional<LlamaRelative> named(String type) {
    return Stream.of(values()).filter(each -> each.modelType().equals(type)).findFirst();
  }

  private boolean isGranite() {
    return this == GRANITE || this == GRANITEMOEHYBRID;
  }

  /** Whether it is a Granite 4 that needs transformers: with Mamba, experts or no positions. */
  static boolean isHybrid(HuggingFaceConfig config) {
    JsonNode keys = config.keys();
    return of(config).equals(Optional.of(GRANITEMOEHYBRID))
        && !(keys.path("num_local_experts").asInt(1) == 0
            && keys.path("position_embedding_type").asText().equals("rope")
            && !keys.path("layer_types").isEmpty()
            && keys.get("layer_types")
                .valueStream()
                .allMatch(type -> type.asText().matches("(full_)?attention")));
  }

  String modelType() {
    return name().toLowerCase(Locale.ROOT);
  }

  public static boolean tiesByDefault(HuggingFaceConfig config) {
    return of(config).filter(own -> own == GEMMA3_TEXT || own == SMOLLM3).isPresent();
  }

  /** Whether transformers has a class with this head, which exports and PyTorch sites need. */
  public boolean hasHead(HeadRules.Kind head) {
    return isGranite()
        ? head.languageModel()
        : this != GEMMA3_TEXT || head != HeadRules.Kind.TOKEN_CLASSIFICATION;
  }

  /** The class of transformers with this head. */
  public String architecture(HeadRules head) {
    String name = this == GEMMA3_TEXT && !head.languageModel() ? "Gemma3Text" : className;
    return Family.LLAMA.architecture(head).replace("Llama", name);
  }

  public String tokenizerClass() {
    return this == GEMMA3_TEXT ? "GemmaTokenizer" : "PreTrainedTokenizerFast";
  }

  int usualKeyValueHeads(int heads) {
    return isGranite() ? heads : this == MISTRAL ? 8 : 4;
  }

  Decoder read(HuggingFaceConfig config) {
    return switch (this) {
      case GEMMA3_TEXT -> gemma(config);
      case MISTRAL -> {
        if (config.keys().has("layer_types")) { // transformers then takes it for a Ministral
          throw config.refused("layer_types", "types of layers in Mistral are not supported");
        }
        boolean full = config.keys().path(WINDOW).isNull();
        yield unscaled(full ? null : config.size(WINDOW, USUAL_WINDOW), null);
      }
      case SMOLLM3 -> {
        int interval = config.size("no_rope_layer_interval", 4);
        yield unscaled(null, period(config, "no_rope_layers", "1", "0", interval));
      }
      case GRANITE, GRANITEMOEHYBRID ->
          new Decoder(
              modelType(),
              null,
              null,
              null,
              null,
              config.number("attention_multiplier", 1),
              config.number("embedding_multiplier", 1),
              config.number("residual_multiplier", 1),
              config.number("logits_scaling", 1));
    };
  }

  private Decoder unscaled(@Nullable Integer window, @Nullable Integer unrotatedEvery) {
    return new Decoder(modelType(), window, null, null, unrotatedEvery, null, null, null, null);
  }

  private Decoder gemma(HuggingFaceConfig config) {
    config.requireOff("use_bidirectional_attention", "a Gemma that sees both ways");
    config.requireAbsent("attn_logit_softcapping", "soft-capping");
    config.requireAbsent("final_logit_softcapping", "soft-capping");
    int pattern = config.size("sliding_window_pattern", 6);
    return new Decoder(
        modelType(),
        config.size(WINDOW, USUAL_WINDOW),
        period(config, "layer_types", "sliding_attention", "full_attention", pattern),
        RotaryKeys.localBaseOfGemma(config),
        null,
        1 / Math.sqrt(config.number("query_pre_attn_scalar", 256)),
        Math.sqrt(config.size("hidden_size")),
        null,
        null);
  }

  /** Reads a list with an entry for each layer, in which the last of every n differs. Returns n. */
  private static int period(
      HuggingFaceConfig config, String key, String usual, String last, int otherwise) {
    if (!config.has(key)) {
      return otherwise;
    }
    List<String> layers = config.keys().get(key).valueStream().map(JsonNode::asText).toList();
    int period =
        layers.contains(last) ? layers.indexOf(last) + 1 : Math.max(otherwise, layers.size() + 1);
    if (layers.size() != config.size("num_hidden_layers")
        || !IntStream.range(0, layers.size())
            .allMatch(i -> layers.get(i).equals((i + 1) % period == 0 ? last : usual))) {
      throw config.refused(
          key, "supported is an entry for each layer, with " + last + " at equal intervals");
    }
    return period;
  }
}
