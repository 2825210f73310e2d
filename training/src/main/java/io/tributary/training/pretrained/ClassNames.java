package io.tributary.training.pretrained;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.store.Json;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** A classifier's classes in a {@code config.json}: {@code id2label} and {@code label2id}. */
public final class ClassNames {
  private ClassNames() {}

  /** Both keys for a head of so many classes; {@code names} is null if they have none. */
  public static Map<String, JsonNode> keys(List<String> names, int count) {
    ObjectNode byId = Json.MAPPER.createObjectNode();
    ObjectNode byName = Json.MAPPER.createObjectNode();
    for (int id = 0; id < count; id++) {
      String name = names == null ? placeholder(id) : names.get(id);
      byId.put(Integer.toString(id), name);
      byName.put(name, id);
    }
    return new TreeMap<>(Map.of("id2label", byId, "label2id", byName));
  }

  /** The names in the order of the logits, with transformers' placeholder for a missing one. */
  static List<String> of(HuggingFaceConfig config, int count) {
    return IntStream.range(0, count)
        .mapToObj(id -> config.group("id2label").text(Integer.toString(id), placeholder(id)))
        .toList();
  }

  /** The same, unless all are placeholders. Names that do not fit the head are refused. */
  static Optional<List<String>> stated(HuggingFaceConfig config, int count) {
    List<String> names = of(config, count);
    if (IntStream.range(0, count).allMatch(id -> names.get(id).equals(placeholder(id)))) {
      return Optional.empty();
    }
    if (Set.copyOf(names).size() != count
        || !keys(names, count).get("id2label").equals(config.group("id2label").node())) {
      throw config.refused(
          "id2label", "the head needs a name of its own for each id from 0 to " + (count - 1));
    }
    return Optional.of(names);
  }

  static String placeholder(int id) {
    return "LABEL_" + id;
  }
}
