package io.tributary.client.data.files;

import com.fasterxml.jackson.core.JsonToken;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.formats.BinaryTables;
import io.tributary.client.data.formats.CellRows;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;

/** The rows of a workbook or another binary table, numbered as a spreadsheet shows them. */
public final class BinaryRows implements RawRow.Source, Closeable {
  private final CellRows rows;
  private final int firstLine;
  private final Boolean readsHidden; // null if the source does not say
  private EmptyRows empty = new EmptyRows(false);
  private long line;
  private boolean ended;

  private BinaryRows(CellRows rows, DataSource source) {
    this.rows = rows;
    this.readsHidden = source.hiddenRows();
    this.firstLine = rows.namesColumns() ? 1 : Objects.requireNonNullElse(source.headerLine(), 1);
  }

  /** Empty for a text file. */
  static Optional<BinaryRows> open(Path file, DataSource source) throws IOException {
    try {
      return BinaryTables.open(file, source.sheet()).map(rows -> new BinaryRows(rows, source));
    } catch (FileSystemException e) {
      throw e;
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /** Empty unless it is Parquet, with a list under one of these names. */
  static Optional<BinaryRows> withLists(Path file, DataSource source, Collection<String> names)
      throws IOException {
    try {
      return BinaryTables.withLists(file, Vocabulary.ofNames(names)::contains)
          .map(rows -> new BinaryRows(rows, source));
    } catch (FileSystemException e) {
      throw e;
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /**
   * The latest row as JSON would have it, but that each single value is a text, as in every table.
   */
  Map<String, JsonRows.Value> object(RawRow header, RawRow latest) {
    Map<String, JsonRows.Value> object = new LinkedHashMap<>();
    for (int i = 0; i < header.width(); i++) {
      object.put(
          header.cells()[i],
          rows.list(i)
              .map(list -> new JsonRows.Value(list.asToken(), null, list))
              .orElse(new JsonRows.Value(JsonToken.VALUE_STRING, latest.cells()[i], null)));
    }
    return object;
  }

  /** A row without a value, as {@link #object} would give it. */
  static Map<String, JsonRows.Value> emptyObject(RawRow header) {
    Map<String, JsonRows.Value> object = new LinkedHashMap<>();
    for (String name : header.cells()) {
      object.put(name, new JsonRows.Value(JsonToken.VALUE_STRING, "", null));
    }
    return object;
  }

  /** Says what a binary file is, where only text can be read. */
  public static void requireText(Path file, DataSource source) throws IOException {
    try (BinaryRows binary = open(file, source).orElse(null)) {
      if (binary != null) {
        throw new BadTextException(
            "is a table (%s) but is read as %s: set data.format: csv, or move it away"
                .formatted(binary.description(), source.format()));
      }
    }
  }

  private static BadTextException unreadable(IOException cause) {
    return new BadTextException("cannot be read: " + cause.getMessage());
  }

  String description() {
    return rows.description();
  }

  boolean isSheet() {
    return !rows.namesColumns();
  }

  /** Has the empty rows noted, which {@link #next} leaves out. */
  BinaryRows noting(EmptyRows into) {
    empty = into;
    return this;
  }

  @Override
  public RawRow next() throws IOException {
    try {
      while (!ended) {
        Optional<List<String>> cells = rows.next();
        ended = cells.isEmpty();
        if (ended || ++line < firstLine || (rows.isHidden() && Boolean.FALSE.equals(readsHidden))) {
          continue;
        }
        BitSet numbers = new BitSet();
        IntStream.range(0, cells.get().size()).filter(rows::isNumber).forEach(numbers::set);
        RawRow row = new RawRow(line, line, cells.get().toArray(String[]::new), numbers, null);
        if (row.extent() == 0) {
          empty.note(line, true);
        } else if (rows.isHidden() && readsHidden == null) {
          throw new IOException(
              "row %d is hidden or filtered out: set data.hidden-rows: false (--hidden-rows false) to leave such rows out, or true to read them"
                  .formatted(line));
        } else {
          return row;
        }
      }
      return null;
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  @Override
  public void close() throws IOException {
    rows.close();
  }
}
