package io.tributary.training.hub;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.store.Json;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.Modality;
import io.tributary.training.pretrained.formats.WeightFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Which files of a repository make a model. None of them is code. */
final class ModelFiles {
  static final String CONFIG = "config.json";

  static final String ADAPTER_CONFIG = "adapter_config.json";

  /** A model of images has this file in place of the tokenizer's files. */
  static final String PROCESSOR = "preprocessor_config.json";

  /** Beside an adapter that Tributary has exported. */
  static final String ADAPTED_CONFIG = "base_config.json";

  /** The last layer of some models of sentence-transformers. */
  static final String DENSE = "2_Dense/";

  static final List<String> OPTIONAL =
      List.of(
          "tokenizer.json",
          "tokenizer_config.json",
          "special_tokens_map.json",
          "added_tokens.json",
          "vocab.txt",
          "vocab.json",
          "merges.txt",
          "generation_config.json",
          "chat_template.jinja",
          "modules.json",
          "sentence_bert_config.json",
          "config_sentence_transformers.json",
          "1_Pooling/config.json",
          DENSE + CONFIG,
          HistoryFile.NAME);

  private static final int MOST_INDEX_BYTES = 8 << 20;
  private static final int MOST_SHARDS = 1_000;

  private ModelFiles() {}

  /** The files beside configuration and weights that a snapshot's model may have. */
  static List<String> optional(Path snapshot) {
    try {
      return Modality.of(HuggingFaceConfig.read(snapshot.resolve(CONFIG))) == Modality.IMAGES
          ? List.of(PROCESSOR, HistoryFile.NAME)
          : OPTIONAL;
    } catch (UserErrorException adapterOrRefusedLater) {
      return OPTIONAL;
    }
  }

  /** Whether a snapshot has its configuration and all its weights. */
  static boolean usable(Path snapshot) throws IOException {
    return usable(snapshot, WeightFormat.SAFETENSORS) || usable(snapshot, WeightFormat.PYTORCH);
  }

  /** The same with weights of one format. */
  static boolean usable(Path snapshot, WeightFormat format) throws IOException {
    Predicate<String> there = file -> Files.isRegularFile(snapshot.resolve(file));
    if (there.test(ADAPTER_CONFIG) && there.test(format.adapter())) {
      return true;
    }
    try {
      return there.test(CONFIG)
          && (there.test(format.whole())
              || (there.test(format.index()) && shards(snapshot, format).stream().allMatch(there)));
    } catch (HubException badIndex) {
      return false;
    }
  }

  /** The files that a snapshot's index names. They become paths, so only plain names pass. */
  static SortedSet<String> shards(Path snapshot, WeightFormat format)
      throws IOException, HubException {
    Path index = snapshot.resolve(format.index());
    if (Files.size(index) > MOST_INDEX_BYTES) {
      throw badIndex(format, "has more than " + MOST_INDEX_BYTES + " bytes");
    }
    SortedSet<String> shards = new TreeSet<>();
    try {
      Json.MAPPER
          .readTree(index.toFile())
          .path("weight_map")
          .forEach(shard -> shards.add(shard.asText()));
    } catch (JsonProcessingException e) {
      throw badIndex(format, "is not JSON");
    }
    if (shards.isEmpty() || shards.size() > MOST_SHARDS) {
      throw badIndex(
          format, "names %d shards but must name 1 to %d".formatted(shards.size(), MOST_SHARDS));
    }
    for (String shard : shards) {
      if (!format.isShard(shard)) {
        throw badIndex(
            format,
            "names '" + OneLine.of(shard) + "', which is not a plain NAME" + format.suffix());
      }
    }
    return shards;
  }

  static HubException badIndex(WeightFormat format, String how) {
    return HubException.invalid(
        "its " + format.index() + " " + how + ". Choose another model or revision");
  }
}
