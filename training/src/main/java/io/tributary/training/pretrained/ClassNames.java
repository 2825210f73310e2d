package io.tributary.training.pretrained;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.store.Json;
import io.tributary.training.pretrained.checkpoint.StatedClasses;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A classifier's classes in a {@code config.json}: {@code id2label} and {@code label2id}. */
public final class ClassNames {
  private ClassNames() {}

  /** Both keys for a head of so many classes; {@code names} is null if they have none. */
  public static Map<String, JsonNode> keys(List<String> names, int count) {
    ObjectNode byId = Json.MAPPER.createObjectNode();
    ObjectNode byName = Json.MAPPER.createObjectNode();
    for (int id = 0; id < count; id++) {
      String name = names == null ? StatedClasses.placeholder(id) : names.get(id);
      byId.put(Integer.toString(id), name);
      byName.put(name, id);
    }
    return new TreeMap<>(Map.of("id2label", byId, "label2id", byName));
  }
}
