package io.tributary.client.data.files;

import io.tributary.client.data.cells.Words;
import java.io.IOException;
import java.util.BitSet;
import java.util.stream.Stream;

/**
 * A row as it stands in a file: a title, the header, data or totals.
 *
 * @param line its first, from 1
 * @param lastLine later if a quoted cell has line breaks
 * @param numbers the cells that the file stores as numbers; null in a text file
 * @param fault why it cannot be read, or null
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record RawRow(long line, long lastLine, String[] cells, BitSet numbers, String fault) {

  /** Gives the rows of a file that are not blank. */
  @FunctionalInterface
  interface Source {
    /** The next one, or null at the end. */
    RawRow next() throws IOException;
  }

  /** Whether its fault leaves the rest of the file unread. */
  boolean endsFile() {
    return fault != null && cells.length == 0;
  }

  int width() {
    return cells.length;
  }

  /** The cells that are not blank, stripped. */
  Stream<String> filled() {
    return Stream.of(cells).map(Words::strip).filter(cell -> !cell.isEmpty());
  }

  /** The width without the blank cells at the end. */
  int extent() {
    int extent = cells.length;
    while (extent > 0 && cells[extent - 1].isBlank()) {
      extent--;
    }
    return extent;
  }
}
