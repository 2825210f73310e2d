package io.tributary.training.pretrained.checkpoint;

import io.tributary.training.pretrained.checkpoint.Checkpoint.Family;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.TensorFile;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds a checkpoint's family, and says what several families have in common. */
public final class Families {

  private static final Map<String, Family> FAMILIES =
      Stream.concat(
              Stream.of(Family.values()).map(each -> Map.entry(each.modelType(), each)),
              Stream.of(LlamaRelative.values())
                  .map(each -> Map.entry(each.modelType(), Family.LLAMA)))
          .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));

  private Families() {}

  public static boolean isNative(HuggingFaceConfig config) {
    return FAMILIES.containsKey(config.text("model_type")) && !LlamaRelative.isHybrid(config);
  }

  public static Family of(HuggingFaceConfig config) {
    return config.choice("model_type", "", FAMILIES);
  }

  public static boolean isEncoder(Family family) {
    return family != Family.GPT2 && !isLikeLlama(family);
  }

  public static boolean readsImages(Family family) {
    return family == Family.VIT || family == Family.DINOV2;
  }

  public static boolean isLikeLlama(Family family) {
    return family == Family.LLAMA || family == Family.QWEN2 || family == Family.QWEN3;
  }

  /** Where the backbone's names begin; a model that was saved without a head has no prefix. */
  public static String prefixIn(Family family, TensorFile file) {
    String prefix = family.inClass("");
    return file.tensors().keySet().stream().anyMatch(name -> name.startsWith(prefix)) ? prefix : "";
  }
}
