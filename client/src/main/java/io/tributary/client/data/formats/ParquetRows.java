package io.tributary.client.data.formats;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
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
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.parquet.column.ColumnReader;
import org.apache.parquet.column.impl.ColumnReaderImpl;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.KeyValue;
import org.apache.parquet.format.RowGroup;
import org.apache.parquet.format.Util;
import org.apache.parquet.io.api.PrimitiveConverter;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a Parquet file. Apache Parquet decodes metadata and values; its own reader of files
 * is not used, because it needs Hadoop. A struct's fields are columns. Lists and maps are left out,
 * but for those that the caller names, which follow the other columns as JSON.
 */
final class ParquetRows implements TypedRows {
  private static final int MAGIC = 0x31524150;
  private static final int TAIL_BYTES = 8;

  /** Heap that one byte of metadata takes once it is parsed. */
  private static final int METADATA_GROWTH = 8;

  /** Nothing is converted: values are taken from the readers. */
  private static final PrimitiveConverter NO_CONVERTER = new PrimitiveConverter() {};

  private record Column(ParquetField field, Function<ColumnReader, Object> value) {}

  private final FileChannel file;
  private final Iterator<RowGroup> groups;
  private final List<Column> columns = new ArrayList<>();
  private final Set<String> leftOut = new LinkedHashSet<>();
  private final List<ColumnReader> readers = new ArrayList<>();
  private final List<ParquetField> lists = new ArrayList<>();
  private final List<ParquetList> listReaders = new ArrayList<>();
  private final JsonNode features;
  private long rowsLeft;

  private ParquetRows(FileChannel file, Predicate<String> wanted) throws IOException {
    this.file = file;
    FileMetaData metadata = metadata(file);
    groups = metadata.getRow_groups().iterator();
    ParquetField.of(metadata.getSchema()).forEach(field -> add(field, wanted));
    features = features(lists.isEmpty() ? null : metadata.getKey_value_metadata());
    if (columns.isEmpty() && lists.isEmpty()) {
      throw new RefusedTableException(
          "the Parquet file has only lists and maps: give each value a column of its own, or name the list of words or messages by data.text or data.chat");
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
    long cells =
        lists.stream()
            .flatMap(ParquetField::leaves)
            .flatMapToLong(leaf ->
                metadata.getRow_groups().stream()
                    .mapToLong(group -> chunk(group, leaf).getNum_values()))
            .reduce(Math.multiplyExact(rows, columns.size()), Math::addExact);
    FormatLimits.atMost(cells, FormatLimits.MAX_UNPACKED_BYTES / 2, "cells");
  }

  static TypedRows open(Path path, Predicate<String> lists) throws IOException {
    FileChannel file = FileChannel.open(path);
    return GuardedRows.owning(file, () -> new ParquetRows(file, lists));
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

  /** What Hugging Face's datasets has noted of the columns, such as the names of numbered tags. */
  private static JsonNode features(@Nullable List<KeyValue> notes) throws IOException {
    for (KeyValue note : notes == null ? List.<KeyValue>of() : notes) {
      if (note.getKey().equals("huggingface") && note.isSetValue()) {
        return Json.MAPPER.readTree(note.getValue()).at("/info/features");
      }
    }
    return Json.MAPPER.missingNode();
  }

  private void add(ParquetField field, Predicate<String> wanted) {
    if (field.isRepeated() || field.isCollection()) {
      if (wanted.test(field.name())) {
        lists.add(field);
      } else {
        leftOut.add(field.name());
      }
    } else if (!field.children().isEmpty()) {
      field.children().forEach(child -> add(child, wanted));
    } else if (!field.name().matches("__index_level_\\d+__")) { // pandas' row numbers
      columns.add(new Column(field, ParquetValues.of(field.element())));
    }
  }

  @Override
  public boolean hasLists() {
    return !lists.isEmpty();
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
    return Optional.of(
        Stream.concat(columns.stream().map(Column::field), lists.stream())
            .map(ParquetField::name)
            .toList());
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
    Object[] values = new Object[columns.size() + lists.size()];
    for (int i = 0; i < columns.size(); i++) {
      ColumnReader reader = readers.get(i);
      if (reader.getCurrentDefinitionLevel() == columns.get(i).field().definition()) {
        values[i] = columns.get(i).value().apply(reader);
      }
      reader.consume();
    }
    for (int i = 0; i < lists.size(); i++) {
      values[columns.size() + i] = listReaders.get(i).next(rowsLeft == 0);
    }
    return Optional.of(values);
  }

  private void begin(RowGroup group) throws IOException {
    readers.clear();
    listReaders.clear();
    rowsLeft = group.getNum_rows();
    if (rowsLeft == 0) {
      return;
    }
    FormatLimits limits = new FormatLimits();
    Function<ParquetField, ColumnReader> open =
        leaf ->
            new ColumnReaderImpl(
                leaf.descriptor(),
                new ParquetPages(file, chunk(group, leaf), limits),
                NO_CONVERTER,
                null);
    for (Column column : columns) {
      if (chunk(group, column.field()).getNum_values() != rowsLeft) {
        throw new IOException("a column has not one value for each row");
      }
      readers.add(open.apply(column.field()));
    }
    for (ParquetField list : lists) {
      JsonNode feature = features.path(list.name());
      JsonNode classNames = feature.at(feature.isArray() ? "/0/names" : "/feature/names");
      listReaders.add(
          new ParquetList(list, classNames, open, leaf -> chunk(group, leaf).getNum_values()));
    }
  }

  private static ColumnMetaData chunk(RowGroup group, ParquetField leaf) {
    return group.getColumns().get(leaf.chunk()).getMeta_data();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
