package io.tributary.common.config;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Reads the keys that YAML states for a record, without making the record. */
public final class YamlTree {
  private YamlTree() {}

  /**
   * A tree in which each value that the record takes as a text is as it was written. In a plain
   * tree, {@code 01} is 1, {@code 1.10} is 1.1 and {@code no} is false.
   *
   * @param path the keys under which the YAML stands in the record; none for all of it
   */
  public static JsonNode read(byte[] yaml, String source, Class<?> record, String... path) {
    JsonNode tree = ConfigReader.readYamlText(yaml, JsonNode.class, source);
    JavaType type = ConfigReader.YAML.constructType(record);
    for (String key : path) {
      type = typeOf(type, key);
    }
    try (JsonParser parser = ConfigReader.YAML.createParser(yaml)) {
      return withTexts(tree, type, parser);
    } catch (IOException e) {
      throw new UncheckedIOException(e); // it was parsed just now
    }
  }

  /** Walks the tree and its tokens in step. */
  private static JsonNode withTexts(JsonNode node, JavaType type, JsonParser parser)
      throws IOException {
    parser.nextToken();
    if (node instanceof ObjectNode group) {
      for (String key = parser.nextFieldName(); key != null; key = parser.nextFieldName()) {
        JavaType member = typeOf(type, key);
        if (member == null && type != null && type.isRecordType() && group.get(key).isArray()) {
          // A list that the record lacks is a short form with names, such as data.entities.
          member = ConfigReader.YAML.constructType(String[].class);
        }
        group.set(key, withTexts(group.get(key), member, parser));
      }
    } else if (node instanceof ArrayNode list) {
      for (int i = 0; i < list.size(); i++) {
        list.set(i, withTexts(list.get(i), typeOf(type, ""), parser));
      }
      parser.nextToken();
    } else if (type != null && type.hasRawClass(String.class) && !node.isNull()) {
      return TextNode.valueOf(parser.getText());
    }
    return node;
  }

  /** Null for an unknown key. */
  private static JavaType typeOf(JavaType group, String key) {
    if (group == null) {
      return null;
    }
    return group.isRecordType()
        ? ConfigReader.keysOf(ConfigReader.YAML, group).get(key)
        : group.getContentType();
  }
}
