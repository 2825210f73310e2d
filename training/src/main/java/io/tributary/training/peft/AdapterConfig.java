package io.tributary.training.peft;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.WeightFormat;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An {@code adapter_config.json} whose adapter is known to be a plain change of its base's weights.
 */
public final class AdapterConfig {
  static final String FILE = "adapter_config.json";
  static final String ADVICE = "merge it with merge_and_unload of PEFT, and name the saved model";
  private static final String BASE = "base_model_name_or_path";

  /** Keys that are applied here, that the tensors show anyway, or that matter only in training. */
  private static final Set<String> KNOWN =
      Set.of(
          BASE,
          "revision",
          "peft_type",
          "peft_version",
          "task_type",
          "auto_mapping",
          "inference_mode",
          "r",
          "rank_pattern",
          "lora_alpha",
          "alpha_pattern",
          "use_rslora",
          "use_dora",
          "lora_dropout",
          "bias",
          "fan_in_fan_out",
          "init_lora_weights",
          "target_modules",
          "exclude_modules",
          "layers_to_transform",
          "layers_pattern",
          "modules_to_save",
          "trainable_token_indices",
          "eva_config",
          "megatron_core",
          "qalora_group_size",
          "runtime_config");

  /** The other initializations, such as PiSSA, also change the base. */
  private static final Set<String> PLAIN_STARTS =
      Set.of("true", "false", "gaussian", "eva", "orthogonal");

  private final Path directory;
  private final HuggingFaceConfig config;

  /** Reads that of a directory, and refuses by its key what cannot be merged. */
  public AdapterConfig(Path directory) {
    this.directory = directory;
    this.config = HuggingFaceConfig.read(directory.resolve(FILE));
    if (!config.text("peft_type").equals("LORA")) {
      throw config.refused("peft_type", "only LORA is merged here: " + ADVICE);
    }
    config
        .keys()
        .forEachEntry((key, value) -> {
          boolean off =
              value.isNull()
                  || (value.isBoolean() && !value.asBoolean())
                  || (value.isContainerNode() && value.isEmpty());
          if (!off
              && !KNOWN.contains(key)
              && !(key.equals("layer_replication") && bringsItsBlock(directory))) {
            throw config.refused(key, "such an adapter is not merged here: " + ADVICE);
          }
        });
    if (!PLAIN_STARTS.contains(config.keys().path("init_lora_weights").asText("true"))) {
      throw config.refused(
          "init_lora_weights", "such an adapter belongs to a changed base: " + ADVICE);
    }
    if (!Set.of("", "CAUSAL_LM", "SEQ_2_SEQ_LM", "SEQ_CLS", "TOKEN_CLS", "FEATURE_EXTRACTION")
        .contains(task())) {
      throw config.refused("task_type", "no job has such a head: choose another adapter");
    }
    // A stranger's regular expression could take for ever.
    if (!config
        .keys()
        .path("alpha_pattern")
        .propertyStream()
        .allMatch(each -> each.getKey().matches("\\^?[\\w.]+") && each.getValue().isNumber())) {
      throw config.refused(
          "alpha_pattern", "only plain names of modules with numbers are read: " + ADVICE);
    }
    if (base().isBlank()) {
      throw refusedBase("an adapter needs its base: name it there");
    }
  }

  /** Our own adapters replicate only the block that pools, and hold all its tensors. */
  private static boolean bringsItsBlock(Path directory) {
    return Files.exists(directory.resolve(AdapterMerge.OWN_CONFIG));
  }

  /** Whether a directory holds an adapter, and no whole model beside it. */
  public static boolean isIn(Path directory) {
    return Files.exists(directory.resolve(FILE))
        && Stream.of("model.safetensors", "model.safetensors.index.json")
            .map(directory::resolve)
            .noneMatch(Files::exists);
  }

  /** The name or path of the model that it changes. */
  public String base() {
    return config.text(BASE);
  }

  /** The revision of that model on the hub. */
  public @Nullable String revision() {
    return config.has("revision") ? config.text("revision") : null;
  }

  /** The error for a base that cannot be used. */
  public RuntimeException refusedBase(String why) {
    return config.refused(BASE, why);
  }

  /** The file of its tensors, which may be missing. */
  Path weights() {
    return WeightFormat.find(path(""), WeightFormat::adapter);
  }

  Path path(String file) {
    return directory.resolve(file);
  }

  String task() {
    return config.has("task_type") ? config.text("task_type") : "";
  }

  boolean classifies() {
    return task().endsWith("_CLS");
  }

  boolean usesDora() {
    return config.flag("use_dora", false);
  }

  /** The factor of a module's B·A. */
  double scale(String module, int rank) {
    double alpha =
        config
            .keys()
            .path("alpha_pattern")
            .propertyStream()
            .filter(each -> names(each.getKey(), module))
            .mapToDouble(each -> each.getValue().asDouble())
            .findFirst()
            .orElse(config.number("lora_alpha", 8));
    return alpha / (config.flag("use_rslora", false) ? Math.sqrt(rank) : rank);
  }

  /** The tokens whose rows of a module were trained. */
  List<Integer> tokens(String module) {
    JsonNode stated = config.keys().path("trainable_token_indices");
    JsonNode ids =
        stated
            .propertyStream()
            .filter(each -> names(each.getKey(), module))
            .map(Map.Entry::getValue)
            .findFirst()
            .orElse(stated);
    return ids.valueStream().map(id -> id.asInt(-1)).toList();
  }

  private static boolean names(String key, String module) {
    return key.equals("^" + module) || ("." + module).endsWith("." + key);
  }
}
