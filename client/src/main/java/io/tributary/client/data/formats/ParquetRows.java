package io.tributary.client.data.formats;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.parquet.column.ColumnDescriptor;
import org.apache.parquet.column.ColumnReader;
import org.apache.parquet.column.impl.ColumnReaderImpl;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.FieldRepetitionType;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.RowGroup;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Util;
import org.apache.parquet.io.api.PrimitiveConverter;

/**
 * The rows of a Parquet file. Apache Parquet decodes metadata and values; its own reader of files
 * is not used, because it needs Hadoop. A struct's fields are columns, lists and maps are left out.
 */
final class ParquetRows implements TypedRows {
  private static final int MAGIC = 0x31524150;
  private static final int TAIL_BYTES = 8;

  /** Heap that one byte of metadata takes once it is parsed. */
  private static final int METADATA_GROWTH = 8;

  /** Nothing is converted: values are taken from the readers. */
  private static final PrimitiveConverter NO_CONVERTER = new PrimitiveConverter() {};

  private record Column(
      String name, int chunk, ColumnDescriptor descriptor, Function<ColumnReader, Object> value) {}

  private final FileChannel file;
  private final Iterator<RowGroup> groups;
  private final List<Column> columns = new ArrayList<>();
  private final Set<String> leftOut = new LinkedHashSet<>();
  private final List<ColumnReader> readers = new ArrayList<>();
  private int chunks;
  private long rowsLeft;

  private ParquetRows(FileChannel file) throws IOException {
    this.file = file;
    FileMetaData metadata = metadata(file);
    groups = metadata.getRow_groups().iterator();
    Iterator<SchemaElement> schema = metadata.getSchema().iterator();
    for (int i = schema.next().getNum_children(); i > 0; i--) {
      field(schema, List.of(), 0, false);
    }
    if (columns.isEmpty()) {
      throw new RefusedTableException(
          "the Parquet file has only lists and maps: give each value a column of its own");
    }
    long unpacked =
        metadata.getRow_groups().stream()
            .flatMap(group -> group.getColumns().stream())
            .mapToLong(chunk -> chunk.getMeta_data().getTotal_uncompressed_size())
            .reduce(0, Math::addExact);
    FormatLimits.atMost(unpacked, FormatLimits.MAX_UNPACKED_BYTES, "unpacked bytes");
    long rows = metadata.getRow_groups().stream().mapToLong(RowGroup::getNum_rows).sum();
    if (rows != metadata.getNum_rows()) {
      throw new IOException("its row groups do not add up");
    }
    // A run of equal values takes no room, so bytes alone bound nothing.
    FormatLimits.atMost(
        Math.multiplyExact(rows, columns.size()), FormatLimits.MAX_UNPACKED_BYTES / 2, "cells");
  }

  static TypedRows open(Path path) throws IOException {
    FileChannel file = FileChannel.open(path);
    return GuardedRows.owning(file, () -> new ParquetRows(file));
  }

  private static FileMetaData metadata(FileChannel file) throws IOException {
    long end = file.size() - TAIL_BYTES;
    ByteBuffer tail =
        ByteBuffer.wrap(Channels.newInputStream(file.position(end)).readNBytes(TAIL_BYTES))
            .order(ByteOrder.LITTLE_ENDIAN);
    int length = tail.getInt();
    if (tail.getInt() != MAGIC || length <= 0 || length > end) {
      throw new EOFException();
    }
    new FormatLimits().hold((long) length * METADATA_GROWTH, "the descriptions of its columns");
    FileMetaData metadata =
        Util.readFileMetaData(
            new BufferedInputStream(Channels.newInputStream(file.position(end - length))));
    if (metadata.isSetEncryption_algorithm()) {
      throw new RefusedTableException(FileKind.ENCRYPTED_PARQUET.advice());
    }
    return metadata;
  }

  private void field(
      Iterator<SchemaElement> schema, List<String> parent, int parentLevel, boolean inList) {
    SchemaElement field = schema.next();
    List<String> path = Stream.concat(parent.stream(), Stream.of(field.getName())).toList();
    FormatLimits.atMost(path.size(), FormatLimits.MAX_DEPTH, "levels of nesting");
    int level = parentLevel + (field.getRepetition_type() == FieldRepetitionType.REQUIRED ? 0 : 1);
    boolean repeated = inList || field.getRepetition_type() == FieldRepetitionType.REPEATED;
    if (repeated && !inList) {
      leftOut.add(String.join(".", parent.isEmpty() ? path : parent));
    }
    for (int i = 0; i < field.getNum_children(); i++) {
      field(schema, path, level, repeated);
    }
    if (field.getNum_children() == 0) {
      if (!repeated && !field.getName().matches("__index_level_\\d+__")) { // pandas' row numbers
        columns.add(
            new Column(
                String.join(".", path),
                chunks,
                new ColumnDescriptor(
                    path.toArray(String[]::new), ParquetValues.type(field), 0, level),
                ParquetValues.of(field)));
      }
      chunks++;
    }
  }

  @Override
  public String description() {
    return "Parquet"
        + (leftOut.isEmpty()
            ? ""
            : " (lists and maps are not read: " + String.join(", ", leftOut) + ")");
  }

  @Override
  public Optional<List<String>> names() {
    return Optional.of(columns.stream().map(Column::name).toList());
  }

  @Override
  public Optional<Object[]> next() throws IOException {
    while (rowsLeft == 0) {
      if (!groups.hasNext()) {
        return Optional.empty();
      }
      begin(groups.next());
    }
    rowsLeft--;
    Object[] values = new Object[columns.size()];
    for (int i = 0; i < values.length; i++) {
      ColumnReader reader = readers.get(i);
      if (reader.getCurrentDefinitionLevel()
          == columns.get(i).descriptor().getMaxDefinitionLevel()) {
        values[i] = columns.get(i).value().apply(reader);
      }
      reader.consume();
    }
    return Optional.of(values);
  }

  private void begin(RowGroup group) throws IOException {
    readers.clear();
    rowsLeft = group.getNum_rows();
    if (rowsLeft == 0) {
      return;
    }
    FormatLimits limits = new FormatLimits();
    for (Column column : columns) {
      ColumnChunk chunk = group.getColumns().get(column.chunk());
      if (chunk.getMeta_data().getNum_values() != rowsLeft) {
        throw new IOException("a column has not one value for each row");
      }
      readers.add(
          new ColumnReaderImpl(
              column.descriptor(),
              new ParquetPages(file, chunk.getMeta_data(), limits),
              NO_CONVERTER,
              null));
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
