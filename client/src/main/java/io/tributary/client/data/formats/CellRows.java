package io.tributary.client.data.formats;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The rows of a table in a binary format, one after the other. A format that names its columns
 * gives the names as its first row. A spreadsheet gives its rows as they stand, titles and empty
 * rows included.
 */
public interface CellRows extends Closeable {

  /** What is read, for people: {@code Excel workbook, sheet "Patients"}. */
  String description();

  /** Whether the first row is known to hold the names of the columns. */
  boolean namesColumns();

  /**
   * The next row, or nothing at the end. A missing value is the empty text, a number has a decimal
   * point and no grouping, a date is in ISO 8601, and a truth value is {@code true} or {@code
   * false}.
   */
  Optional<List<String>> next() throws IOException;

  /** Whether the file stores this cell of the latest row as a number, and not as text. */
  boolean isNumber(int column);

  /** Whether a spreadsheet does not show the latest row, as when a filter hides it. */
  boolean isHidden();

  /** The list in this cell of the latest row, if it was opened {@link BinaryTables#withLists}. */
  Optional<JsonNode> list(int column);
}
