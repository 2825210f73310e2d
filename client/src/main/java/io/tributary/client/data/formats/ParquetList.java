package io.tributary.client.data.formats;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.apache.parquet.column.ColumnReader;

/**
 * Puts the lists of one column and row group together from its leaves, by their repetition and
 * definition levels.
 */
final class ParquetList {

  /** What an entry counts towards the bound of a cell, beside its characters. */
  private static final int ENTRY_BYTES = 8;

  private static final class Leaf {
    final ColumnReader reader;
    final Function<ColumnReader, Object> value;
    long left;

    Leaf(ParquetField field, ColumnReader reader, long count) {
      this.reader = reader;
      this.value = ParquetValues.of(field.element());
      this.left = count;
    }
  }

  private final ParquetField root;
  private final JsonNode classNames;
  private final List<Leaf> leaves;
  private long bytes; // of the current row

  /**
   * Begins at the first row.
   *
   * @param classNames what the whole numbers in the list stand for; empty if they are just numbers
   * @param counts how many values a leaf has, missing ones too
   */
  ParquetList(
      ParquetField root,
      JsonNode classNames,
      Function<ParquetField, ColumnReader> readers,
      ToLongFunction<ParquetField> counts) {
    this.root = root;
    this.classNames = classNames;
    this.leaves =
        root.leaves()
            .map(leaf -> new Leaf(leaf, readers.apply(leaf), counts.applyAsLong(leaf)))
            .toList();
  }

  /** The next row's list, or JSON's null. */
  JsonNode next(boolean last) throws IOException {
    bytes = 0;
    JsonNode list = read(root, 0);
    if (last && leaves.stream().anyMatch(leaf -> leaf.left > 0)) {
      throw new IOException("a column has values beyond its rows");
    }
    return list;
  }

  /** All leaves of the field must stand at a value of this repetition level. */
  private JsonNode read(ParquetField field, int repetition) throws IOException {
    Leaf first = firstLeaf(field);
    if (first.reader.getCurrentDefinitionLevel() < field.definition()) {
      for (ParquetField leaf : field.leaves().toList()) {
        if (firstLeaf(leaf).reader.getCurrentDefinitionLevel() >= field.definition()) {
          throw new IOException("the columns of a list disagree");
        }
        consume(firstLeaf(leaf), repetition);
      }
      return field.isRepeated() ? Json.MAPPER.createArrayNode() : NullNode.getInstance();
    }
    if (!field.isRepeated()) {
      return present(field, repetition);
    }
    ArrayNode entries = Json.MAPPER.createArrayNode().add(present(field, repetition));
    while (first.left > 0 && first.reader.getCurrentRepetitionLevel() == field.repetition()) {
      entries.add(present(field, field.repetition()));
    }
    return entries;
  }

  private JsonNode present(ParquetField field, int repetition) throws IOException {
    if (field.children().isEmpty()) {
      Leaf leaf = firstLeaf(field);
      JsonNode value = scalar(leaf.value.apply(leaf.reader));
      consume(leaf, repetition);
      return value;
    }
    if (field.isCollection()) {
      return unwrapped(field, read(field.children().get(0), repetition));
    }
    ObjectNode struct = Json.MAPPER.createObjectNode();
    for (ParquetField child : field.children()) {
      struct.set(child.element().getName(), read(child, repetition));
    }
    return struct;
  }

  /**
   * Each entry is stored in a group of its own, except by old writers, which the format knows by
   * these names.
   */
  private static JsonNode unwrapped(ParquetField collection, JsonNode entries) {
    ParquetField entry = collection.children().get(0);
    List<String> keys = entry.children().stream().map(child -> child.element().getName()).toList();
    if (collection.isMap() && keys.size() == 2) {
      ObjectNode map = Json.MAPPER.createObjectNode();
      entries.forEach(pair -> map.set(pair.path(keys.get(0)).asText(), pair.path(keys.get(1))));
      return map;
    }
    String name = entry.element().getName();
    if (keys.size() != 1
        || entry.children().get(0).isRepeated()
        || name.equals("array")
        || name.equals(collection.element().getName() + "_tuple")) {
      return entries;
    }
    return Json.MAPPER
        .createArrayNode()
        .addAll(entries.valueStream().map(group -> group.path(keys.get(0))).toList());
  }

  private JsonNode scalar(Object value) {
    if (value instanceof Long whole && whole.longValue() == whole.intValue()) {
      return classNames.has(whole.intValue())
          ? classNames.get(whole.intValue())
          : IntNode.valueOf(whole.intValue());
    }
    if (value instanceof Number || value instanceof Boolean) {
      return Json.MAPPER.valueToTree(value);
    }
    String text = value.toString();
    bytes += text.length();
    return TextNode.valueOf(text);
  }

  private Leaf firstLeaf(ParquetField field) {
    return leaves.get(field.chunk() - root.chunk());
  }

  private void consume(Leaf leaf, int repetition) throws IOException {
    if (leaf.left-- <= 0 || leaf.reader.getCurrentRepetitionLevel() != repetition) {
      throw new IOException("the columns of a list disagree");
    }
    bytes += ENTRY_BYTES;
    FormatLimits.atMost(bytes, FormatLimits.MAX_ROW_BYTES, "bytes in one cell");
    leaf.reader.consume();
  }
}
