package io.tributary.client.data.formats;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.parquet.column.ColumnDescriptor;
import org.apache.parquet.format.FieldRepetitionType;
import org.apache.parquet.format.SchemaElement;

/**
 * A node of a Parquet file's schema. Each leaf is stored as a column of its own.
 *
 * @param definition the definition level from which it is present
 * @param repetition how many lists it lies in
 * @param chunk the number of its first leaf among all leaves
 */
record ParquetField(
    SchemaElement element,
    List<String> path,
    int definition,
    int repetition,
    int chunk,
    List<ParquetField> children) {

  /** The top-level fields of a schema, which is stored depth first. */
  static List<ParquetField> of(List<SchemaElement> schema) {
    Iterator<SchemaElement> rest = schema.iterator();
    return read(rest.next(), rest, List.of(), 0, 0, 0).children();
  }

  private static ParquetField read(
      SchemaElement element,
      Iterator<SchemaElement> rest,
      List<String> path,
      int definition,
      int repetition,
      int chunk) {
    FormatLimits.atMost(path.size(), FormatLimits.MAX_DEPTH, "levels of nesting");
    List<ParquetField> children = new ArrayList<>();
    int next = chunk;
    for (int i = 0; i < element.getNum_children(); i++) {
      SchemaElement child = rest.next();
      FieldRepetitionType kind = child.getRepetition_type();
      children.add(
          read(
              child,
              rest,
              Stream.concat(path.stream(), Stream.of(child.getName())).toList(),
              definition + (kind == FieldRepetitionType.REQUIRED ? 0 : 1),
              repetition + (kind == FieldRepetitionType.REPEATED ? 1 : 0),
              next));
      next += (int) children.get(i).leaves().count();
    }
    return new ParquetField(element, path, definition, repetition, chunk, children);
  }

  String name() {
    return String.join(".", path);
  }

  Stream<ParquetField> leaves() {
    return children.isEmpty() ? Stream.of(this) : children.stream().flatMap(ParquetField::leaves);
  }

  boolean isRepeated() {
    return element.getRepetition_type() == FieldRepetitionType.REPEATED;
  }

  /** Whether it is the group around the entries of a list or map. */
  boolean isCollection() {
    return children.size() == 1
        && children.get(0).isRepeated()
        && (element.isSetConverted_type() || element.isSetLogicalType());
  }

  boolean isMap() {
    return String.valueOf(element.getConverted_type()).startsWith("MAP")
        || (element.isSetLogicalType() && element.getLogicalType().isSetMAP());
  }

  /** Of a leaf. */
  ColumnDescriptor descriptor() {
    return new ColumnDescriptor(
        path.toArray(String[]::new), ParquetValues.type(element), repetition, definition);
  }
}
